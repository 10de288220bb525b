#!/usr/bin/env bash
# scripts_test.sh SOURCES: tests how the scripts choose a toolchain and the number of jobs, wait for apt's locks, and treat
# skipped tests. The system's tools and the kernel's files are mocks.
# shellcheck disable=SC2016
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }
cd "$work"
mkdir bin scripts
cp "$1"/scripts/*.{sh,txt} scripts
for tool in bash cat chmod cksum cp dirname env grep mkdir mktemp perl realpath rm sed; do ln -s "$(command -v $tool)" bin; done
mock() { printf '#!/bin/sh\n%s\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }

# expect OUTPUT CALLS [VARIABLE=VALUE...]: runs the demo up to CMake, and compares its output and its installations.
expect() {
  local output
  : >calls
  output=$(env -i PATH="$work/bin" "${@:3}" scripts/demo.sh 2>&1) && fail "the demo has passed without CMake"
  [[ $output =~ $1 && $(<calls) =~ ^$2$ ]] || fail "line ${BASH_LINENO[0]}: $output; calls: $(<calls)"
}
line='[^[:cntrl:]]*'
mock sudo 'echo "sudo $*" >>calls'
mock id 'echo 1000'
mock_cmake() { mock cmake "[ \"\$1\" != --version ] || { echo cmake version 4.4.0; exit; }; $1"; }
mock_cmake 'echo "cmake $*"; exit 1'
mock g++ 'echo 16.1.0'
for tool in ninja c++ other++; do mock "$tool" true; done
mock node 'echo v26.0.0'
mock nproc 'echo 16'
put() { mkdir -p "${1%/*}" && printf '%s\n' "${@:2}" >"$1"; }
machine() { put proc/meminfo "MemTotal:  $(($1 << 20)) kB" "MemAvailable:  $(($2 << 20)) kB" "SwapTotal:  $(($3 << 20)) kB"; }
machine 64 60 0
echo "system_root='$work'" >>scripts/memory.sh

mock uname 'echo Darwin'
expect "^error: Grapevine needs Linux; $line docker run $line -p 127.0.0.1:7050-$line$" ''
mock uname 'if [ "$1" = -s ]; then echo Linux; else echo x86_64; fi'
mock getconf 'echo glibc 2.31'
expect "^error: Grapevine needs glibc 2.34 $line$" ''
mock getconf 'echo glibc 2.40'
expect "^error: no usable package manager$line$" ''
mock npm true
expect 'build/demo .*COMPILER=other' '' GRAPEVINE_TOOLCHAIN=system CXX=other++
mock apt-get true
expect '-B build/demo' "sudo $line apt-get update.*install.* clang-22"
expect '-B build/demo' '' GRAPEVINE_INSTALL=no
mv bin/sudo .
expect '^error: no usable package manager.*apt-get install ninja-build .* clang-22"' ''
mv sudo bin
mock g++ 'echo 15.2.0'
expect '^error: no usable package manager.*, or install GCC 16, or use' ''
mock g++ 'echo 16.1.0'
mock node 'echo v24.20.2'
expect '^error: no usable package manager.*, or install Node.js 26, or use' ''
expect '^error: the example needs npm and Node.js 26' '' GRAPEVINE_INSTALL=no
mock node 'echo v26.0.0'

: >calls
env -i PATH="$work/bin" bash -c '. scripts/common.sh; switch_off_services sudo git haproxy' scripts/test.sh
[[ $(<calls) == *haproxy* && $(<calls) == *disable* && $(<calls) != *git* ]] || fail "services: $(<calls)"

# This apt-get takes a lock file of the test in the way that apt does, and reports a failure in apt's words.
take_lock='use Fcntl; open(F, ">>", shift) && fcntl(F, F_SETLK, my $whole = pack("s x62", F_WRLCK)) or exit 1;'
mock apt-get "echo \$1 >>calls; perl -e '$take_lock' \$1.lock && exit; echo \"E: Could not get lock \$1.lock\$HOLDER\" >&2; exit 100"
mock sudo 'exec "$@"'
# waits_for_lock SCRIPT APT_COMMAND END_OF_MESSAGE CALLS: holds that command's lock until the script says that it waits.
waits_for_lock() {
  local holder text output=""
  : >calls
  coproc { exec perl -e "$take_lock"' syswrite(STDOUT, "locked\n"); <STDIN>' "$2.lock"; }
  holder=$!
  read -r _ <&"${COPROC[0]}"
  while read -r text; do
    output+=$text$'\n'
    [[ $text != "== waiting "*" $2.lock"* ]] || kill "$holder"
  done < <(timeout 60 env -i PATH="$work/bin" HOLDER="$3" "scripts/$1" 2>&1)
  [[ $output == *"== waiting "*"-B build/"* && $(xargs <calls) == "$4" ]] || fail "line ${BASH_LINENO[0]}: $output; calls: $(<calls)"
  wait "$holder" || true
}
waits_for_lock demo.sh update '. It is held by process 7 (apt-get)' 'update update install'
waits_for_lock test.sh install ' - open (11: Resource temporarily unavailable)' 'update install install'
# The scripts end at any other error of apt, and at a lock for which they cannot wait.
mock apt-get 'echo $1 >>calls; echo "E: Failed to fetch" >&2; exit 100'
expect 'E: Failed to fetch.error: apt cannot update' update
mock apt-get 'echo $1 >>calls; echo "E: Could not get lock absent/lock. It is held by process 7" >&2; exit 100'
expect 'E: Could not get lock.*error: apt cannot update' update

mock mamba 'echo mamba >>calls; exit 1'
expect 'installing the compiler' mamba
mock mamba 'echo mamba >>calls; mkdir -p "$5/bin"; cp bin/c++ "$5/bin/clang++"'
expect '-B build/conda/demo' mamba
expect '-B build/conda/demo' '' GRAPEVINE_INSTALL=no
mock id 'echo 0'
mock getconf 'echo glibc 2.35'
expect '-B build/conda/demo' ''
echo another=1 >>scripts/conda-packages.txt
expect '-B build/conda/demo' mamba

# Packages and images are compiled by the g++ on the PATH, whatever CXX says. conda-forge's takes the place of an older one.
expect_of_package() { # expect_of_package OUTPUT CALLS [VARIABLE=VALUE...]
  local output
  : >calls
  output=$(env -i PATH="$work/bin" "${@:3}" bash -c '. scripts/common.sh; use_gcc; build package' 2>&1) || true
  [[ $output =~ $1 && $(<calls) == "$2" ]] || fail "line ${BASH_LINENO[0]}: $output; calls: $(<calls)"
}
expect_of_package "COMPILER=$work/bin/g" '' CXX=other++
mv bin/g++ gcc-16
mock g++ 'echo 12.2.0'
expect_of_package '^error: GCC 16 is missing; run once' '' GRAPEVINE_INSTALL=no
mv bin/mamba .
expect_of_package '^error: GCC 16 is missing; put micromamba' ''
mock mamba 'echo mamba >>calls; exit 1'
expect_of_package "error: $line cannot install GCC 16" mamba
mock mamba 'echo mamba >>calls; mkdir -p "$5/bin"; cp gcc-16 "$5/bin/x86_64-conda-linux-gnu-g++"'
expect_of_package "COMPILER=$work/build/gcc/bin/g" mamba
expect_of_package "COMPILER=$work/build/gcc/bin/g" '' GRAPEVINE_INSTALL=no
mv mamba bin
mv gcc-16 bin/g++

# conda's toolchain stays out of a path with a space.
for folder in 'my projects' 'old [2]'; do mkdir "$folder" && cp -r bin scripts "$folder"; done
(cd 'my projects' && expect "COMPILER=$work/.cache/grapevine/toolchain-[0-9]+/bin/clang" mamba HOME="$work")
(cd 'my projects' && expect 'set XDG_CACHE_HOME' '' HOME="$work/my home")
(cd 'old [2]' && expect '^error: CMake cannot build in a path' '')

# An active conda environment gives neither programs nor flags. The user's other settings apply.
system=GRAPEVINE_TOOLCHAIN=system
mkdir -p active/{bin,conda-meta}
for tool in cmake conda++; do cp bin/c++ "active/bin/$tool"; done
mock_cmake 'echo "cmake $* flags=$CXXFLAGS,$LDFLAGS."; exit 1'
expect 'COMPILER=c\+\+ .*flags=,-s\.' '' $system PATH="$work/active/bin:$work/bin" CXX=conda++ CXXFLAGS="-I$work/active/include" LDFLAGS=-s

# The real CMake finds a library beside a folder of the PATH only if CMAKE_PREFIX_PATH names it.
put 'other tools/lib/cmake/stray/stray-config.cmake' ''
put probe/CMakeLists.txt 'cmake_minimum_required(VERSION 4.4)' 'project(Probe NONE)' 'find_package(stray QUIET)' 'message("found=${stray_FOUND}")'
mock_cmake "shift 4; '$(command -v cmake)' -S probe -B probe/build -DCMAKE_MAKE_PROGRAM=true \"\$@\"; exit 1"
expect found=0 '' $system PATH="$work/other tools/bin:$work/bin"
expect found=1 '' $system PATH="$work/other tools/bin:$work/bin" CMAKE_PREFIX_PATH="$work/other tools"
expect found=1 '' $system PATH="$work/active/bin:$work/bin" CMAKE_PREFIX_PATH="$work/active:$work/other tools"

mock_cmake '[ "$1" != --build ] || { echo "cmake $*"; exit 1; }'
expect 'parallel 16 ' ''
machine 64 8 0
expect 'parallel 3 ' ''
machine 64 1 0
expect 'parallel 1 ' ''
machine 2 2 4
expect 'parallel 1 ' ''
machine 64 60 0
# With cgroups v2, the limit of a parent counts, and cached files do not.
put proc/self/cgroup 0::/pod/container
put sys/fs/cgroup/pod/container/memory.max max
put sys/fs/cgroup/pod/memory.max $((8 << 30))
put sys/fs/cgroup/pod/memory.stat "anon $((2 << 30))" "file $((5 << 30))" 'anon_thp 0'
expect 'parallel 2 ' ''
# The host's swap counts only as far as the container may use it.
machine 64 60 8
put sys/fs/cgroup/pod/memory.max $((2 << 30))
put sys/fs/cgroup/pod/memory.swap.max $((1 << 30))
expect 'parallel 1 ' ''
put sys/fs/cgroup/pod/container/memory.swap.max 0
expect '^error: the compiler needs' ''
# With cgroups v1, a container has its own cgroup at the top, and no limit is a large number.
put proc/self/cgroup 5:cpu:/pod 4:memory:/docker/container 0::/
put sys/fs/cgroup/memory/memory.limit_in_bytes $((4 << 30))
expect 'parallel 1 ' ''
put sys/fs/cgroup/memory/memory.limit_in_bytes $((2 << 30))
expect 'parallel 1 ' ''
put sys/fs/cgroup/memory/memory.memsw.limit_in_bytes $((2 << 30))
expect "^error: the compiler needs $line has 2048; give it 4 GB$line$" ''
expect 'parallel 5 ' '' CMAKE_BUILD_PARALLEL_LEVEL=5
for file in sys/fs/cgroup/memory/*limit_in_bytes; do put "$file" 9223372036854771712; done
expect 'parallel 16 ' ''
# CI keeps both cores for the sanitizers while the linter runs beside them.
machine 23 15 0
mock nproc 'echo 2'
[ "$(env -i PATH="$work/bin" bash -c '. scripts/common.sh; build_jobs asan')" = 2 ] || fail "CI leaves a core idle"

# Only on request does the demo's network listen beyond loopback.
mock cmake true
put build/demo/src/grapevine '#!/bin/sh' 'echo "$*"; [ "$1" = demo ]'
chmod +x build/demo/src/grapevine
expect 'assets --port 0 --run' '' $system
expect 'assets --listen 0.0.0.0 --port 7050 --run' '' $system GRAPEVINE_DEMO_LISTEN=0.0.0.0

skips() { # skips CASE REASON: checks a skipped case, and a test of ctest that is skipped for this reason.
  echo "$1" >cases
  printf 'add_test(one sh -c "echo %s; exit 77")\nset_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77)\n' "$2" >CTestTestfile.cmake
  ctest --output-junit results.xml >/dev/null
  GRAPEVINE_CHECK_SKIPS=1 "$sources/scripts/skips.sh" cases results.xml
}
sources=$1
skips 'A.B: only root can do this' 'only x86-64 has AVX-512'
! skips 'A.B: no library' 'only x86-64 has AVX-512' || fail "an unexpected skip of a case has passed"
! skips 'A.B: only root can do this' 'no browser' || fail "an unexpected skip of a script has passed"
! skips 'A.B: only root can do this' '' || fail "a skip without a reason has passed"
