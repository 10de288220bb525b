#!/usr/bin/env bash
# dev_test.sh GRAPEVINE SOURCES STORE_CHAINCODE [PATTERN]: runs the tests of this folder in a copy of examples/assets.
set -euo pipefail
STORE_CHAINCODE=$(realpath "$3")
export STORE_CHAINCODE
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/assets"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$2/examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
cp "$2"/tests/dev/*.js "$work/assets/test"
cd "$work/assets"
npm ci --prefer-offline --no-audit --no-fund --loglevel=error
for file in test/dev.test.js test/changes.test.js test/state.test.js; do
  PATH=$work/bin:$PATH TMPDIR=$work/tmp timeout 850 node --test-reporter=spec ${4:+--test-name-pattern="$4"} "$file"
done
