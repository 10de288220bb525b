#!/usr/bin/env bash
# explore_far.sh GRAPEVINE [FABRIC'S PEER...]: measures `grapevine explore` in Chromium at peers with a round trip of 100 ms: the whole
# first page, and the events of 600 blocks. It also counts the round trips in a row. explore.sh says what Fabric's peers need.
# The status is 1 above 1.5 s, 3 s or 100 MB.
set -euo pipefail
ROUND_TRIP=${ROUND_TRIP:-100} exec "$(dirname "$0")/explore.sh" "${1:?the program}" 600 "${@:2}"
