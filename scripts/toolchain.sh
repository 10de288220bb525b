# shellcheck shell=bash
# Sourced by common.sh: provides the compiler and the libraries, from apt or from conda-forge (docs/start/installation.md#building).
#   GRAPEVINE_TOOLCHAIN=system|conda   chooses their source
#   GRAPEVINE_INSTALL=no               installs nothing
#   CXX                                names another compiler

# The folder of each preset is below $builds.
builds=build
toolchain_options=()
conda_prefix=$PWD/build/conda/toolchain
# conda writes its folder without quotes into pkg-config's files, where a space ends a path.
[[ $PWD != *" "* ]] || conda_prefix=${XDG_CACHE_HOME:-${HOME:-}/.cache}/grapevine/toolchain-$(cksum <<<"$PWD" | sed 's/ .*//')
# shellcheck disable=SC2016
container='docker run --rm -it -v "$PWD":/grapevine -w /grapevine'
[ "${0##*/}" != demo.sh ] || container+=' -p 127.0.0.1:7050-7057:7050-7057 -e GRAPEVINE_DEMO_LISTEN=0.0.0.0'
container+=" condaforge/miniforge3 scripts/${0##*/}"

# has_glibc MINOR: tells whether the system has glibc 2.MINOR or later.
has_glibc() { [[ $(getconf GNU_LIBC_VERSION 2>/dev/null) =~ ^glibc\ 2\.([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge "$1" ]; }

# This file must remain readable for Bash 3.2, so that macOS gets this message.
[ "$(uname -s)" = Linux ] || fail "Grapevine needs Linux; use a container: $container"
has_glibc 34 || fail "Grapevine needs glibc 2.34 or later; use a container: $container"
case ${GRAPEVINE_TOOLCHAIN:-system} in system | conda) ;; *) fail "GRAPEVINE_TOOLCHAIN must be system or conda" ;; esac
case ${GRAPEVINE_INSTALL:-yes} in yes | no) ;; *) fail "GRAPEVINE_INSTALL must be yes or no" ;; esac

