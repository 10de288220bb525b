#!/usr/bin/env bash
# go_test.sh GRAPEVINE SOURCES: tests the module grapevinetest in a copy of examples/assets-go, and follows the Go tutorial.
set -euo pipefail
SOURCES=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/plain"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
export SOURCES PATH=$work/bin:$PATH TMPDIR=$work/tmp
unset GRAPEVINE_PROGRAM
tar -C "$SOURCES" -c examples/assets-go packaging/go | tar -C "$work" -x
cd "$work/examples/assets-go/test"
go mod download || { echo "Go 1.27 or later, or its modules, cannot be had"; exit 77; }
# expect PATTERN COMMAND...: the command's output has the pattern, whatever its status is.
expect() {
  local said
  said=$("${@:2}" 2>&1) || true
  grep -qE -- "$1" <<<"$said" || { echo "'${*:2}' has not said '$1', but: $said"; exit 1; }
}

echo "The example and the library"
cp "$SOURCES/tests/go/library_test.go" .
go test .

echo "The result of a test with a network is not cached, although its chaincode is in another module"
# Some projects run their tests twice in one process.
printf '%s\n' 'package test' 'import "testing"' 'func TestMain(m *testing.M) { m.Run(); m.Run() }' >twice_test.go
go test -run TestAssets/price .
sed -i 's/return string(price)/return string(price[:1])/' ../main.go
expect 'got "2", want "250"' go test -run TestAssets/price .

echo "Nor is any result within --run, and the flags of 'go env -w' stay"
cd "$work/plain"
echo 'module plain' >go.mod
printf '%s\n' '//go:build stored' '' 'package plain' 'import "testing"' 'func TestPlain(*testing.T) {}' >plain_test.go
(
  export GOENV=$work/go.env GOFLAGS=
  go env -w GOFLAGS=-tags=stored
  go test .
  expect 'cached' go test .
  expect '^ok\s+plain\s+[0-9.]+s' grapevine dev --port 0 --orgs 1 --run 'go test .'
)

TUTORIAL=tutorial-go.md node --test-reporter=spec "$SOURCES/tests/npm/tutorial.test.js"

echo "The tutorial's package, which has the library in it, builds as on Fabric"
ln -s grapevine "$work/bin/peer"
FABRIC_CFG_PATH=$SOURCES/packaging/peer peer lifecycle chaincode package assets.tar.gz --lang golang --label assets --path "$TMPDIR"/tutorial*/assets
tar -xOf assets.tar.gz code.tar.gz | tar -xz
rm -r "$TMPDIR"/tutorial*
if find src -name 'cov*' | grep .; then echo "The package has the coverage"; exit 1; fi
cd src
go build -mod=readonly -o /dev/null .
