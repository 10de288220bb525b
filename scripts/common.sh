# shellcheck shell=bash
# Sourced by the other scripts: finds the project, configures and builds a preset.
set -euo pipefail
# shellcheck disable=SC2034
caller=$PWD
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"

say() { printf '== %s\n' "$*" >&2; }
fail() { echo "error: $*" >&2; exit 1; }

# shellcheck source=scripts/toolchain.sh
. scripts/toolchain.sh

# build PRESET [CMAKE_OPTION...] [-- TARGET...]
build() {
  local preset=$1 options=() targets=() output
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      --) shift; targets=("$@"); break ;;
      *) options+=("$1"); shift ;;
    esac
  done
  local folder=$builds/$preset compiler=${CXX:-}
  case $preset in lint | fuzz* | package-arm64) compiler="" ;; esac # These need their own compiler.
  [ -z "$compiler" ] || options+=("-DCMAKE_CXX_COMPILER=$compiler")
  # When CMake itself notices another compiler, it forgets the preset's settings.
  [ "$(cat "$folder/compiler.txt" 2>/dev/null)" = "$compiler" ] || options+=(--fresh)
  if [ -d "$folder" ]; then say "building $folder"; else say "building $folder; the first time takes minutes, in a few large steps"; fi
  output=$(cmake --preset "$preset" -B "$folder" "${toolchain_options[@]}" "${options[@]}" 2>&1) || { echo "$output" >&2; return 1; }
  echo "$compiler" >"$folder/compiler.txt"
  # More compilers than cores, which is Ninja's default, cost more CPU time.
  cmake --build "$folder" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" ${targets:+--target "${targets[@]}"}
}
