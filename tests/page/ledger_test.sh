#!/usr/bin/env bash
# ledger_test.sh GRAPEVINE STORE_CHAINCODE: the page of a development network in a real browser, clicked through.
set -euo pipefail
if ! command -v chromium > /dev/null || ! command -v node > /dev/null; then
  echo "skipped: Chromium and Node.js are needed (apt-get install chromium nodejs)"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
node --test-reporter=spec "$(dirname "$0")/ledger.test.js" "$(realpath "$1")" "$(realpath "$2")" "$work"
