#!/usr/bin/env bash
# builder_test.sh SOURCES: the builder of development networks by itself, with small projects that need no libraries.
set -euo pipefail
work=$(realpath "$(mktemp -d)")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/builder/bin" "$work/tools"
for program in compile build run; do install "$1/src/tools/dev/builder.sh" "$work/builder/bin/$program"; done
cp "$1/src/tools/dev/sources/node_build.cjs" "$work/builder"
cd "$work"
export GOPROXY=off GOTOOLCHAIN=local npm_config_offline=true PATH=$work/tools:$PATH
echo '{"peer_address": "127.0.0.1:1"}' >chaincode.json

put() { mkdir -p "$(dirname "$1")" && printf '%s\n' "${@:2}" >"$1"; }
# expect PATTERN COMMAND...: the command's output has the pattern, whatever its status is.
expect() {
  local said
  said=$("${@:2}" 2>&1) || true
  grep -qE -- "$1" <<<"$said" || { echo "'${*:2}' has not said '$1', but: $said"; exit 1; }
}
compile() { mkdir -p out && "$work/builder/bin/compile" "$work/$1" "$work/out"; }
run_folder() { compile "$1" && put out/location "$work/$1" "$work/out" && builder/bin/run "$work/out" "$work"; }
# run_package FOLDER TYPE PATH
run_package() {
  put "$1/metadata.json" "{\"type\": \"$2\", \"path\": \"$3\"}"
  mkdir "$1.built"
  "$work/builder/bin/build" "$work/$1" "$work/$1" "$work/$1.built" && builder/bin/run "$work/$1.built" "$work"
}
go_program() { put "$1" 'package main' "func main() { println(\"$2\") }"; }

echo "Go: main in a subfolder, a replaced module with an embedded file, and a go.work that does not list the module"
go_program loose/main.go loose
expect 'go mod init' compile loose
put go.work 'go 1.19'
put module/go.mod 'module example.test/cc' 'go 1.19' 'require example.test/words v0.0.0' 'replace example.test/words => ../words'
put module/cmd/cc/main.go 'package main' 'import "example.test/words"' 'func main() { println(words.Word) }'
put words/go.mod 'module example.test/words' 'go 1.19'
put words/words.go 'package words' 'import _ "embed"' '//go:embed word.txt' 'var Word string'
put words/word.txt embedded
expect '^embedded' run_folder module
expect "^file $work/words/word.txt" cat out/sources
expect "^below \*.go $work/module$" cat out/sources
go_program module/cmd/tool/main.go tool
expect 'several programs.*cmd/cc .*cmd/tool' compile module
expect '^embedded' run_folder module/cmd/cc
expect 'has no package main' compile words

echo "Go: a package.json for tests, a debugger, and a project that was moved"
put module/cmd/cc/package.json '{"devDependencies": {"grapevine-fabric": "1"}}'
expect '^embedded' run_folder module/cmd/cc
put tools/dlv '#!/bin/sh' 'echo "dlv $*"'
chmod +x tools/dlv
put out/debug '1 9230'
expect 'dlv exec --headless --listen 127.0.0.1:9230 .*/chaincode -- --peer.address' builder/bin/run "$work/out" "$work"
rm out/debug
put old/location /gone/cc /gone/grapevine-dev/chaincodes/cc
expect "'/gone/cc' is gone" "$work/builder/bin/run" old "$work"
mkdir chaincodes
cp -R out chaincodes/cc
expect '^embedded' "$work/builder/bin/run" old "$work"

echo "Go: packages with the module at their path, and without a module"
put nested/src/a/cc/go.mod 'module cc'
go_program nested/src/a/cc/main.go nested
expect '^nested' run_package nested golang a/cc
go_program gopath/src/a/cc/main.go gopath
expect '^gopath' run_package gopath GOLANG a/cc

echo "Node.js: only other dependencies are installed, by the project's tool, and its lock file stays"
rm -r out
put library/package.json '{"name": "library", "version": "1.0.0"}'
put node/package.json '{"dependencies": {"library": "file:../library"}}'
put node/package-lock.json '{"lockfileVersion": 3}'
put node/yarn.lock
put tools/yarn '#!/bin/sh' 'exit 1'
chmod +x tools/yarn
expect 'Installing the libraries: npm' compile node
expect "^below \* $work/library$" cat out/sources
expect '^\{"lockfileVersion": 3\}$' cat node/package-lock.json
expect '^1 ' wc -c node/yarn.lock
put tools/pnpm '#!/bin/sh' 'echo "pnpm was called"'
chmod +x tools/pnpm
put node/package.json '{"packageManager": "pnpm@9.0.0", "dependencies": {"library": "file:../library"}}'
expect '^$' compile node
put node/package.json '{"packageManager": "pnpm@9.0.0", "dependencies": {"library": "workspace:*"}}'
expect 'pnpm was called' compile node

echo "Node.js: loaded output whose source is gone is named and stays, with a source map and without"
put stale/package.json '{"main": "dist/index.js", "scripts": {"build": "tsc"}}'
put stale/tsconfig.json '{"compilerOptions": {"outDir": "dist"}}'
put stale/node_modules/.bin/tsc '#!/bin/sh'
chmod +x stale/node_modules/.bin/tsc
put stale/dist/index.js 'require("./plain");' 'require("./mapped");'
put stale/dist/mapped.js '//# sourceMappingURL=mapped.js.map'
put stale/dist/mapped.js.map '{"sources": ["../other/mapped.ts"]}'
for file in dist/plain.js dist/unused.js src/index.ts src/plain.ts other/mapped.ts; do put "stale/$file"; done
compile stale
expect '^0$' grep -c stale-output out/findings
rm stale/src/plain.ts stale/other/mapped.ts
compile stale
for name in plain mapped; do
  expect "^stale-output it runs dist/$name.js" cat out/findings
  test -f "stale/dist/$name.js"
done

echo "Node.js: a package has the language of its type, and npm installs it without devDependencies"
put packed/src/package.json '{"packageManager": "yarn@1.0.0", "scripts": {"start": "echo has node_modules/*"},' \
  '"dependencies": {"needed": "file:needed"}, "devDependencies": {"tool": "file:tool"}}'
for name in needed tool; do put "packed/src/$name/package.json" '{"version": "1.0.0"}'; done
put packed/src/go.mod
expect '^has node_modules/needed --peer' run_package packed node ''

echo "Java, with scripts in the place of its tools: a package of jars, and a smaller jar of a new version"
put tools/java '#!/bin/sh' 'echo "java $*"'
put tools/mvn '#!/bin/sh' 'echo new > target/cc-2.jar'
chmod +x tools/java tools/mvn
put jars/src/cc.jar
put jars/src/lib/shim.jar
expect 'java .*-cp .*/cc.jar:.*/shim.jar org.hyperledger.fabric.contract.ContractRouter --peer.address' run_package jars java jars
put maven/pom.xml
put maven/target/cc-1.jar 'old and large'
expect 'java .*-jar .*/cc-2.jar' run_folder maven
put tools/gradle '#!/bin/sh' 'echo "gradle was called"'
chmod +x tools/gradle
put maven/build.gradle
expect 'gradle was called' compile maven
