#!/usr/bin/env bash
# ca_test.sh GRAPEVINE SOURCES [PATTERN]: runs the tests of ca/, with their own libraries, in a copy of examples/assets.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/assets"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$2/examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
tar -C "$2/tests/dev" --exclude node_modules -c network.js ca | tar -C "$work/assets/test" -x
for folder in "$work/assets" "$work/assets/test/ca"; do
  (cd "$folder" && npm ci --prefer-offline --ignore-scripts --omit=optional --no-audit --no-fund --loglevel=error)
done
for file in "$work"/assets/test/ca/*.test.js; do
  PATH=$work/bin:$PATH TMPDIR=$work/tmp node --test-reporter=spec ${3:+--test-name-pattern="$3"} "$file"
done
