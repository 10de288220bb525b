#!/usr/bin/env bash
# check_test.sh GRAPEVINE SOURCES JavaScript|Go|page: runs tests of `grapevine dev --check` in a copy of examples/assets.
set -euo pipefail
if [ "$3" = page ] && ! command -v chromium >/dev/null; then
  echo "skipped: Chromium and Node.js are needed (apt-get install chromium nodejs)"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/tmp" "$work/assets"
ln -s "$(realpath "$1")" "$work/bin/grapevine"
tar -C "$2/examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
cp -R "$2/tests/dev/network.js" "$2/tests/page/browser.js" "$2/tests/dev/check" "$work/assets/test"
cd "$work/assets"
if [ "$3" != JavaScript ]; then
  cp "$2"/tests/dev/faulty/go/go.{mod,sum} test/check/go
  (cd test/check/go && go mod download) || { echo "Go 1.27 or later, or its modules, cannot be had"; exit 77; }
fi
npm ci --prefer-offline --no-audit --no-fund --loglevel=error
export PATH=$work/bin:$PATH TMPDIR=$work/tmp
if [ "$3" = page ]; then
  node --test-reporter=spec test/check/page.test.js
else
  for file in check projects; do node --test-reporter=spec "--test-name-pattern=^$3" "test/check/$file.test.js"; done
fi
