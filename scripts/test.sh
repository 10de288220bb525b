#!/usr/bin/env bash
# Builds and runs the tests.
#   scripts/test.sh                 the basic tests: gossip and the peer (tests/README.md); it reuses what scripts/demo.sh has compiled
#   scripts/test.sh --extended      all tests; some need a browser, PostgreSQL, SoftHSM or Go
#   scripts/test.sh --only-extended all but the basic tests
#   scripts/test.sh --preset NAME   both kinds in another build: release (optimised), asan (address + undefined) or tsan
#   scripts/test.sh --all           the builds test, release, asan and tsan
#   scripts/test.sh --ci BUILD      what CI runs in the build extended, asan or tsan (tests/README.md)
#   scripts/test.sh --build-only    runs no test
#   scripts/test.sh --repeat N      simulated and real-time tests N times, shuffled, each time with other seeds (release, or --preset)
#   scripts/test.sh --kill N        kills a real peer N times at random moments while it stores blocks (20 in every run)
#   scripts/test.sh --seed N        the first seed of the simulated tests (a failure prints its seed)
# With GRAPEVINE_CHECK_SKIPS=1, a skipped test is a failure unless tests/allowed_skips.txt has its reason.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
presets=()
repeat=0
kills=0
extended=OFF
ci_build=""
selection=()
build_only=false
while [ $# -gt 0 ]; do
  case $1 in
    --all) presets=(test release asan tsan) ;;
    --extended) extended=ON ;;
    --only-extended) extended=ON selection=(--label-exclude basic) ;;
    --ci) ci_build=${2:?--ci needs the name of a build}; shift ;;
    --build-only) build_only=true ;;
    --repeat) repeat=${2:?--repeat needs a number}; shift ;;
    --kill) kills=${2:?--kill needs a number}; shift ;;
    --seed) export GRAPEVINE_SEED=${2:?--seed needs a number}; shift ;;
    --preset) presets+=("${2:?--preset needs a name}"); shift ;;
    *) echo "unknown option $1; see the head of scripts/test.sh" >&2; exit 2 ;;
  esac
  shift
done
[[ $repeat$kills${GRAPEVINE_SEED:-} =~ ^[0-9]+$ ]] || { echo "--repeat, --kill and --seed need a number" >&2; exit 2; }
case $ci_build in
  "") ;;
  extended) presets=(test) selection=(--label-regex extended) ;;
  asan | tsan) presets=("$ci_build") ;;
  *) echo "--ci needs extended, asan or tsan" >&2; exit 2 ;;
esac
[ ${#presets[@]} -gt 0 ] || [ $((kills + repeat)) -eq 0 ] || presets=(release)
if [ ${#presets[@]} -gt 0 ]; then extended=ON; else presets=(test); fi
if [ $extended = ON ]; then
  use_toolchain
else
  require_memory test
  use_toolchain build libraries demo example tests
fi
export ASAN_OPTIONS=detect_leaks=1:abort_on_error=1 UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1
export TSAN_OPTIONS="halt_on_error=1 die_after_fork=0"
if [ -n "$ci_build" ]; then ASAN_OPTIONS+=:malloc_context_size=2; fi # With fewer frames, leaks are not reported.

# run_tests PRESET [CTEST_OPTION...]: runs the tests once. Half of them wait for sockets and processes, so more run than there are cores.
run_tests() {
  local megabytes_of_test=1000
  local -x GRAPEVINE_TIMES=$root/$builds/$1/times.txt
  : >"$GRAPEVINE_TIMES"
  ctest --test-dir "$builds/$1" --output-on-failure --no-tests=error -j "$(jobs_that_fit $megabytes_of_test $(($(nproc) + 1)))" --timeout 900 \
    --output-junit "$root/$builds/$1/results.xml" "${selection[@]}" "${@:2}"
  say "CPU seconds of each test"
  awk '{ print $1 "=" $2 + $3; all += $2 + $3 } END { print "all=" all }' "$GRAPEVINE_TIMES" | sort -t= -k2nr | xargs -n 6 >&2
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
  build "$preset" -DGRAPEVINE_EXTENDED_TESTS=$extended "-DGRAPEVINE_CI_BUILD=$ci_build"
  if $build_only; then continue; fi
  say "testing $preset"
  export GRAPEVINE_SKIPS=$root/$builds/$preset/skipped.txt
  : >"$GRAPEVINE_SKIPS"
  if [ "$kills" -gt 0 ]; then
    "$builds/$preset/tests/processes/kill_test" "$builds/$preset/src/grapevine" "$kills" "${GRAPEVINE_SEED:-1}"
    continue
  elif [ "$repeat" -gt 0 ]; then
    repeat_tests "$preset"
  elif [[ $preset == @(asan|tsan) ]]; then
    GRAPEVINE_MAX_SEEDS=5 GRAPEVINE_QUICK=1 run_tests "$preset"
  else
    run_tests "$preset"
  fi
  scripts/skips.sh "$GRAPEVINE_SKIPS" "$builds/$preset/results.xml"
done
[ $extended = ON ] || $build_only || say "passed; scripts/test.sh --extended adds the other tests, which take several times as long"
