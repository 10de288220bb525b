#!/usr/bin/env bash
# Builds and runs the tests.
#   scripts/test.sh                 every test, in the quickest build; it reuses what scripts/demo.sh has compiled
#   scripts/test.sh --preset NAME   every test in another build: optimised, asan (address + undefined), tsan, release, debug
#   scripts/test.sh --all           the builds test, optimised, asan and tsan
#   scripts/test.sh --repeat N      simulated and real-time tests N times, shuffled, each time with other seeds (optimised, or --preset)
#   scripts/test.sh --kill N        kills a real peer N times at random moments while it stores blocks (20 in every run)
#   scripts/test.sh --seed N        the first seed of the simulated tests (a failure prints its seed)
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
presets=()
repeat=0
kills=0
while [ $# -gt 0 ]; do
  case $1 in
    --all) presets=(test optimised asan tsan) ;;
    --repeat) repeat=${2:?--repeat needs a number}; shift ;;
    --kill) kills=${2:?--kill needs a number}; shift ;;
    --seed) export GRAPEVINE_SEED=${2:?--seed needs a number}; shift ;;
    --preset) presets+=("${2:?--preset needs a name}"); shift ;;
    *) echo "unknown option $1; see the head of scripts/test.sh" >&2; exit 2 ;;
  esac
  shift
done
[[ $repeat$kills${GRAPEVINE_SEED:-} =~ ^[0-9]+$ ]] || { echo "--repeat, --kill and --seed need a number" >&2; exit 2; }
if [ ${#presets[@]} -eq 0 ]; then
  if [ "$repeat" -gt 0 ] || [ "$kills" -gt 0 ]; then presets=(optimised); else presets=(test); fi
fi
say_duration "${presets[@]}"
# shellcheck disable=SC2119
install_packages
export ASAN_OPTIONS=detect_leaks=1:abort_on_error=1 UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1
export TSAN_OPTIONS="halt_on_error=1 die_after_fork=0 suppressions='$root/tests/tsan.supp'"

# run_tests PRESET [CTEST_OPTION...]: runs the tests once. Half of them wait for sockets and processes, so more run than there are cores.
run_tests() {
  ctest --test-dir "build/$1" --output-on-failure --no-tests=error -j $(($(nproc) + 1)) --timeout 900 "${@:2}"
}

# repeat_tests PRESET: runs the tests $repeat times, and stops after a round with a failure. Those with the label
# `static` examine or compile the sources, and are left out.
repeat_tests() {
  local round seeds=20 first=${GRAPEVINE_SEED:-1}
  for ((round = 1; round <= repeat; ++round)); do
    say "round $round of $repeat, with GRAPEVINE_SEED=$first GTEST_RANDOM_SEED=$((first % 99999 + 1))"
    GRAPEVINE_SEED=$first GTEST_SHUFFLE=1 GTEST_RANDOM_SEED=$((first % 99999 + 1)) GRAPEVINE_MAX_SEEDS=$seeds GRAPEVINE_QUICK=1 \
      run_tests "$1" --label-exclude static
    first=$((first + seeds))
  done
}

for preset in "${presets[@]}"; do
  [ "$preset" != optimised ] || build test -- all_tests  # It links the same objects to the optimised libraries.
  build "$preset"
  say "testing $preset"
  export GRAPEVINE_SKIPS=$root/build/$preset/skipped.txt
  : >"$GRAPEVINE_SKIPS"
  if [ "$kills" -gt 0 ]; then
    "build/$preset/tests/processes/kill_test" "build/$preset/src/grapevine" "$kills" "${GRAPEVINE_SEED:-1}"
  elif [ "$repeat" -gt 0 ]; then
    repeat_tests "$preset"
  elif [[ $preset == @(asan|tsan|debug) ]]; then
    GRAPEVINE_MAX_SEEDS=20 GRAPEVINE_QUICK=1 run_tests "$preset"
  else
    run_tests "$preset"
  fi
  if [ -s "$GRAPEVINE_SKIPS" ]; then
    say "these tests were skipped:"
    sort -u "$GRAPEVINE_SKIPS" >&2
  fi
done
