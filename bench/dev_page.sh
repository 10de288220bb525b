#!/usr/bin/env bash
# dev_page.sh GRAPEVINE [TRANSACTIONS]: measures in Chromium how soon each view of a development network's page appears, with 100,000
# transactions and keys. The ledger is below $TMPDIR, and takes some 6 kB for each. The status is 1 if a view takes more than 0.2 s.
# Blocks have ten transactions, which fills the ledger soonest. With BLOCK_TIME set to nothing each has one, as in a network by default.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
block_time=${BLOCK_TIME-1s}
node "$(dirname "$0")/../tests/page/speed.js" "$(realpath "${1:?the program}")" "${2:-100000}" "$work" ${block_time:+--block-time "$block_time"}
