#!/usr/bin/env bash
# explore.sh GRAPEVINE [TRANSACTIONS [FABRIC'S PEER...]]: measures the time from starting `grapevine explore` to the newest blocks in
# Chromium, and the command's peak memory after the other views. The chain has 100,000 transactions, ten in a block. Each of Fabric's
# peers fetches it, on the ports 17051 and 17052; $FABRIC_CFG names the sampleconfig of the oldest one.
# The status is 1 above 1 s or 100 MB.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
node "$(dirname "$0")/../tests/page/explore_speed.js" "$(realpath "${1:?the program}")" "${2:-100000}" "$work" "${@:3}"
