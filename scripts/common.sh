# Sourced by the other scripts: finds the project, installs what is missing, configures and builds a preset.
set -euo pipefail
caller=$PWD
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"

say() { printf '== %s\n' "$*" >&2; }

# say_duration PRESET...: says about how long these builds and their tests take from an empty ccache. The minutes are CPU
# time on a 2.45 GHz EPYC, after the demo (docs/benchmarks.md).
say_duration() {
  local -A cpu_minutes=([demo]=7 [test]=24 [optimised]=28 [asan]=41 [tsan]=23)
  local preset total=0 cores
  for preset; do total=$((total + ${cpu_minutes[$preset]:-45})); done
  cores=$(nproc)
  [ "$cores" -le 4 ] || cores=4  # Few units are compiled, so further cores add little.
  total=$(((total + cores - 1) / cores))
  say "the first run takes about $total to $((2 * total)) minutes here; later ones compile only what has changed"
}

# install_packages [SECTION...]: installs the packages of packages.txt that are not there yet, of these sections or of all.
# "All" leaves out the sections that are marked "(on request)".
install_packages() {
  local sections=" $* " section="" heading="" wanted=() missing=() package
  while read -r package; do
    case $package in
      "#"*) heading=$package section=${package#\# } section=${section%%[:, ]*} ;;
      "") ;;
      *) if [[ $# -eq 0 && $heading != *"(on request)"* || $sections == *" $section "* ]]; then wanted+=("$package"); fi ;;
    esac
  done <scripts/packages.txt
  for package in "${wanted[@]}"; do
    # Many developers have Node.js from elsewhere than Debian.
    if [ "$package" = npm ] && command -v npm >/dev/null; then continue; fi
    [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -eq 0 ] && return
  say "installing ${missing[*]}"
  local sudo=()
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo >/dev/null || { echo "error: missing packages, and neither root nor sudo to install them: ${missing[*]}" >&2; exit 1; }
    sudo=(sudo)
  fi
  "${sudo[@]}" apt-get update -q >&2
  "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}" >&2
}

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
  say "building $preset"
  output=$(cmake --preset "$preset" "${options[@]}" 2>&1) || { echo "$output" >&2; return 1; }
  # More compilers than cores, which is Ninja's default, cost more CPU time.
  cmake --build "build/$preset" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" ${targets:+--target "${targets[@]}"}
}
