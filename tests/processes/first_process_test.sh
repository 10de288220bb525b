#!/usr/bin/env bash
# Commands as process 1 of a container: signals reach them, their status comes back, and orphans are reaped.
#   first_process_test.sh GRAPEVINE SOURCE_FOLDER
set -euo pipefail
grapevine=$1 source=$2
work=$(mktemp -d)
outer=''
trap '[ -z "$outer" ] || kill -KILL "$outer"; wait; rm -rf "$work"' EXIT
# shellcheck source=tests/processes/common.sh
. "$source/tests/processes/common.sh"
for name in $(compgen -e | grep -E '^(CORE|FABRIC)_'); do unset "$name"; done
fail() { echo "$*" >&2; cat "$work/log" >&2; exit 1; }
unshare -pf true 2> /dev/null || { echo "only root can make a namespace of processes"; exit 77; }

as_first() { # as_first ARGUMENT...: sets outer. The command prints to $output.
  unshare -pfm --mount-proc --kill-child "$grapevine" "$@" > "${output:-/dev/null}" 2> "$work/log" &
  outer=$!
}
ends_with() { # ends_with STATUS [SIGNAL]
  local status=0
  [ -z "${2:-}" ] || xargs kill -s "$2" < "/proc/$outer/task/$outer/children"
  wait "$outer" || status=$?
  outer=''
  [ "$status" = "$1" ] || fail "the status is $status instead of $1"
}

# This command has no handler for the signal. Opening the pipe for writing waits until the command reads it.
mkfifo "$work/pipe"
as_first channel join -b "$work/pipe" --socket "$work/none.sock"
exec 4> "$work/pipe"
ends_with 143 TERM
exec 4>&-

make_network "$grapevine" 1
orderer_address=127.0.0.1:1
write_core_yaml "$work/core.yaml" "$work/data"
output=$work/pipe as_first node start --config "$work/core.yaml"
read -r _ < "$work/pipe" || fail "the node does not start"
ends_with 0 TERM
grep -q 'Received signal: 15' "$work/log" || fail "the node has not stopped in order"

# The substitution ends with the orphan. `tail --pid` waits until that is reaped, because a zombie still takes signals.
# shellcheck disable=SC2016
TMPDIR=$work as_first dev --port 0 --orgs 1 --folder "$work/dev" --run \
  'orphan=$(true & echo $!); timeout 60 tail -s 0.01 --pid "$orphan" -f /dev/null && exit 7'
ends_with 7
