#!/usr/bin/env bash
# Measures branch coverage with llvm-cov, and lists the branches that no test takes.
#   scripts/coverage.sh             gossip, access checks, admission and draining
#   scripts/coverage.sh PATH...     these files or folders of src
# GRAPEVINE_TEST_FOLDERS='comm;node' names the folders whose tests run, and GRAPEVINE_MAX_SEEDS their seeds (5).
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
paths=()
for path; do
  found=$(cd "$caller" && realpath -qe --relative-to="$root" -- "$path") || found=""
  [[ $found == src/* ]] || fail "'$path' is no file or folder below src; see the head of scripts/coverage.sh"
  paths+=("$found")
done
folders=${GRAPEVINE_TEST_FOLDERS:-}
if [ $# -eq 0 ]; then
  paths=(src/gossip src/chain/privatestore src/common/base/fair_queue.cc src/execution/endorsement/{access,admission,chaincode_call}.cc
    src/peer/node/{applications/call_gate,serving/drain}.cc src/orderer/ordering/access.cc src/peer/services/{permission,discovery/discovery_access}.cc)
fi
libraries=$(find "${paths[@]}" -name '*.cc' -o -name '*.h' | cut -d/ -f3 | sort -u | paste -sd';')
[ -n "$libraries" ] || fail "there is no C++ source in ${paths[*]}"
for folder in ${folders//;/ }; do
  [ -n "$(find tests -maxdepth 2 -type d -name "$folder")" ] || fail "GRAPEVINE_TEST_FOLDERS: tests has no folder '$folder'"
done

install_packages
unset CXX # llvm-cov reads only the profiles of its own version of clang.
build coverage "-DGRAPEVINE_COVERAGE=$libraries" "-DGRAPEVINE_TEST_FOLDERS=${folders:-$libraries}" -- all_tests >&2
out=$root/$builds/coverage
rm -rf "$out/profiles"

say "testing ${folders:-$libraries}"
export GRAPEVINE_MAX_SEEDS=${GRAPEVINE_MAX_SEEDS:-5} GRAPEVINE_QUICK=1 LLVM_PROFILE_FILE=$out/profiles/%p.profraw
shards=$(nproc)
seq 0 $((shards - 1)) | xargs -P "$shards" -I{} env GTEST_TOTAL_SHARDS="$shards" GTEST_SHARD_INDEX={} \
  "$out/tests/all_tests" --gtest_brief=1 >&2 || fail "the tests must pass before their coverage is measured"
compgen -G "$out/profiles/*" >/dev/null || fail "these tests do not use ${paths[*]}; name others in GRAPEVINE_TEST_FOLDERS"

llvm-profdata-22 merge --sparse --output "$out/tests.profdata" "$out"/profiles/*
llvm-cov-22 export --skip-functions --skip-expansions --instr-profile "$out/tests.profdata" "$out/tests/all_tests" |
  python3 scripts/coverage_report.py "${paths[@]}"
