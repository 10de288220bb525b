#!/usr/bin/env bash
# Runs networks and faults that nobody has tried yet, for so many hours (0.5 is half an hour), on all processors.
# Whatever fails stays in build/swarm: SEED.txt says what happened and how to see it again, SEED.html shows it. Its scenario
# is kept as tests/data/swarm/SEED.yaml, which the tests run. Then the script ends with status 1.
. "$(dirname "$0")/common.sh"
hours=${1:?scripts/swarm.sh HOURS}
install_packages
build release -- grapevine
grapevine=build/release/src/grapevine
kept=build/swarm
portion=200
mkdir -p $kept
seconds=$(awk -v hours="$hours" 'BEGIN { print int(hours * 3600) }')
seed=$(date +%s)000
done=0
failed=0
SECONDS=0
trap 'exit 130' INT TERM
while [ $SECONDS -lt "$seconds" ]; do
  if ! $grapevine simulate swarm --seeds "$seed..$((seed + portion - 1))" --json >$kept/last.json; then
    found=$(sed -n '/"failedSeeds": \[$/,/]/p' $kept/last.json | grep -o '[0-9]\+' || true)
    for one in $found; do
      $grapevine simulate swarm --seed "$one" --report "$kept/$one.html" >"$kept/$one.txt" || true
      $grapevine simulate swarm --seed "$one" --print | tee "$kept/$one.yaml" >"tests/data/swarm/$one.yaml"
      sed -n '/FAILED/,/^$/p' "$kept/$one.txt"
      failed=$((failed + 1))
    done
    if [ -z "$found" ]; then
      grep -o 'FAILED: [^"]*' $kept/last.json || true
      say "the sweep failed as a whole: $grapevine simulate swarm --seeds $seed..$((seed + portion - 1))"
      failed=$((failed + 1))
    fi
  fi
  done=$((done + portion))
  seed=$((seed + portion))
  say "$done seeds in $((SECONDS / 60)) min, $failed failed"
done
[ $failed = 0 ] || { say "see $kept"; exit 1; }
