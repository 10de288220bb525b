#!/usr/bin/env bash
# calls_test.sh GRAPEVINE SOURCES: calls and queries from the web UI, and `grapevine explore`, in a real browser.
set -euo pipefail
if ! command -v chromium > /dev/null || ! command -v node > /dev/null; then
  echo "skipped: Chromium and Node.js are needed (apt-get install chromium nodejs)"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R "$2"/examples/assets/package{,-lock}.json "$2/tests/page/contract" "$work"
(cd "$work" && npm ci --omit=dev --prefer-offline --no-audit --no-fund --loglevel=error)
node --test-reporter=spec "$2/tests/page/calls.test.js" "$(realpath "$1")" "$work"
