# shellcheck shell=bash
# Sourced by the other scripts: finds the project, configures and builds a preset.
set -euo pipefail
# shellcheck disable=SC2034
caller=$PWD
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"

say() { printf '== %s\n' "$*" >&2; }
fail() { echo "error: $*" >&2; exit 1; }

make_folder() {
  mkdir -p "$1" && [ -w "$1" ] && return
  fail "cannot write to $root/$1; copy the sources to a folder of your own, or remove a folder 'build' that root or a container has left"
}

# shellcheck source=scripts/toolchain.sh
. scripts/toolchain.sh
# shellcheck source=scripts/memory.sh
. scripts/memory.sh

case $root in *[\;\"\\[]*) fail "CMake cannot build in a path with any of ; \" \\ [, so move the sources out of $root" ;; esac

# build PRESET [CMAKE_OPTION...] [-- TARGET...]
build() {
  local preset=$1 options=() targets=() search output
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      --) shift; targets=("$@"); break ;;
      *) options+=("$1"); shift ;;
    esac
  done
  local folder=$builds/$preset compiler=${CXX:-}
  case $preset in
    lint | fuzz* | package-arm64) compiler="" ;; # These need their own compiler.
    package) compiler=$(type -P g++) ;;
    release) compiler=${compiler:-$(type -P g++ || true)} ;;
  esac
  [ -z "$compiler" ] || options+=("-DCMAKE_CXX_COMPILER=$compiler")
  # When CMake itself notices another compiler, it forgets the preset's settings. It refuses a folder that has moved.
  local configured="$compiler in $root"
  [ "$(cat "$folder/compiler.txt" 2>/dev/null)" = "$configured" ] || options+=(--fresh)
  if [ -d "$folder" ]; then say "building $folder"; else say "building $folder; the first time takes minutes, in a few large steps"; fi
  make_folder "$folder"
  mapfile -t search < <(search_options)
  if ! output=$(cmake --preset "$preset" -B "$folder" "${search[@]}" "${toolchain_options[@]}" "${options[@]}" 2>&1); then
    echo "$output" >&2
    fail "CMake cannot configure $folder; if a tool or a library is missing, install it (scripts/packages.txt), or use a container: $container"
  fi
  echo "$configured" >"$folder/compiler.txt"
  # .ci/run names a file that gets the elapsed, user and system seconds of each build.
  local TIMEFORMAT='%0R %0U %0S'
  { time cmake --build "$folder" --parallel "$(build_jobs "$preset")" ${targets:+--target "${targets[@]}"} 2>&9 9>&-; } \
    9>&2 2>>"${GRAPEVINE_BUILD_TIMES:-/dev/null}"
}
