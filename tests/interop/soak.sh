#!/bin/bash
# soak.sh GRAPEVINE [--minutes N] [--seed S] [--rate CALLS] [--memory MB] [--page FILE] [--keep]
#
# Runs Fabric's orderer, two Fabric peers and five Grapevine peers under load and seeded faults (cases/soak.sh), and
# then checks that nothing was lost (bank/audit.go). The defaults are 10 minutes, a random seed, 10 calls a second and
# soak.html. The seed fixes the faults and their order, but not the timing of real processes.
# --memory gives Grapevine's peers a memory limit each (control_groups.sh).
#
# It needs root, Go, python3, and Fabric 2.5 or later in FABRIC_BIN and FABRIC_CFG, as run.sh does. The network has a
# namespace of its own, so several seeds can run side by side. Exit status 1: a check failed; the logs are then kept.
set -euo pipefail
here=$(dirname "$0")
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2; exit 2; }
minutes=10 arguments=()
export SEED=${SEED:-$RANDOM} RATE=10 PAGE=soak.html
while [ $# -gt 0 ]; do
  case $1 in
    --minutes) minutes=${2:-}; shift ;;
    --seed) SEED=${2:-}; shift ;;
    --rate) RATE=${2:-}; shift ;;
    --memory) export MEMORY_MB=${2:-none}; shift ;;
    --page) PAGE=${2:-}; shift ;;
    --keep | [!-]*) arguments+=("$1") ;;
    *) usage ;;
  esac
  shift || usage
done
[[ "$minutes $RATE ${MEMORY_MB:-1} $SEED" =~ ^([1-9][0-9]*\ ){3}(0|[1-9][0-9]*)$ ]] || usage
[ -w "$(dirname "$PAGE")" ] || { echo "cannot write $PAGE" >&2; exit 2; }

# Go cannot download modules inside the namespace.
built=$(mktemp -d)
trap 'rm -r "$built"' EXIT
go build -C "$here/bank" -trimpath -buildvcs=false -o "$built/bank" .
BANK=$built/bank OWN_NETWORK=1 "$here/run.sh" "${arguments[@]}" --soak "$minutes"
