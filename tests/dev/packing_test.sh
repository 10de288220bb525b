#!/usr/bin/env bash
# packing_test.sh GRAPEVINE: checks which files a folder's package has, with small projects that need no libraries.
set -euo pipefail
grapevine=$(realpath "$1")
work=$(realpath "$(mktemp -d)")
trap 'rm -rf "$work"' EXIT
mkdir "$work"/{out,home}
export HOME=$work/home XDG_CONFIG_HOME=$work/home GOPROXY=off GOTOOLCHAIN=local npm_config_offline=true LC_ALL=C

put() { mkdir -p "$(dirname "$1")" && printf '%s\n' "${@:2}" >"$1"; }
fail() { echo "FAILED in line ${BASH_LINENO[-2]}: $*"; exit 1; }
enter() { mkdir -p "$work/$1" && cd "$work/$1"; }
# Prints the working folder's packed files in one line, then the needed ones that are not among them, or else the problem.
pack() {
  PATH=${tools:-$PATH} "$grapevine" dev-pack "$PWD" "$work/out"
  local list
  list=$(<"$work/out/packed")
  printf '%s\n' "${list//"$PWD/"/}" | sort -u | awk '/^problem/ { print } NF < 2 || /\/$/ { next }
    $1 == "file" { packed[$2] = 1; printf "%s ", $2 } $1 == "needs" && !packed[$2] { printf "lacks:%s ", $2 }'
}
packs() { [ "$(pack)" = "$* " ] || fail "$(cat "$work/out/packed")"; }
refuses() { [[ $(pack) =~ ^problem.*$1 ]] || fail "$(cat "$work/out/packed")"; }
manifest() { put package.json "{\"main\": \"$1\", \"scripts\": {\"start\": \"fabric-chaincode-node start\"${2:+, $2}}${3:+, $3}}"; }

echo "Git decides, with all its sources of patterns, and tracked files stay"
enter repository/cc && git init -q ..
put ../.gitignore config '*.pem' '*.jar'
put ../.git/info/exclude credentials.json
put "$HOME/git/ignore" personal
for file in pom.xml config/{rules.xml,local.xml} credentials.json personal {kept,other}.log .github/ci .env.test .netrc target/cc.jar \
  src/org/build/A.java gradle/wrapper/wrapper.jar certs/{ca,other}.pem; do put "$file"; done
git add -f config/rules.xml kept.log .github .env.test target
put .grapevineignore '!certs/ca.pem' .grapevineignore
java=(certs/ca.pem config/rules.xml gradle/wrapper/wrapper.jar kept.log pom.xml src/org/build/A.java)
packs "${java[@]}"
GIT_DIR=.git GIT_INDEX_FILE=.git/index packs "${java[@]}"

echo "A submodule has its own rules, and must be checked out"
git init -q module && put module/.gitignore notes && put module/notes && put module/a.pem
git update-index --add --cacheinfo 160000,1111111111111111111111111111111111111111,cc/module
packs "${java[@]:0:4}" module/.gitignore module/a.pem "${java[@]:4}"
rm -rf module && mkdir module
refuses 'git submodule update'

echo "A folder that its repository ignores, or that has none, keeps its own rules; they need git"
for folder in repository/config/cc plain; do
  enter $folder
  put pom.xml && put a.pem && put notes && put .gitignore notes
  packs .gitignore a.pem pom.xml
done
tools=/nowhere refuses 'needs git'
printf '\xff\xfen\0' >.gitignore
refuses UTF-16
mv .gitignore notes && put .grapevineignore notes
tools=/nowhere packs .grapevineignore a.pem pom.xml

echo "Node.js: the build finds the libraries, the settings and the folders above, but no earlier output"
enter 'node/[cc]' && git init -q ..
put ../.gitignore node_modules dist generated '*.tgz' package-lock.json .npmrc local.js '*.pem'
manifest dist/index.js '"build": "tsc"' '"optionalDependencies": {"a": "file:a.tgz"}'
put node_modules/.bin/tsc '#!/bin/sh -e' 'cat ../base .npmrc src/index.ts' 'test ! -e .tsbuildinfo' 'mkdir dist generated' \
  'cp src/index.ts dist/index.js' 'touch generated/a.js generated/a.map' '! grep -q wrong dist/index.js || exit 2'
