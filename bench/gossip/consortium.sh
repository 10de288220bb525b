#!/bin/bash
# consortium.sh GRAPEVINE [ORGANISATIONSxPEERS...]: idle simulated consortia with default settings. Prints a row for each
# shape and condition, and ends with status 1 if a peer was wrongly taken for dead, or the views took more than 30 s.
#
#   quiet    a perfect network
#   rough    1 % of the packets are lost, and all peers are restarted one after the other
#   mixed    every second organisation follows Fabric's rules; deaths among those are listed apart
#   fabric   all do
#
# MINUTES (60) and CONDITIONS ("quiet rough mixed") in the environment change the runs. Needs jq.
set -euo pipefail
[ $# -ge 1 ] || { sed -n '2,10s/^# \{0,1\}//p' "$0" >&2; exit 2; }
GRAPEVINE=$1
shift
[ $# -gt 0 ] || set -- 4x1 20x1 50x3 200x1
DURATION=$((${MINUTES:-60} * 60))
WORK=$(mktemp -d)
trap 'rm -r "$WORK"' EXIT

scenario() { # scenario ORGANISATIONS PEERS CONDITION
  local i gossip
  echo "organizations:"
  for i in $(seq "$1"); do
    gossip=''
    if [ "$3" = fabric ] || [ "$3$((i % 2))" = mixed0 ]; then gossip=', gossip: fabric'; fi
    echo "  org$i: {peers: $2$gossip}"
  done
  echo "blocks: 0"
  echo "duration: ${DURATION}s"
  [ "$3" = rough ] || return 0
  echo "links: [{loss: 1%}]"
  echo "events: [{at: 0s, restart: all, every: $((DURATION * 1000 / ($1 * $2)))ms}]"
}

status=0
echo "| organisations x peers | condition | false deaths | among Fabric's | views complete after, s | kB/s of a peer | messages/s of a peer |"
echo "|---|---|---|---|---|---|---|"
for shape in "$@"; do
  for condition in ${CONDITIONS:-quiet rough mixed}; do
    scenario "${shape%x*}" "${shape#*x}" "$condition" > "$WORK/scenario.yaml"
    "$GRAPEVINE" simulate "$WORK/scenario.yaml" --seeds 1 --jobs 1 --json > "$WORK/result.json" || status=1
    jq -r --arg name "$shape | $condition" --argjson each $((${shape/x/*} * DURATION)) '
      .figures | map_values(.worst.value) |
      "| \($name) | \(.falseDeaths) | \(.fabricDeaths // "") | \(.settled / 1e9) | \(.bytes / $each / 10 | round / 100) | \(.messages / $each * 10 | round / 10) |"
    ' "$WORK/result.json"
    jq -e '.figures | .falseDeaths.worst.value == 0 and .settled.worst.value <= 30e9' "$WORK/result.json" > /dev/null || status=1
  done
done
exit $status
