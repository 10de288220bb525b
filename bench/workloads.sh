#!/usr/bin/env bash
# Measures how the cost of calls grows with the ledger: first with two Fabric peers, then with two Grapevine peers.
# Prints a table for each size of the world state. bench/compare is more exact for comparing programs.
#   bench/workloads.sh GRAPEVINE [KEYS...]        (100000 1000000; some 15 minutes on a quiet machine)
# $PEER_KINDS is "fabric grapevine". A further word there is the path of another Grapevine program to compare.
# ROWS=aged measures a used ledger instead: KEYS private keys, as many deleted entries of a queue, and a key with a tenth
# as many versions. Each size purges 302 random private keys. ROWS=users calls as KEYS different users in turns.
# ROWS=chain adds KEYS transaction ids to the block index, with long_chain_bench, which must be in $FABRIC_BIN.
# ROWS=blocks commits KEYS transactions of 1,000 users, and measures disk, reads of old blocks and the scrub. Use it with
# the kind "compressed". The newest file stays plain, so give short chains a small CORE_GRAPEVINE_BLOCKS_FILEKILOBYTES.
# ROWS=together runs five more peers at the same moment, so that a machine's noise affects them alike: Fabric's, two of
# $GRAPEVINE_PREVIOUS, and GRAPEVINE with and without compression. They commit KEYS transactions, and read old ones. Use
# it with one size and PEER_KINDS=grapevine.
# $ONLY is a regular expression for the rows to run, for example "private|purge".
# Needs what bench/network.sh needs.
set -uo pipefail
GRAPEVINE=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- 100000 1000000
WORK=$(mktemp -d)
# shellcheck source=bench/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/network.sh"
finish() {
  local status=$?
  "$INTEROP/network/down.sh" > /dev/null
  if [ $status = 0 ]; then rm -rf "$WORK"; else echo "logs are in $WORK/logs" >&2; fi
}
trap finish EXIT

[[ ${ROWS:-} == ?(aged|users|chain|blocks|together) ]] || fail "ROWS must be aged, users, chain, blocks, together or empty"
if [ "${ROWS:-}" = together ]; then
  [ -x "${GRAPEVINE_PREVIOUS:-}" ] || fail "GRAPEVINE_PREVIOUS must name the program to compare with"
  FABRIC_NET_IDS=6
fi

answers() { calls -f nop -n 1 | grep -q 'answered:1'; }
loop_time() { cut -d' ' -f1 "/proc/$1/task/$1/schedstat"; } # The event loop is the first thread; in nanoseconds.
note() { printf '%s\t%s\t%s\t%s\t%s\n' "$keys" "$1" "$kind" "$2" "${3:-}" | tee -a "$WORK/figures" >&2; } # note ROW FIGURE [LOOP]

# Waits until the process takes less than 5 % of a core. Compactions then count for the calls that have caused them.
await_quiet() { # await_quiet PID
  local before after end=$((SECONDS + 300))
  after=$(cpu_of "$1")
  while [ $SECONDS -lt $end ]; do
    observe_for 0.5
    before=$after after=$(cpu_of "$1")
    [ $((40 * (after - before))) -ge "$(getconf CLK_TCK)" ] || return 0
  done
  fail "the peer stays busy without calls"
}

row() { # row NAME FLAGS...: notes the peer's CPU for each call, and that of its event loop, in milliseconds
  local pid all loop report count good
  [[ $1 =~ ${ONLY:-.} ]] || return 0
  pid=$(pid_of $peer) all=$(cpu_of "$pid") loop=$(loop_time "$pid")
  report=$(calls "${@:2}") || fail "$1: $report"
  await_quiet "$pid"
  all=$(($(cpu_of "$pid") - all)) loop=$(($(loop_time "$pid") - loop)) count=${report%% *}
  # Some updates of random keys conflict with each other.
  good=$(grep -oP '(answered|\bVALID):\K[0-9]+' <<< "$report")
  [ $((100 * ${good:-0})) -ge $((95 * count)) ] || fail "$1: too many calls have failed: $report"
  read -r all loop < <(awk -v all="$all" -v loop="$loop" -v count="$count" -v hz="$(getconf CLK_TCK)" \
    'BEGIN {printf "%.3f %.3f\n", all / hz * 1000 / count, loop / 1e6 / count}')
  note "$1" "$all" "$loop"
}