chmod +x node_modules/.bin/tsc
for file in ../base .npmrc .tsbuildinfo dist/old.js a.tgz b.tgz package-lock.json local.js; do put $file; done
put src/index.ts 'require("../generated/a");'
put .grapevineignore src '*.map' .grapevineignore
packs a.tgz dist/index.js generated/a.js package-lock.json package.json
[ "$(echo dist/*)" = dist/old.js ] || fail "the build has written into the developer's folder"
put src/index.ts 'require("../local");'
packs a.tgz dist/index.js generated/a.js package-lock.json package.json lacks:local.js
put src/index.ts wrong
refuses "cannot be built.*'tsc' has failed"
put src/index.ts
manifest dist/main.js '"build": "tsc"'
refuses "main.js' is missing"

echo "Node.js: a project without a build keeps its output, and a registry is not dropped"
manifest dist/old.js
put dist/data.json && put dist/key.pem && put out/a.js && put out/passwords
echo '**/out/*' >>../.gitignore
put .npmrc '@company:registry=https://registry.invalid' '//registry.invalid/:_authToken=secret'
packs dist/data.json dist/old.js out/a.js package-lock.json package.json
sed -i /npmrc/d ../.gitignore
put .npmrc 'registry=https://registry.invalid/@company'
packs .npmrc dist/data.json dist/old.js out/a.js package-lock.json package.json
put .npmrc 'registry=https://user:secret@registry.invalid'
packs dist/data.json dist/old.js out/a.js package-lock.json package.json
rm package-lock.json
refuses 'names a registry'
echo '!.npmrc' >>.grapevineignore
packs .npmrc dist/data.json dist/old.js out/a.js package.json

echo "A registry's settings are packed only if each token and password is a variable"
enter logins && put pom.xml
while read -r outcome file line; do
  printf '%b\n' "$line" >"$file"
  if [ "$outcome" = packed ]; then packs "$file" pom.xml; else packs pom.xml; fi
  rm "$file"
done <<'END'
packed .npmrc //${HOST}/:_authToken=${npm_auth_token}
packed .npmrc _password = "${PASSWORD?}" ; from the pipeline
packed .npmrc registry=https://user:${PASSWORD}@registry.invalid/@company
packed .npmrc registry=https://${TOKEN}@registry.invalid
packed .yarnrc.yml npmAuthToken: ${TOKEN:-} # from the pipeline
packed .yarnrc.yml npmScopes: {a: {npmAuthIdent: 'user:${PASSWORD}', npmAlwaysAuth: true}}
packed .yarnrc "//registry.invalid/:_authToken" "${TOKEN}"
secret .npmrc //${HOST}/:_authToken=secret
secret .npmrc _authToken=secret # or ${TOKEN}
secret .npmrc _password=${PREFIX}secret
secret .npmrc registry=https://${USER}:secret@registry.invalid
secret .npmrc registry=https://secret@${HOST}
secret .npmrc registry=https://registry.invalid ; https://user:secret@registry.invalid
secret .yarnrc.yml npmAuthToken: "${TOKEN:-secret}"
secret .yarnrc.yml npmAuthToken: # or ${TOKEN}\n  secret
secret .yarnrc.yml npmAuthIdent: ${USER}:secret
secret .yarnrc.yml npmScopes: {a: {npmAuthToken: "${TOKEN}"}, b: {npmAuthToken: secret}}
secret .yarnrc "//registry.invalid/:_authToken" "secret"
END

echo "Node.js: a workspace is copied with its libraries, and its linked packages are built there"
enter workspace
put package.json '{"workspaces": ["*"]}'
put .gitignore node_modules dist
put common/package.json '{"scripts": {"build": "mkdir dist && echo new > dist/name"}}'
put common/dist/name old
mkdir node_modules && ln -s ../common node_modules/common
enter workspace/cc
# shellcheck disable=SC2016
manifest index.js '"build": "touch index.js $(cat ../node_modules/common/dist/name)"' '"devDependencies": {"common": "*"}'
packs index.js new package.json

echo "Go: ignored files that the program is built from are packed, and code outside the module is named"
enter go/cc && git init -q ..
put ../.gitignore '*_gen.go' '*.txt'
put go.mod 'module cc' 'go 1.19' 'require common v0.0.0' 'replace common => ../common'
put main.go 'package main' 'import ("embed"; _ "common")' '//go:embed rules' 'var rules embed.FS'
put a_gen.go 'package main' && put rules/a.txt && put notes.txt
put ../common/go.mod 'module common' && put ../common/a.go 'package common'
packs a_gen.go go.mod main.go rules/a.txt "lacks:$work/go/common/a.go" "lacks:$work/go/common/go.mod"