# leave_conda_environments: moves the user's conda environments to the end of the PATH, where they only add programs that the
# toolchain lacks, and drops the variables that lead into them. Their headers do not match the toolchain's libraries.
leave_conda_environments() {
  local entries folder prefix first="" last="" name value items item kept
  IFS=: read -ra entries <<<"$PATH"
  for folder in "${entries[@]}"; do
    prefix=${folder%/} prefix=${prefix%/bin}
    if [[ ! -d $prefix/conda-meta || $prefix == "$conda_prefix" ]]; then first+=:$folder; continue; fi
    last+=:$folder
    for name in CC CXX CFLAGS CPPFLAGS CXXFLAGS LDFLAGS CPATH CPLUS_INCLUDE_PATH LIBRARY_PATH LD_LIBRARY_PATH CMAKE_PREFIX_PATH PKG_CONFIG_PATH; do
      value=${!name:-}
      case $name in CC | CXX) value=$(type -P "$value") || continue ;; esac
      [[ $value/ == *"$prefix"[/:]* ]] || continue
      say "ignoring $name, which leads into the conda environment $prefix"
      unset "$name"
      [[ $name == *PATH ]] || continue
      kept=""
      IFS=: read -ra items <<<"$value"
      for item in "${items[@]}"; do [[ -z $item || $item/ == "$prefix"/* ]] || kept+=:$item; done
      [ -z "$kept" ] || { export "$name=${kept#:}" && say "keeping $name=${kept#:}"; }
    done
  done
  PATH=${first#:}$last
}
leave_conda_environments

# search_options: prints the options that keep CMake to the toolchain. By itself it looks for libraries beside every folder
# of the PATH, before the system's, and takes the first protoc and pkg-config, whichever libraries those belong to.
search_options() {
  local entries prefix ignored=""
  IFS=: read -ra entries <<<"$PATH"
  for prefix in "${entries[@]}"; do
    prefix=${prefix%/} prefix=${prefix%/bin} prefix=${prefix%/sbin}
    [[ ::/usr:/usr/local:${CMAKE_PREFIX_PATH:-}: == *":$prefix:"* ]] || ignored+=";$prefix"
  done
  printf '%s\n' "-DCMAKE_IGNORE_PREFIX_PATH=${ignored#;}" -DCMAKE_FIND_USE_PACKAGE_REGISTRY=OFF
  [ -z "${CMAKE_PREFIX_PATH:-}" ] || return 0 # CMake looks there first, for programs too.
  [ ! -x /usr/bin/pkg-config ] || echo -DPKG_CONFIG_EXECUTABLE=/usr/bin/pkg-config
  [[ ! -x /usr/bin/protoc || -f /usr/local/include/google/protobuf/message.h ]] || echo -DProtobuf_PROTOC_EXECUTABLE=/usr/bin/protoc
}

may_install() { [ "${GRAPEVINE_INSTALL:-yes}" = yes ]; }

find_conda() {
  local name
  for name in micromamba "${MAMBA_EXE:-mamba}" "${CONDA_EXE:-conda}"; do type -P "$name" && return; done
}

# Debian 12, Ubuntu 24.04 and their derivatives are the first whose packages are new enough. Their glibc identifies them.
has_recent_apt() { command -v apt-get >/dev/null && has_glibc 36; }

# has_version PROGRAM OPTION MAJOR [MINOR]: tells whether the first version that the program prints is at least that.
has_version() {
  [[ $("$1" "$2" 2>/dev/null) =~ ([0-9]+)\.([0-9]+) ]] && ((BASH_REMATCH[1] * 100 + BASH_REMATCH[2] >= $3 * 100 + ${4:-0}))
}

# missing_tools [SECTION...]: prints the tools that the PATH lacks and that apt does not have in these versions.
missing_tools() {
  has_version g++ -dumpfullversion 16 || echo "GCC 16"
  has_version cmake --version 4 4 || echo "CMake 4.4"
  [[ $# -gt 0 && " $* " != *" example "* ]] || has_version node --version 26 || echo "Node.js 26"
}

# Many systems have sudo without letting every user use it. Outside the administrators' groups it is the last resort.
can_become_root() {
  [ "$(id -u)" -ne 0 ] || return 0
  command -v sudo >/dev/null && { [[ " $(id -nG) " =~ \ (sudo|wheel|admin)\  ]] || ! find_conda >/dev/null; }
}

# missing_packages [SECTION...]: prints the packages of packages.txt that are not installed, of these sections or of all.
# "All" leaves out the sections that are marked "(on request)".
missing_packages() {
  local section="" heading="" package
  while read -r package; do
    case $package in
      "#"*) heading=$package section=${package#\# } section=${section%%[:, ]*}; continue ;;
      "") continue ;;
      nginx | haproxy) [ ! -x "/usr/sbin/$package" ] || continue ;; # A proxy from another package may be in use.
      clang-22) [[ -z ${CXX:-} || $# -eq 0 ]] || continue ;;
      chromium*) grep -qx ID=debian /etc/os-release || continue ;; # Ubuntu has Chromium only as a snap.
    esac
    [[ $# -eq 0 && $heading != *"(on request)"* || " $* " == *" $section "* ]] || continue
    [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || echo "$package"
  done <scripts/packages.txt
}

# switch_off_services SUDO PACKAGE...: stops and disables the servers among these packages, which apt has just started.
# The tests need only their programs, and nginx would serve port 80. SUDO is "sudo" or "env".
switch_off_services() {
  local package
  for package in "${@:2}"; do
    [[ $package == nginx || $package == haproxy || $package == prometheus ]] || continue
    if [ -d /run/systemd/system ]; then
      "$1" systemctl disable --now "$package"
    else
      "$1" /usr/sbin/invoke-rc.d "$package" stop && "$1" /usr/sbin/update-rc.d "$package" disable
    fi >&2 || fail "$package was installed for the tests, and its service could not be switched off; stop and disable it"
  done
}

apt_lock_minutes=30

# await_lock SUDO FILE: waits until no process holds this lock of apt. flock(1) does not see such locks, because apt takes
# them with fcntl. Every system with apt has Perl. A struct flock that is zero after its type covers the whole file.
await_lock() {
  # shellcheck disable=SC2016
  "$1" perl -MFcntl -e '$SIG{ALRM} = sub { exit 1 }; alarm shift;
    open(F, "+<", shift) && fcntl(F, F_SETLKW, my $whole = pack("s x62", F_WRLCK)) or exit 1' $((apt_lock_minutes * 60)) "$2"
}

# run_apt SUDO ARGUMENT...: runs apt-get, and waits whenever another program holds one of its locks. apt's own option
# DPkg::Lock::Timeout covers neither the lock of the package lists nor that of the downloads.
run_apt() {
  local log errors status locked='E: Could not get lock ([^[:space:]]*[^.[:space:]])(\. It is held by (process [^[:cntrl:]]*))?'
  while true; do
    # The errors go to a file, because a server that apt starts could keep a pipe open.
    log=$(mktemp) || return
    status=0
    "$1" env LANGUAGE=C DEBIAN_FRONTEND=noninteractive apt-get "${@:2}" >&2 2>"$log" || status=$?
    errors=$(<"$log")
    rm "$log"
    [[ $status -ne 0 && $errors =~ $locked ]] || break
    say "waiting up to $apt_lock_minutes minutes for ${BASH_REMATCH[3]:-another program} to release apt's lock ${BASH_REMATCH[1]}"
    await_lock "$1" "${BASH_REMATCH[1]}" || break
  done
  [ -z "$errors" ] || echo "$errors" >&2
  return "$status"
}

# install_packages [SECTION...]: installs the missing packages with apt.
install_packages() {
  local missing sudo=env
  may_install || return 0
  has_recent_apt || fail "this needs the packages of Debian 12 or later"
  mapfile -t missing < <(missing_packages "$@")
  [ ${#missing[@]} -gt 0 ] || return 0
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo >/dev/null || fail "packages are missing; run as root: apt-get install ${missing[*]}"
    sudo=sudo
  fi
  say "installing ${missing[*]}"
  run_apt "$sudo" update -q ||
    fail "apt cannot update its lists; run as root: apt-get install ${missing[*]}; the demo and the tests also work with GRAPEVINE_TOOLCHAIN=conda"
  run_apt "$sudo" install -y -q --no-install-recommends "${missing[@]}" ||
    fail "apt cannot install the packages; the demo and the tests also work with GRAPEVINE_TOOLCHAIN=conda"
  switch_off_services "$sudo" "${missing[@]}"
}

# install_conda_packages [SECTION...]: installs the whole toolchain. An error names what the system lacks for these sections.
install_conda_packages() {
  local conda platform packages tools remedy="put micromamba, mamba or conda on the PATH (Miniforge installs them without root)"
  may_install || fail "the toolchain in $conda_prefix is missing or outdated; run once without GRAPEVINE_INSTALL=no"
  if ! conda=$(find_conda); then
    mapfile -t packages < <(has_recent_apt && missing_packages "$@")
    tools=$(missing_tools "$@")
    if [ -n "$tools" ]; then
      remedy+=", or install ${tools//$'\n'/ and }"
    elif [ ${#packages[@]} -gt 0 ]; then
      remedy+=", or let root run \"apt-get install ${packages[*]}\""
    fi
    fail "no usable package manager: $remedy, or use a container: $container"
  fi
  [[ $conda_prefix != *" "* ]] || fail "conda's toolchain cannot work in $conda_prefix; set XDG_CACHE_HOME to a path without spaces"
  case $(uname -m) in
    x86_64) platform=linux-64 ;;
    aarch64) platform=linux-aarch64 ;;
    *) fail "conda-forge has no toolchain for $(uname -m); use a container: $container" ;;
  esac
  mapfile -t packages < <(sed "/^#/d; s/PLATFORM/$platform/" scripts/conda-packages.txt)
  say "installing the compiler and the libraries from conda-forge into $conda_prefix"
  make_folder build
  rm -rf build/conda "$conda_prefix"
  "$conda" create --yes --quiet --prefix "$conda_prefix" --override-channels --channel conda-forge "${packages[@]}" >&2 ||
    fail "$conda cannot install the toolchain; check the connection to conda-forge, or use a container: $container"
  # The copy marks the installation as complete, so an interrupted one starts again.
  cp scripts/conda-packages.txt "$conda_prefix"
}

use_conda() {
  [ "$(cat scripts/conda-packages.txt)" = "$(cat "$conda_prefix/conda-packages.txt" 2>/dev/null)" ] || install_conda_packages "$@"
  export PATH=$conda_prefix/bin:$PATH CMAKE_PREFIX_PATH=$conda_prefix CXX=${CXX:-$conda_prefix/bin/clang++}
  export LIBRARY_PATH=$conda_prefix/lib # LevelDB's package links snappy by its name alone.
  export PKG_CONFIG_PATH=$conda_prefix/lib/pkgconfig:$conda_prefix/share/pkgconfig
  # shellcheck disable=SC2034
  builds=build/conda toolchain_options=("-DCMAKE_BUILD_RPATH=$conda_prefix/lib" "-DCMAKE_INSTALL_RPATH=$conda_prefix/lib")
}

# choose_toolchain [SECTION...]: prints "system" or "conda".
choose_toolchain() {
  if has_recent_apt && [ -z "$(missing_tools "$@")" ] && { [ -z "$(missing_packages "$@")" ] || { may_install && can_become_root; }; }; then
    echo system
  elif may_install || [ -d "$conda_prefix" ]; then
    echo conda
  else
    echo system
  fi
}

# use_toolchain [SECTION...]: provides these sections of packages.txt, or the toolchain from conda-forge in their place.
use_toolchain() {
  [ -z "${CXX:-}" ] || command -v "$CXX" >/dev/null || fail "CXX names '$CXX', which is not a program"
  if [ "${GRAPEVINE_TOOLCHAIN:-$(choose_toolchain "$@")}" = conda ]; then
    use_conda "$@"
  elif has_recent_apt; then
    install_packages "$@"
  fi
  command -v "${CXX:-clang++-22}" >/dev/null || export CXX=c++
  local tool
  for tool in cmake ninja "${CXX:-clang++-22}"; do
    command -v "$tool" >/dev/null || fail "$tool is not installed; install it, or run: GRAPEVINE_INSTALL=yes GRAPEVINE_TOOLCHAIN=conda $0"
  done
}

# require_conda WHAT: prints the program that can install this from conda-forge, or fails.
require_conda() {
  may_install || fail "$1 is missing; run once without GRAPEVINE_INSTALL=no"
  find_conda || fail "$1 is missing; put micromamba, mamba or conda on the PATH (Miniforge installs them without root)"
}

# use_gcc: provides the compiler of packages and images, which link the system's libraries. It is the g++ on the PATH if that
# is GCC 16 or later, and otherwise conda-forge's, in build/gcc.
use_gcc() {
  local conda
  ! has_version g++ -dumpfullversion 16 || return 0
  if ! has_version build/gcc/bin/g++ -dumpfullversion 16; then
    conda=$(require_conda "GCC 16") || exit
    say "installing GCC 16 from conda-forge into build/gcc"
    make_folder build
    rm -rf build/gcc
    scripts/install_gcc.sh build/gcc "$conda" >&2 || fail "$conda cannot install GCC 16; check the connection to conda-forge"
  fi
  export PATH=$PWD/build/gcc/bin:$PATH
}

# Prints the option that gives clang the standard library of the g++ on the PATH, as cmake/GrapevineCompiler.cmake does.
gcc_library_option() { echo "--gcc-install-dir=$(dirname "$(g++ -print-libgcc-file-name)")"; }

# require_node: fails before the build if the example's chaincode could not run after it.
require_node() {
  command -v npm >/dev/null && has_version node --version 26 && return
  fail "the example needs npm and Node.js 26 or later; put them first on the PATH, or run: GRAPEVINE_INSTALL=yes GRAPEVINE_TOOLCHAIN=conda $0"
}
