# A Fabric peer and a node join the same long chain in turn, each as a leader that pulls from the orderer: how long until every
# transaction is judged and durable, at what cost. The node needs so little time that it joins five times, and then once without
# AVX-512 IFMA.

case_latecomers() {
  if ! have_cc; then row latecomers "" "not checked" "no chaincode"; return; fi
  local transactions=${TRANSACTIONS:-12000} height round
  cut_blocks 130
  report latecomers "$transactions transactions with two endorsements and values of 200 bytes, up to 130 in a block" \
    "$INTEROP/network/invoke.sh" "$transactions" -size 200 -c 200 -limit 30m
  cut_blocks 10
  until_true 60 equal_chains $PEERS > /dev/null
  height=$(height_of peer0.org1)
  rm -f "$WORK/latecomer"
  comes_late peer3.org1 Go "$transactions" "$height"
  echo peer4.org1 >> "$WORK/nodes"
  for round in 1 2 3 4 5; do comes_late peer4.org1 "Grapevine, round $round" "$transactions" "$height"; done
  comes_late peer4.org1 "Grapevine, GRAPEVINE_IFMA=0" "$transactions" "$height" GRAPEVINE_IFMA=0
  rm -f "$WORK/nodes"
}
comes_late() { # comes_late NAME WHAT TRANSACTIONS HEIGHT [VARIABLE=VALUE...]
  # shellcheck disable=SC2086
  set_up "$1" $STATIC CORE_PEER_GOSSIP_STATE_ENABLED=false CORE_METRICS_PROVIDER=prometheus "${@:5}"
  disturb
  start "$1"
  report latecomers "$2" catches_up "$1" "$3" "$4"
  stop_one "$1"
  rm -rf "${DATA:?}/$1"
}
catches_up() { # catches_up NAME TRANSACTIONS HEIGHT: later ones are compared with the first, whose figures are in $WORK/latecomer
  local metric=ledger_blockchain_height pid begin end cpu logged
  is_node "$1" && metric=grapevine_judged_height
  pid=$(pid_of "$1")
  cpu=$(cpu_of "$pid")
  logged=$(wc -c < "$LOGS/$1.log")
  begin=$(date +%s%N)
  join "$1" || return 1
  # Both kinds of peer log a block once it is durable. Asking for the height again and again would take processor time from them.
  grep -qaF "Committed block [$(($3 - 1))]" < <(timeout 600 tail -c "+$logged" -f --pid "$pid" "$LOGS/$1.log" 2> /dev/null) ||
    { echo "not within 10 minutes"; return 1; }
  end=$(date +%s%N)
  echo "$((end - begin)) $(($(cpu_of "$pid") - cpu))" >> "$WORK/latecomer"
  has_height() { [ "$(metric "$(ops "$1")" $metric)" = "$2" ]; }
  until_true 10 has_height "$1" "$3" > /dev/null || { echo "its height is not $3"; return 1; }
  awk -v n="$2" -v hz="$(getconf CLK_TCK)" -v kb="$(awk '/VmHWM/ {print $2}' "/proc/$pid/status")" '
    {t[NR] = $1; cpu[NR] = $2}
    END {printf "%.0f transactions a second, %.3f ms of CPU each, at most %.0f MB resident", n / t[NR] * 1e9, cpu[NR] / hz * 1000 / n, kb / 1024
         if (NR > 1) printf ": %.1f times the rate of Go, 1/%.1f of its CPU", t[1] / t[NR], cpu[1] / cpu[NR]
         print ""}' "$WORK/latecomer"
}
