#!/usr/bin/env bash
# Measures how long a node takes from its start on a Fabric peer's folder to its first endorsement, which reads the newest private key.
# The Fabric peer commits each number of keys, of 100 bytes each, to a collection that no other peer has.
#   bench/take_over.sh GRAPEVINE [KEYS...]        (100000 1000000; $KEYS_PER_TRANSACTION is 100)
# Needs what tests/interop/network/README.md says in $FABRIC_BIN and $FABRIC_CFG, labcc and labload included.
set -uo pipefail
GRAPEVINE=$(realpath "$1") PER=${KEYS_PER_TRANSACTION:-100}
shift
[ $# -gt 0 ] || set -- 100000 1000000
ROOM=$(cd "$(dirname "${BASH_SOURCE[0]}")/../tests/interop" && pwd)
WORK=$(mktemp -d)
export FABRIC_NET_DIR=$WORK FABRIC_NET_PORTS=${PORTS:-21000} FABRIC_NET_IDS=1 FABRIC_NET_PEERS="peer0.org1 peer0.org2" LEADER=static
# shellcheck source=tests/interop/network/common.sh
. "$ROOM/network/common.sh"
# shellcheck source=tests/interop/checks.sh
. "$ROOM/checks.sh"
have_cc || { echo "FABRIC_BIN (${FABRIC_BIN:-unset}) has no labcc and labload" >&2; exit 2; }
finish() {
  local status=$?
  "$ROOM/network/down.sh" > /dev/null
  if [ $status = 0 ]; then rm -rf "$WORK"; else echo "logs are in $WORK/logs" >&2; fi
}
trap finish EXIT
fail() { echo "$*" >&2; exit 1; }

peer=peer0.org1 timeout_seconds=3600
has_key() { as_admin $peer chaincode query -C "$CHANNEL" -n "$CC" -c "{\"Args\":[\"getpvt\",\"colorg1\",\"$1\"]}" 2> /dev/null | grep -q .; }
is_healthy() { http_get "$(ops $peer)" /healthz | grep -q ' 200 '; }
is_taken_over() { (exec 3<> "/dev/tcp/127.0.0.1/$(port_of $peer)") 2> /dev/null; }
megabytes() { du -sm "$1" | cut -f1; }

commit() { # commit PREFIX TRANSACTIONS KEYS_IN_EACH: sets $newest to a key of the last transaction
  local load=("$ROOM/network/invoke.sh") flags=(-peers "127.0.0.1:$(port_of $peer)" -coll colorg1 -keys "$3" -limit 2h)
  [ "$2" = 1 ] || "${load[@]}" $(($2 - 1)) "${flags[@]}" -prefix "$1" >> "$LOGS/load.log" 2>&1 || fail "the load failed"
  "${load[@]}" 1 "${flags[@]}" -prefix "$1-last" >> "$LOGS/load.log" 2>&1 || fail "the load failed"
  newest=$1-last-0
  [ "$3" = 1 ] || newest+=-0
}

turn_of_fabric() {
  stop_one $peer
  start_peer $peer
  until_true 600 has_key "$newest" > /dev/null || fail "the Fabric peer does not answer"
}

turn_of_node() { # turn_of_node KEYS TURN: prints a row
  local began pid condition heap=0 sample times=()
  stop_one $peer
  began=${EPOCHREALTIME/[.,]/}
  start_peer $peer env CORE_GRAPEVINE_SHAREDDATAFOLDER=true "$GRAPEVINE" node start
  pid=$(pid_of $peer)
  for condition in is_healthy is_taken_over has_key; do
    until $condition "$newest"; do
      alive $peer || fail "the node has ended"
      [ $((${EPOCHREALTIME/[.,]/} - began)) -lt $((timeout_seconds * 1000000)) ] || fail "the node does not come to $condition"
      sample=$(awk '/RssAnon/ {print $2}' "/proc/$pid/status")
      heap=$((sample > heap ? sample : heap))
      if [ $condition = has_key ]; then observe_for 0.25; else observe_for 0.02; fi
    done
    times+=($((${EPOCHREALTIME/[.,]/} - began)))
  done
  awk -v row="$1 | $2 | $(megabytes "$DATA/$peer/ledgersData")" -v times="${times[*]}" -v ticks="$(cpu_of "$pid")" -v hz="$(getconf CLK_TCK)" -v heap="$heap" '
    /VmHWM/ {most = $2}
    /RssAnon/ && $2 > heap {heap = $2}
    END {split(times, t, " "); printf "| %s | %.2f | %.2f | %.1f | %.1f | %.0f, %.0f |\n", row, t[1] / 1e6, t[2] / 1e6, t[3] / 1e6, ticks / hz, heap / 1024, most / 1024}' "/proc/$pid/status"
}

fresh_network || exit 1
stop_one peer0.org2
echo "Fabric $("$FABRIC_BIN/peer" version | sed -n 's/^ *Version: //p'), $("$GRAPEVINE" version | head -1); $PER keys in a transaction"
echo
echo "| Keys | Turn | Fabric's ledgers, MB | /healthz, s | Taken over, s | First endorsement, s | CPU, s | Heap, resident at most, MB |"
echo "|---|---|---|---|---|---|---|---|"
committed=0
for keys in "$@"; do
  commit "to$keys" $(((keys - committed) / PER)) "$PER"
  committed=$keys
  turn_of_node "$keys" first
  turn_of_fabric
  commit "after$keys" 1 1
  turn_of_node "$keys" "later, with one new set"
  turn_of_fabric
  rm -rf "${DATA:?}/$peer/grapevine-node"
done
