#!/bin/bash
# slow_lines.sh GRAPEVINE [SITUATION...]: simulated peers with default settings behind a line, over a grid of rates, round
# trips and block sizes. Prints a row for each point, and ends with status 1 if one misses a target. Needs jq.
#
#   orderer, peers, private   a peer catches up: from the orderers, by state transfer, on private data. Targets: 1.25
#                             times the time of a TCP copy plus 15 round trips, and 1.25 times its bytes
#   follower, leader          that one of five peers is behind the line, and blocks fill a third of it. Target: 1.5
#                             copies of blocks above 100 kB; the leader's own copy from the orderers is not counted
#
# No living peer may be taken for dead. MBITS, ROUND_TRIPS (ms) and SIZES (kB) in the environment replace the grid.
set -euo pipefail
[ $# -ge 1 ] || { sed -n '2,10s/^# \{0,1\}//p' "$0" >&2; exit 2; }
GRAPEVINE=$1
shift
[ $# -gt 0 ] || set -- orderer peers private follower leader
WORK=$(mktemp -d)
trap 'rm -r "$WORK"' EXIT

simulate() { # reads a scenario, and prints its result
  cat > "$WORK/scenario.yaml"
  "$GRAPEVINE" simulate "$WORK/scenario.yaml" --seed "$SEED" --json || [ $? = 1 ]
}

scenario() { # scenario SITUATION MBIT ROUND_TRIP KB COUNT
  local site=peer0.branch blocks="every: 5ms, size: $4 kB"
  case $1 in
    orderer) echo "organizations: {head: {peers: 2, supply: orderers}, branch: {peers: 1, supply: orderers}}" ;;
    peers)
      echo "organizations: {head: {peers: 2, supply: orderers}, branch: 1}"
      echo "links: [{from: branch, to: orderers, connects: no}]" ;;
    private)
      echo "organizations: {org1: {peers: 3, supply: orderers}}"
      echo "privateData: org1"
      echo "events: [{at: 40s, join: peer2.org1}]"
      site=peer2.org1 blocks="every: $((30000 / $5))ms, size: 100 B, privateSize: $4 kB" ;;
    follower | leader)
      echo "organizations: {org1: 5}"
      site=$SITE blocks="every: $(jq -n "[3 * 8 * $4 / $2, 100] | max | ceil")ms, size: $4 kB" ;;
    *) echo "unknown situation: $1" >&2; exit 2 ;;
  esac
  [ "$site" != peer0.branch ] || echo "events: [{at: 0s, stop: $site, for: 40s}]"
  echo "lines: [{site: $site, bandwidth: $2 Mbit/s, latency: $(($3 / 2))ms}]"
  echo "blocks: {count: $5, $blocks}"
  echo "patience: 1h"
}
is_steady() { [ "$1" = follower ] || [ "$1" = leader ]; }

# The line has an influence on the election, so each peer is tried behind it.
choose_site() { # choose_site SITUATION MBIT ROUND_TRIP
  local wanted=false
  [ "$1" = follower ] || wanted=true
  for SEED in {1..20}; do
    for SITE in peer{0..4}.org1; do
      [ "$({ scenario "$1" "$2" "$3" 50 1; echo "events: [{at: 0s, reset: leader.org1}]"; } | simulate |
        jq --arg site "$SITE" '.events[0] | contains($site)')" != $wanted ] || return 0
    done
  done
  echo "no peer behind the line becomes the $1" >&2
  exit 2
}

measure() { # measure SITUATION MBIT ROUND_TRIP KB
  local most=4000 steady=false count
  if is_steady "$1"; then most=40 steady=true; elif [ "$1" = private ]; then most=500; fi
  # The blocks fill the line for a minute, or have 100 MB.
  count=$(jq -n "[([$2 * 7500, 100000] | min) / $4, $most] | min | ceil")
  # A block has headers and signatures, too. The first block of a scenario has no private data.
  local blocks=$count overhead=190
  [ "$1" != private ] || blocks=$((count + 1)) overhead=3600
  scenario "$@" "$blocks" | simulate | jq -r --arg situation "$1" --argjson steady $steady \
    --argjson mbit "$2" --argjson rtt "$3" --argjson kb "$4" --argjson count "$count" --argjson overhead $overhead '
    def rounded: . * 100 | round / 100;
    (.failedSeeds == []) as $complete | .figures | map_values(.worst.value) |
    # A TCP copy has 60 bytes of headers in each packet of 1,500, and begins after two round trips.
    ($count * ($kb * 1000 + $overhead) / 0.96) as $bytes |
    (1.25 * ($bytes * 8 / $mbit / 1e6 + 2 * $rtt / 1000) + 15 * $rtt / 1000) as $allowed |
    (.lineBytes / $bytes - if $situation == "leader" then 1 else 0 end) as $copies |
    ((if $steady then .blockSlowest elif $situation == "private" then .privateCatchUp else .comeBack end // 0) / 1e9) as $time |
    (if $steady then $kb <= 100 or $copies <= 1.5 else $time <= $allowed and $copies > 0.9 and $copies <= 1.25 end) as $met |
    [$situation, $mbit, $rtt, "\($count) of \($kb) kB", ($time | rounded), (if $steady then "" else $allowed | rounded end),
     ($copies | rounded), .falseDeaths, (if $met and $complete and .falseDeaths == 0 then "met" else "MISSED" end)] |
    "| \(map(tostring) | join(" | ")) |"'
}

echo "| situation | Mbit/s | round trip, ms | blocks | seconds | allowed | copies | false deaths | targets |"
echo "|---|---|---|---|---|---|---|---|---|"
for situation in "$@"; do
  for mbit in ${MBITS:-0.5 10 100}; do
    for round_trip in ${ROUND_TRIPS:-40 1200}; do
      SEED=1
      if is_steady "$situation"; then choose_site "$situation" "$mbit" "$round_trip"; fi
      for size in ${SIZES:-2 200 5000 50000}; do measure "$situation" "$mbit" "$round_trip" "$size"; done
    done
  done
done | tee "$WORK/rows"
if grep -q MISSED "$WORK/rows"; then exit 1; fi