measure() { # measure KEYS_BEFORE: fills the state up to $keys, and notes all rows
  row "submit, 1,000 new keys" -submit -orgs Org1MSP -f create -first "$1" -each 1000 -n $(((keys - $1) / 1000)) -c 10 -limit 20m
  row "evaluate, nothing" -f nop -n 10000
  row "evaluate, one read" -f read -among "$keys" -n 10000
  row "evaluate, 20 reads" -f read -each 20 -among $((keys - 20)) -n 2000
  row "evaluate, a page of 20 keys" -f page -each 20 -among "$keys" -n 4000
  row "evaluate, a key's history" -f history -among "$keys" -n 1000
  row "submit, one new key" -submit -f create -first "$next" -n 8000 -c 400 -ids "$WORK/ids"
  row "commit status of an earlier transaction" -ids "$WORK/ids" -n 4000
  row "submit, an update of two keys" -submit -f update -each 2 -among $((keys - 2)) -n 6000 -c 400
  next=$((next + 8000))
}

measure_process() {
  local began figure
  for figure in "VmHWM:peak resident memory" "RssAnon:heap at the end" "RssFile:mapped files at the end"; do
    note "${figure#*:}, MB" "$(awk -v name="${figure%%:*}:" '$1 == name {print int($2 / 1024)}' "/proc/$(pid_of $peer)/status")"
  done
  stop_one $peer
  note "on disk, MB" "$(du -sm "$DATA/$peer" | cut -f1)"
  began=${EPOCHREALTIME/[.,]/}
  start_peer $peer
  until answers; do
    alive $peer || fail "the peer has ended"
    observe_for 0.05
  done
  note "first answer after a start, ms" $(((${EPOCHREALTIME/[.,]/} - began) / 1000))
  await_quiet "$(pid_of $peer)"
  note "CPU of that start, ms" $(($(cpu_of "$(pid_of $peer)") * 1000 / $(getconf CLK_TCK)))
  await_commit
}

written_by() { awk '$1 == "write_bytes:" {print $2}' "/proc/$1/io"; }

# Grapevine begins to erase within a minute after a removal. Fabric does so after 100 more blocks, which is not counted.
await_erasure() {
  [ "$kind" = fabric ] || observe_for 65
  await_quiet "$(pid_of $peer)"
}

purge_rows() { # purge_rows COUNT: purges so many random keys, and also notes what their erasure writes
  local pid before name="submit, one of $1 purges"
  [[ $name =~ ${ONLY:-.} ]] || return 0
  pid=$(pid_of $peer)
  before=$(written_by "$pid")
  row "$name" -submit -f purge -among "$keys" -n "$1" -c 10 -limit 10s
  await_erasure
  note "written for $1 purges, MB" $((($(written_by "$pid") - before) >> 20))
}

measure_aged() { # measure_aged KEYS_BEFORE
  local more=$(((keys - $1) / 100)) fill=(-submit -orgs Org1MSP -limit 20m -first "$1")
  row "submit, 100 private keys" "${fill[@]}" -f privates -each 100 -n $more -c 20
  row "submit, 100 entries of a queue" "${fill[@]}" -f enqueue -each 100 -n $((more + 1)) -c 20
  row "submit, 100 deletions" "${fill[@]}" -f dequeue -each 100 -n $more -c 20
  row "submit, a version of one key" "${fill[@]}" -f hot -n $((more * 10)) -c 400
  row "evaluate, a private read" -f privateread -among "$keys" -n 3000
  row "evaluate, a range of 10 private keys" -f privaterange -each 10 -among $((keys - 10)) -n 1000 -c 4 -limit 10s
  row "evaluate, the head of the queue" -f head -n 1000 -c 4 -limit 10s
  row "submit, after reading that head" -submit -f headwrite -n 400 -c 40 -limit 10s
  row "evaluate, the 10 last versions" -f hothistory -each 10 -n 500 -c 4 -limit 10s
  purge_rows 2
  purge_rows 300
}

