# What a node in the place of an orderer spares the real one, and what it costs the peers in time: ten Fabric peers read from the
# orderer, then from one node; the orderer without readers is what both are compared with.
. "$INTEROP/cases/behind_nodes.sh"

case_relay_cost() {
  if ! have_cc; then row relay "what a node spares the orderer" "not checked" "no chaincode"; return; fi
  local node=peer5.org1 name peers
  peers=$(followers)
  cut_blocks 1
  # shellcheck disable=SC2086
  {
    for name in $peers; do stop_one $name; done
    set_up peer0.org2 $STANDBY  # endorses
    start_again peer0.org2
    report relay "nobody reads from the orderer, ${RATE:-10} blocks a second" observed nobody
    for name in $peers; do set_up $name $STATIC; done
    start_again $peers
    until_true 120 equal_chains $peers > /dev/null
    report relay "$(wc -w <<< "$peers") Fabric peers read from it" observed orderer $peers
    set_up $node $STATIC $RELAY
    start_node $node
    for name in $peers; do behind $name $node; done
    start_again $peers
    until_true 120 equal_chains $node $peers > /dev/null
    report relay "they read from a node" observed node $peers
    as_before $peers
  }
  report relay "the node spares the orderer nine tenths of the bytes and four fifths of the CPU, and costs 5 ms (99 %: 20 ms)" spared
  cut_blocks 10
}

# observed SOURCE PEER... : half a minute of load; "BLOCKS BYTES CPU MEDIAN 99%" to $WORK/observed.SOURCE, for each block in kB and ms
observed() {
  local source=$1 pid loader before after
  shift
  pid=$(pid_of orderer)
  "$INTEROP/network/invoke.sh" 100000 -rate "${RATE:-10}" -size "${SIZE:-30000}" -wait=false -peers "127.0.0.1:$(port_of peer0.org2)" >> "$LOGS/load.log" 2>&1 &
  loader=$!
  { wait_view "${@:-peer0.org2}" && { [ $# = 0 ] || grow_by 10 "$@"; }; } || { kill $loader; return 1; }
  mark
  before=$(used_by "$pid")
  observe_for 30
  after=$(used_by "$pid")
  logged_at orderer 'Writing block \[' | sed -E 's/ .*Writing block \[([0-9]+)\].*/ \1/' > "$WORK/written"
  kill $loader || { echo "the load ended early: $(tail -n 1 "$LOGS/load.log")"; return 1; }
  wait $loader
  ways "$@" | sort -n > "$WORK/ways"
  awk -v used="$before $after" -v n="$(wc -l < "$WORK/written")" -v hz="$(getconf CLK_TCK)" '
    {way[NR] = $1}
    END {split(used, u, " "); printf "%d %.1f %.3f %.1f %.1f\n", n, (u[3] - u[1]) / n / 1000, (u[4] - u[2]) / hz * 1000 / n, way[int((NR + 1) / 2)], way[int(NR * 0.99)]}' \
    "$WORK/ways" | tee "$WORK/observed.$source" |
    awk '{printf "%d blocks; the orderer writes %.0f kB and needs %.2f ms of CPU for each%s\n", $1, $2, $3, $4 ? "; way to the peers: median " $4 " ms, 99 % " $5 " ms" : ""}'
}
used_by() { awk '/^wchar/ {printf "%d ", $2}' "/proc/$1/io"; cpu_of "$1"; } # used_by PID: bytes written, to disk and to others, and clock ticks
ways() { # ways PEER... : ms from the orderer's ledger to each peer, of each block
  local name
  for name in "$@"; do
    logged_at "$name" 'Received block \[' | sed -E 's/ .*Received block \[([0-9]+)\].*/ \1/' |
      awk 'NR == FNR {at[$2] = $1; next} $2 in at {printf "%.0f\n", ($1 - at[$2]) * 1000}' "$WORK/written" -
  done
}
spared() {
  awk 'FNR == 1 {++k} {bytes[k] = $2; cpu[k] = $3; median[k] = $4; most[k] = $5}
    END {
      b = bytes[2] - bytes[1]; c = cpu[2] - cpu[1]; m = median[3] - median[2]; p = most[3] - most[2]
      printf "for its readers the orderer sends %.0f kB a block instead of %.0f, and needs %.2f ms of CPU instead of %.2f; blocks come %.0f ms later (99 %%: %.0f ms)\n",
        bytes[3] - bytes[1], b, cpu[3] - cpu[1], c, m, p
      exit !(bytes[3] - bytes[1] <= b / 9 && cpu[3] - cpu[1] <= c / 5 && m <= 5 && p <= 20)
    }' "$WORK/observed.nobody" "$WORK/observed.orderer" "$WORK/observed.node"
}
