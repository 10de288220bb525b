#!/usr/bin/env bash
# Compiles what an edit has changed, and runs the tests of one folder, with three seeds unless GRAPEVINE_MAX_SEEDS is set.
#   scripts/edit.sh FOLDER [GOOGLETEST_OPTION...]     for example: scripts/edit.sh comm --gtest_filter='Demultiplexer*'
# Without options, the cases run side by side, and the long ones are shortened.
# The folder's library and tests are compiled file by file, and every other library as one unit.
# The program, build/edit/tests/FOLDER_test, has full debug information.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
name=$(basename -- "${1:-}")
folders=$(sed -nE 's/^ *grapevine_test\(([a-z]+) .*/\1/p' tests/CMakeLists.txt | sort)
grep -qxF -- "$name" <<<"$folders" || fail "name one of these test folders: ${folders//$'\n'/ }"
use_toolchain build libraries demo tests
# Configuring takes seconds. Ninja repeats it by itself when files are added or removed.
if [ -f "$builds/edit/build.ninja" ] && grep -qx "GRAPEVINE_EDITED:STRING=$name" "$builds/edit/CMakeCache.txt"; then
  cmake --build "$builds/edit" --parallel "$(build_jobs edit)" --target "${name}_test"
else
  build edit "-DGRAPEVINE_EDITED=$name" -- "${name}_test"
fi
export GRAPEVINE_MAX_SEEDS=${GRAPEVINE_MAX_SEEDS:-3}
tests=("$builds/edit/tests/${name}_test" --gtest_brief=1)
[ $# -eq 1 ] || exec "${tests[@]}" "${@:2}"
# Many tests wait for sockets and processes, so more run than there are cores.
shards=$(($(nproc) + 1))
seq 0 $((shards - 1)) | xargs -P "$shards" -I{} env GRAPEVINE_QUICK=1 GTEST_TOTAL_SHARDS="$shards" GTEST_SHARD_INDEX={} "${tests[@]}" ||
  fail "some tests of $name have failed"
