#!/usr/bin/env bash
# scripts_test.sh SOURCES: tests how the scripts choose a toolchain and treat skipped tests. The system's tools are mocks.
# shellcheck disable=SC2016
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }
cd "$work"
mkdir bin scripts
cp "$1"/scripts/*.{sh,txt} scripts
for tool in bash cat cp dirname grep mkdir rm sed; do ln -s "$(command -v $tool)" bin; done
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
mock cmake 'echo "cmake $*"; exit 1'
for tool in ninja c++ other++; do mock "$tool" true; done

mock uname 'echo Darwin'
expect "^error: Grapevine needs Linux; $line docker run $line$" ''
mock uname 'if [ "$1" = -s ]; then echo Linux; else echo x86_64; fi'
mock getconf 'echo glibc 2.31'
expect "^error: Grapevine needs glibc 2.34 $line$" ''
mock getconf 'echo glibc 2.40'
expect "^error: no usable package manager$line$" ''
expect 'build/demo .*COMPILER=other' '' GRAPEVINE_TOOLCHAIN=system CXX=other++
mock apt-get true
expect '-B build/demo' 'sudo apt-get update.*install.* clang-19 npm'
expect '-B build/demo' '' GRAPEVINE_INSTALL=no

: >calls
env -i PATH="$work/bin" bash -c '. scripts/common.sh; switch_off_services sudo git haproxy' scripts/test.sh
[[ $(<calls) == *haproxy* && $(<calls) == *disable* && $(<calls) != *git* ]] || fail "services: $(<calls)"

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
