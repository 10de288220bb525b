#!/usr/bin/env bash
# Measures a take-over with and without `node prepare`: the gap between a Fabric peer's last endorsement and Grapevine's
# first, which reads the newest key, and the CPU time until then.
#   bench/storage/take_over.sh GRAPEVINE [TRANSACTIONS...]        (100000 1000000)
# take_over_bench writes the transactions into the Fabric peer's files; each has two endorsements and 200 bytes.
#   GRAPEVINE_PREVIOUS  an earlier release, which is measured too
#   TAKE_OVER_BENCH     that program (bench/take_over_bench in the build folder of GRAPEVINE)
#   PRIVATE_KEYS        instead the Fabric peer commits real transactions, each with so many private keys of 100 bytes
#   DISK=1              instead measures the disk after a take-over with compression; 1,000 clients sign
# Needs what tests/interop/network/README.md says in $FABRIC_BIN and $FABRIC_CFG, labcc and labload included.
set -uo pipefail
GRAPEVINE=$(realpath "$1") PRIVATE=${PRIVATE_KEYS:-}
MAKER=${TAKE_OVER_BENCH:-$(dirname "$GRAPEVINE")/../bench/take_over_bench}
shift
[ $# -gt 0 ] || set -- 100000 1000000
INTEROP=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../tests/interop" && pwd)
WORK=$(mktemp -d)
export FABRIC_NET_DIR=$WORK FABRIC_NET_PORTS=${PORTS:-21000} FABRIC_NET_IDS=1 FABRIC_NET_PEERS="peer0.org1 peer0.org2" LEADER=static
# shellcheck source=tests/interop/network/common.sh
. "$INTEROP/network/common.sh"
# shellcheck source=tests/interop/checks.sh
. "$INTEROP/checks.sh"
finish() {
  local status=$?
  "$INTEROP/network/down.sh" > /dev/null
  if [ $status = 0 ]; then rm -rf "$WORK"; else echo "logs are in $WORK/logs" >&2; fi
}
trap finish EXIT
fail() { echo "$*" >&2; exit 1; }
have_cc || fail "FABRIC_BIN (${FABRIC_BIN:-unset}) has no labcc and labload"
[ -n "$PRIVATE" ] || [ -x "$MAKER" ] || fail "build $MAKER, or name it in TAKE_OVER_BENCH"

peer=peer0.org1 timeout_seconds=3600
now() { echo "${EPOCHREALTIME/[.,]/}"; }
has_newest() {
  local call="\"get\""
  [ -z "$PRIVATE" ] || call="\"getpvt\",\"colorg1\""
  as_admin $peer chaincode query -C "$CHANNEL" -n "$CC" -c "{\"Args\":[$call,\"$newest\"]}" 2> /dev/null | grep -q .
}
answers_or_ends() { port_is_open "127.0.0.1:$(port_of $peer)" && has_newest || ! alive $peer; }
await_newest() { # await_newest SECONDS_BETWEEN_QUERIES
  POLL_INTERVAL=$1 poll $timeout_seconds answers_or_ends || fail "the peer does not answer"
  alive $peer || fail "the peer has ended"
}

turn_of_fabric() {
  stop_one $peer
  start_peer $peer
  await_newest 0.5
}

commit() { # commit TRANSACTIONS: sets $newest to a key of the last one
  if [ -z "$PRIVATE" ]; then
    stop_one $peer
    newest=$("$MAKER" "$DATA/$peer" "$CHANNEL" "$CC" "$1" Org1MSP "$(user_dir User1 org1)/.." \
      Org1MSP "$(peer_dir $peer)/msp" Org2MSP "$(peer_dir peer0.org2)/msp") || fail "no transactions were made"
    turn_of_fabric
    return
  fi
  local prefix load=("$INTEROP/network/invoke.sh") flags=(-peers "127.0.0.1:$(port_of $peer)" -coll colorg1 -keys "$PRIVATE" -limit 2h)
  prefix=k$(now)
  "${load[@]}" $(($1 - 1)) "${flags[@]}" -prefix "$prefix" >> "$LOGS/load.log" 2>&1 || fail "the load failed"
  "${load[@]}" 1 "${flags[@]}" -prefix "$prefix-last" >> "$LOGS/load.log" 2>&1 || fail "the load failed"
  newest=$prefix-last-0
  [ "$PRIVATE" = 1 ] || newest+=-0
}

prepare() ( # prepare TRANSACTIONS: prints a row; the Fabric peer serves meanwhile
  # shellcheck disable=SC2317 # start_peer calls it.
  launch() { "${@:2}" >> "$LOGS/prepare.log" 2>&1; }
  TIMEFORMAT='%R %U %S'
  { time start_peer $peer env CORE_GRAPEVINE_SHAREDDATAFOLDER=true "$GRAPEVINE" node prepare; } 2> "$WORK/time" || fail "the preparation failed"
  awk -v n="$1" '{printf "| %s | the preparation | %.1f | %.1f | |\n", n, $1, $2 + $3}' "$WORK/time"
)

switch() { # switch TRANSACTIONS WHAT PROGRAM: prints a row, and goes back to the Fabric peer
  local began pid _
  has_newest || fail "the Fabric peer does not answer"
  began=$(now)
  stop_one $peer
  start_peer $peer env CORE_GRAPEVINE_SHAREDDATAFOLDER=true "$3" node start
  read -r pid _ < "$PIDS/$peer"
  await_newest 0.2
  awk -v row="$1 | $2" -v gap=$(($(now) - began)) -v ticks="$(cpu_of "$pid")" -v hz="$(getconf CLK_TCK)" '
    /VmHWM/ {printf "| %s | %.1f | %.1f | %.0f |\n", row, gap / 1e6, ticks / hz, $2 / 1024}' "/proc/$pid/status"
  turn_of_fabric
  rm -rf "${DATA:?}/$peer/grapevine-node"
}

measure_disk() { # measure_disk TRANSACTIONS
  local own=$DATA/$peer/grapevine-node part
  sed -i '0,/Users: {Count: 1}/s//Users: {Count: 999}/' "$NET/config/crypto-config.yaml" # The admin signs too.
  "$BIN/cryptogen" extend --input="$CRYPTO" --config="$NET/config/crypto-config.yaml" || fail "no clients were made"
  commit "$1"
  set_up $peer CORE_GRAPEVINE_BLOCKS_COMPRESS=true CORE_GRAPEVINE_SHAREDDATAFOLDER=true
  prepare "$1" >&2 || exit 1
  stop_one $peer
  start_peer $peer "$GRAPEVINE" node start
  await_newest 0.5
  stop_one $peer
  echo "| $1 transactions, MB | Fabric | Grapevine, compressed |"
  echo "|---|---|---|"
  for part in ledgersData/chains/{chains,index} .; do
    echo "| $part | $(du -sBMB --exclude=grapevine-node "$DATA/$peer/$part" | cut -dM -f1) | $(du -sBMB "$own/$part" | cut -dM -f1) |"
  done
}

fresh_network || exit 1
stop_one peer0.org2
if [ -n "${DISK:-}" ]; then
  measure_disk "${!#}"
  exit
fi
# The Fabric peer takes in the long chain sooner without its history database, which Grapevine does not read.
set_up $peer CORE_LEDGER_HISTORY_ENABLEHISTORYDATABASE=false
echo "Fabric $("$FABRIC_BIN/peer" version | sed -n 's/^ *Version: //p'), $("$GRAPEVINE" version | head -1)${PRIVATE:+; $PRIVATE private keys in a transaction}"
echo
echo "| Transactions | What | Gap or duration, s | CPU, s | Peak resident, MB |"
echo "|---|---|---|---|---|"
committed=0
for transactions in "$@"; do
  # The start finds this many that the preparation has not seen.
  rest=$((transactions / 10 < 1000 ? transactions / 10 : 1000))
  commit $((transactions - committed - rest))
  prepare "$transactions" || exit 1
  commit $rest
  committed=$transactions
  switch "$transactions" "the start after it" "$GRAPEVINE"
  switch "$transactions" "a start without it" "$GRAPEVINE"
  [ -z "${GRAPEVINE_PREVIOUS:-}" ] || switch "$transactions" "a start of the earlier release" "$GRAPEVINE_PREVIOUS"
done
