#!/usr/bin/env bash
# proxy_test.sh GRAPEVINE SOURCES [PATTERN]: runs the tests of proxy/ in a copy of examples/assets.
# GRAPEVINE_SUBMISSIONS sets the number of transactions for each proxy.
set -euo pipefail
PATH=$PATH:/usr/sbin
for program in nginx haproxy; do
  command -v "$program" >/dev/null || { echo "$program is not installed"; exit 77; }
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/assets"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$2/examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
tar -C "$2/tests/dev" -c network.js proxy | tar -C "$work/assets/test" -x
cd "$work/assets"
npm ci --prefer-offline --no-audit --no-fund --loglevel=error
PATH=$work/bin:$PATH TMPDIR=$work/tmp timeout 850 node --test-reporter=spec ${3:+--test-name-pattern="$3"} test/proxy/proxy.test.js
