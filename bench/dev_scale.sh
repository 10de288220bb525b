#!/usr/bin/env bash
# dev_scale.sh GRAPEVINE [ORGANISATIONS [CHANNELS [RUNS]]]: measures how soon a project's network is ready, and its peak resident memory
# until then. Every organisation has a peer and a CA, and is in every channel. Each run begins with new keys in a new folder below $TMPDIR,
# and is followed by a second start there. The last lines are for the default network.
set -euo pipefail
grapevine=$(realpath "${1:?the program}")
organisations=${2:-10} channels=${3:-5} runs=${4:-5}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The command of --run starts when the network is ready, as a child of its process.
measure() {
  local begin=$EPOCHREALTIME
  # shellcheck disable=SC2016
  "$grapevine" dev --port 0 --run 'date +%s.%N; grep VmHWM /proc/$PPID/status; cut -d" " -f14,15 /proc/$PPID/stat' | xargs |
    awk -v title="$1" -v begin="${begin/,/.}" -v ticks="$(getconf CLK_TCK)" \
      '{ printf "%-16s ready after %.2f s, %.2f s of CPU, %d MB\n", title, $1 - begin, ($5 + $6) / ticks, $3 / 1024 }'
}

for run in $(seq "$runs"); do
  mkdir "$work/$run"
  cd "$work/$run"
  {
    echo "channels: [$(seq -s , -f 'channel%g' "$channels")]"
    echo "organizations:"
    for i in $(seq "$organisations"); do echo "  - {msp_id: Org${i}MSP, peers: [peer0.org$i.example.com]}"; done
  } > grapevine-dev.yaml
  measure "first start"
  measure "second start"
done
cd "$work"
for run in $(seq "$runs"); do measure "default network"; done
