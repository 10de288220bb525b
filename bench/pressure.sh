#!/usr/bin/env bash
# Measures the gateway's peer when it has too much to do: first with two Fabric peers, then with two Grapevine peers,
# and with Fabric's orderer both times. Prints a table.
#   bench/pressure.sh GRAPEVINE [PART...]         (disk quota flood neighbour large memory; some 15 minutes)
# $PEER_KINDS is "fabric grapevine". A further word there is the path of another Grapevine program to compare.
# $ROW_TIME (10s) is how long the callers of a row begin calls. $CPU_PERCENT (25) is the limit of the part `quota`, and
# $MEMORY_MB (256) that of the part `memory`. $ONLY is a regular expression for the rows to run. KEEP=1 keeps the logs.
# Needs what bench/network.sh needs, strace for the slow disk, and root for control groups. With version 2 of those,
# $CGROUP_PARENT is a group whose children may use the controllers cpu and memory.
set -uo pipefail
GRAPEVINE=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- disk quota flood neighbour large memory
WORK=$(mktemp -d)
# shellcheck source=bench/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/network.sh"
# shellcheck source=tests/interop/control_groups.sh
. "$INTEROP/control_groups.sh"
finish() {
  local status=$?
  "$INTEROP/network/down.sh" > /dev/null
  remove_groups
  if [ $status = 0 ] && [ -z "${KEEP:-}" ]; then rm -rf "$WORK"; else echo "logs are in $WORK/logs" >&2; fi
}
trap finish EXIT

reads=(-first 0 -among 19000)

# Notes the successful calls a second up to the last one, the times of all calls, how many were refused for load or failed in another way,
# and the peak memory of the gateway's peer. The client's whole report goes to standard error.
row() { # row NAME FLAGS...
  local pid report peak count median slow good refused
  [[ $1 =~ ${ONLY:-.} ]] || return 0
  pid=$(pid_of $peer)
  echo 5 > "/proc/$pid/clear_refs"
  report=$(calls -first "$next" -n 10000000 -limit "${ROW_TIME:-10s}" "${@:2}") || fail "$1: $report"
  next=$((next + 10000000))
  peak=$(awk '$1 == "VmHWM:" {print int($2 / 1024)}' "/proc/$pid/status" 2> /dev/null)
  echo "$kind: $1: ${peak:-killed} MB: $report" >&2
  read -r count _ _ _ _ median _ _ slow _ <<< "$report"
  good=$(grep -oP '(answered|\bVALID):\K[0-9]+' <<< "$report")
  refused=$(grep -oP 'too many requests.*?:\K[0-9]+(?=[] ])' <<< "$report" | awk '{sum += $1} END {print sum + 0}')
  printf '| %s | %s | %s | %s; %s | %s | %s of %s | %s |\n' "$1" "${kind##*/}" \
    "${report##* }" "$median" "$slow" "$refused" $((count - ${good:-0} - refused)) "$count" "${peak:-killed}" >> "$WORK/figures"
}

# Runs a row while another client, with its own connection, makes the calls before `--`.
row_beside() { # row_beside OTHER_FLAGS... -- NAME FLAGS...
  local flags=() time=${ROW_TIME:-10s} other
  while [ "$1" != -- ]; do flags+=("$1") && shift; done
  [[ $2 =~ ${ONLY:-.} ]] || return 0
  calls -n 10000000 -limit "$((${time%s} + 2))s" "${flags[@]}" > "$WORK/other" &
  other=$!
  row "${@:2}"
  wait "$other"
  echo "$kind: beside it: $(< "$WORK/other")" >&2
}

restart() { # restart PEER [COMMAND...]: the command gets the peer's command line as its last arguments
  stop_one "$1"
  start_peer "$1" "${@:2}" "$program" node start
}
restart_both() { # restart_both [COMMAND...]
  for name in $FABRIC_NET_PEERS; do restart "$name" "$@"; done
  await_commit
}