measure_users() {
  row "evaluate, each user's first call" -users "$keys" -n 10000 -limit 20m
  row "evaluate, nothing" -users "$keys" -n 10000
  row "submit, each user's first one" -users "$keys" -submit -f create -first "$next" -n 10000 -c 400 -limit 20m
  row "submit, one new key" -users "$keys" -submit -f create -first $((next + 10000)) -n 4000 -c 400
  next=$((next + 14000))
}

measure_chain() { # measure_chain IDS_BEFORE
  stop_one $peer
  "$FABRIC/long_chain_bench" "$DATA/$peer/ledgersData/chains/index" mychannel $((keys - $1)) || fail "no ids were added"
  start_peer $peer
  await_commit
  await_quiet "$(pid_of $peer)"
  row "evaluate, while the tables are opened" -n 3000
  row "evaluate, nothing" -n 10000
  row "submit, one new key" -submit -f create -first "$next" -n 4000 -c 400 -ids "$WORK/ids"
  row "commit status of an earlier transaction" -ids "$WORK/ids" -n 4000
  next=$((next + 4000))
}

restart_with() { # restart_with [VARIABLE=VALUE]
  stop_one $peer
  set_up $peer "$@"
  start_peer $peer
  until_true 120 answers > /dev/null || fail "the peer does not answer after the restart"
  await_quiet "$(pid_of $peer)"
}

idle_row() { # idle_row NAME: notes the share of a core that the peer takes without calls
  local pid before seconds=30
  pid=$(pid_of $peer) before=$(cpu_of "$pid")
  observe_for $seconds
  note "$1, % of a core" "$(awk -v ticks=$(($(cpu_of "$pid") - before)) -v all=$((seconds * $(getconf CLK_TCK))) 'BEGIN {printf "%.2f", 100 * ticks / all}')"
}

measure_blocks() { # measure_blocks TRANSACTIONS_BEFORE
  row "submit, one new key" -users 1000 -submit -f create -first "$1" -n $((keys - $1)) -c 400 -ids "$WORK/ids" -limit 3h
  restart_with CORE_GRAPEVINE_BLOCKS_SCRUBINTERVAL=0s # A start turns the databases' logs into tables.
  note "ledger, bytes for each transaction" $(($(du -sb "$DATA/$peer/ledgersData" | cut -f1) / keys))
  row "evaluate, a key's history" -f history -among "$keys" -n 2000
  row "a transaction by its id" -f transaction -ids "$WORK/ids" -n 2000
  row "a replay of all events" -f replay -n 3 -c 1
  [ "$kind" != fabric ] || return 0
  idle_row "idle"
  restart_with CORE_GRAPEVINE_BLOCKS_SCRUBINTERVAL=1ms
  idle_row "idle and scrubbing"
  set_up $peer
}

at_once() { # at_once COMMAND...: runs it for each kind in $compared, with $kind and $peer set
  local i started=()
  for i in "${!compared[@]}"; do
    kind=${compared[i]} peer=peer$((i + 1)).org1 "$@" &
    started+=($!)
  done
  for i in "${started[@]}"; do wait "$i" || exit 1; done
}

start_empty() {
  local program=$GRAPEVINE compress=false
  case $kind in
    fabric) program=$FABRIC/peer ;;
    previous*) program=$GRAPEVINE_PREVIOUS ;;
    compressed) compress=true ;;
  esac
  stop_one $peer
  rm -rf "${DATA:?}/$peer"
  # Each peer gets its blocks only from the orderer, so that none works for another.
  set_up $peer CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=false CORE_PEER_GOSSIP_STATE_ENABLED=false \
    CORE_GRAPEVINE_BLOCKS_SCRUBINTERVAL=0s CORE_GRAPEVINE_BLOCKS_COMPRESS=$compress
  start_peer $peer "$program" node start
  wait_port "127.0.0.1:$(port_of $peer)" 60 && await_quiet "$(pid_of $peer)"
}

has_committed() {
  alive $peer || fail "$peer has ended"
  [ -s "$WORK/height" ] && height_reaches $peer "$(< "$WORK/height")"
}
has_sealed() { [ "$kind" != compressed ] || [ "$(find "$DATA/$peer" -name 'blockfile_??????' | wc -l)" = 1 ]; }

