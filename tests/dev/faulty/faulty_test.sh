#!/usr/bin/env bash
# faulty_test.sh GRAPEVINE SOURCES LANGUAGE: runs the tests of faulty/ with the chaincode in faulty/LANGUAGE (node or go).
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/assets"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$2/examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
cp -R "$2/tests/dev/network.js" "$2/tests/dev/faulty" "$work/assets/test"
cd "$work/assets"
if [ "$3" = go ]; then
  (cd test/faulty/go && go mod download) || { echo "Go 1.27 or later, or its modules, cannot be had"; exit 77; }
fi
npm ci --prefer-offline --no-audit --no-fund --loglevel=error
PATH=$work/bin:$PATH TMPDIR=$work/tmp CHAINCODE_LANGUAGE=$3 node --test-reporter=spec test/faulty/faulty.test.js