part_disk() { # Every sync of both peers takes 10 ms longer, as on a network disk.
  cut_blocks 1
  row "one caller, submit" -submit -f create -c 1
  row "one caller, private" -submit -f private -c 1
  restart_both strace -DD -f -qq --seccomp-bpf -o /dev/null -e signal=none -e trace=fsync,fdatasync \
    -e inject=fsync,fdatasync:delay_exit=10000
  row "slow disk: one caller, submit" -submit -f create -c 1
  row "slow disk: one caller, private" -submit -f private -c 1
  cut_blocks 10
  row "slow disk: blocks of 10, 200 callers" -submit -f create -c 200
  cut_blocks 100
  row "slow disk: blocks of 100, private" -submit -f private -c 400
  restart_both
}

part_quota() { # The gateway's peer gets a quarter of a core, so that it is the bottleneck.
  make_cpu_group "${CPU_PERCENT:-25}" || fail "no control group with a CPU quota can be made"
  restart $peer "${IN_GROUP[@]}" "$GROUP"
  await_commit
  for callers in 50 400 4000; do row "quarter core: evaluate, $callers callers" -f read "${reads[@]}" -c $callers; done
  for callers in 20 100 400 3000; do row "quarter core: submit, $callers callers" -submit -f create -c $callers; done
  cut_blocks 5
  row "quarter core: blocks of 5, 3000 callers" -submit -f create -c 3000
  cut_blocks 100
  for callers in 20 100; do
    row_beside -f read "${reads[@]}" -c 300 -- "quarter core: submit, $callers callers beside 300 readers" -submit -f create -c $callers
  done
  restart $peer
  await_commit
}

part_flood() {
  row "5,000 callers, submit" -submit -f create -c 5000
  row "5,000 callers, range of 1000" -f range -each 1000 "${reads[@]}" -c 5000
  await_commit
}

part_neighbour() { # A small call while another application asks for large ranges, or writes large values.
  local one_read=(-f read "${reads[@]}" -c 1)
  row "one read, alone" "${one_read[@]}"
  row_beside -f range -each 10000 "${reads[@]}" -c 50 -- "one read, beside 50 large ranges" "${one_read[@]}"
  row_beside -submit -f create -size 1000000 -first 900000000 -c 20 -- "one read, beside 20 submits of 1 MB" "${one_read[@]}"
}

part_large() {
  row "400 callers, submit of 1 MB" -submit -f create -size 1000000 -c 400 -n 800
  await_commit
}

part_memory() { # The kernel kills the gateway's peer if it exceeds the limit.
  make_memory_group "${MEMORY_MB:-256}" || fail "no control group with a memory limit can be made"
  restart $peer "${IN_GROUP[@]}" "$GROUP"
  await_commit
  row "limit of ${MEMORY_MB:-256} MB: 400 callers, submit of 1 MB" -submit -f create -size 1000000 -c 400 -n 800
  restart $peer
  await_commit
}

for part in "$@"; do declare -F "part_$part" > /dev/null || fail "there is no part '$part'"; done
for kind in ${PEER_KINDS:-fabric grapevine}; do
  case $kind in
    fabric) program=$FABRIC/peer ;;
    grapevine) program=$GRAPEVINE ;;
    *) program=$(realpath "$kind") ;;
  esac
  use_peers "$program"
  fresh_network || exit 1
  cut_blocks 100
  await_commit
  calls -submit -orgs Org1MSP -f create -each 1000 -n 20 -c 10 | grep -q 'VALID:20' || fail "the world state was not filled"
  next=10000000
  for part in "$@"; do "part_$part"; done
done

echo "Fabric $("$FABRIC/peer" version | sed -n 's/^ *Version: //p'), $("$GRAPEVINE" version | head -1)"
echo "| situation | peer | successful calls a second | median; 99 %, ms | refused for load | failed otherwise | peak MB |"
echo "|---|---|---|---|---|---|---|"
awk -F '|' '!($2 in rows) {order[++count] = $2} {rows[$2] = rows[$2] $0 "\n"} END {for (i = 1; i <= count; ++i) printf "%s", rows[order[i]]}' "$WORK/figures"