commit_row() { # commit_row NAME: notes the CPU for each transaction, from the join until all are committed and sealed
  local pid before
  pid=$(pid_of $peer) before=$(cpu_of "$pid")
  join $peer || fail "$peer cannot join"
  POLL_INTERVAL=10 poll 10800 has_committed || fail "$peer stays behind"
  POLL_INTERVAL=1 poll 3600 has_sealed || fail "$peer does not seal its files"
  await_quiet "$pid"
  note "$1" "$(awk -v ticks=$(($(cpu_of "$pid") - before)) -v all=$((keys * $(getconf CLK_TCK))) 'BEGIN {printf "%.4f", 1000 * ticks / all}')"
}

install_chaincode() {
  as_admin $peer lifecycle chaincode install "$ART/$CC.tgz" >> "$LOGS/cli.log" 2>&1 || fail "$peer installs no chaincode"
  poll 120 answers || fail "$peer does not answer"
}

measure_together() {
  local compared=(previous previous-again grapevine compressed fabric) committing round
  at_once start_empty
  at_once commit_row "commit, as the blocks are ordered" &
  committing=$!
  row "submit, one new key" -users 1000 -submit -f create -n "$keys" -c 400 -ids "$WORK/ids" -limit 3h
  height $peer > "$WORK/height"
  wait $committing || exit 1
  at_once install_chaincode
  at_once row "evaluate, a key's history" -f history -among "$keys" -n 2000
  at_once row "a transaction by its id" -f transaction -ids "$WORK/ids" -n 2000
  at_once row "a replay of all events" -f replay -n 3 -c 1
  unset 'compared[-1]' # Fabric's peer would take longer than all others together.
  for round in 1 2 3; do
    at_once start_empty
    at_once commit_row "commit while catching up, round $round"
  done
}

for kind in ${PEER_KINDS:-fabric grapevine}; do
  case $kind in
    fabric) use_peers "$FABRIC/peer" ;;
    grapevine | compressed) use_peers "$GRAPEVINE" ;;
    *) use_peers "$kind" ;;
  esac
  unset CORE_GRAPEVINE_BLOCKS_COMPRESS
  [ "$kind" != compressed ] || export CORE_GRAPEVINE_BLOCKS_COMPRESS=true
  fresh_network || exit 1
  cut_blocks 100
  if [ "${ROWS:-}" = aged ]; then
    "$INTEROP/network/config-update.sh" org1,org2 '.channel_group.groups.Application.values.Capabilities.value.capabilities = {V2_5: {}}' > "$WORK/update.log" 2>&1 ||
      fail "purges cannot be enabled"
  fi
  await_commit
  filled=0 next=1000000000
  for keys in "$@"; do
    "measure${ROWS:+_$ROWS}" "$filled"
    measure_process
    filled=$keys
  done
done

echo "Fabric $("$FABRIC/peer" version | sed -n 's/^ *Version: //p'), $("$GRAPEVINE" version | head -1)"
echo "Milliseconds of CPU for each call; in brackets the event loop's part, and how many times as much Fabric takes."
awk -F '\t' '
  !seen_size[$1]++ {sizes[++size_count] = $1}
  !seen_row[$2]++ {rows[++row_count] = $2}
  !seen_kind[$3]++ {kinds[++kind_count] = $3}
  {figure[$1, $2, $3] = $4; loop[$1, $2, $3] = $5}
  END {
    for (s = 1; s <= size_count; ++s) {
      printf "\n| %s keys |", sizes[s]
      for (k = 1; k <= kind_count; ++k) printf " %s |", kinds[k]
      printf "\n|---|"
      for (k = 1; k <= kind_count; ++k) printf "---|"
      for (r = 1; r <= row_count; ++r) {
        printf "\n| %s |", rows[r]
        for (k = 1; k <= kind_count; ++k) {
          own = figure[sizes[s], rows[r], kinds[k]]; fabric = figure[sizes[s], rows[r], "fabric"]; part = loop[sizes[s], rows[r], kinds[k]]
          if (kinds[k] == "fabric" || part == "") printf " %s |", own
          else printf " %s (%s%s) |", own, part, fabric == "" ? "" : sprintf(", %.1f", fabric / own)
        }
      }
      printf "\n"
    }
  }' "$WORK/figures"
