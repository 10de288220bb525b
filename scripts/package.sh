#!/usr/bin/env bash
# Makes the packages in build/packages (docs/start/installation.md).
#   scripts/package.sh             the Debian packages, the archive for this processor, and the npm package
#   scripts/package.sh --arm64     these, and a cross-compiled archive for arm64
#   scripts/package.sh --deb-only  only the Debian packages, grapevine and libgrapevine-dev
# The Debian packages are for the release of Debian or Ubuntu that the script runs on. A package from a later commit is an
# upgrade of an earlier one. Archives can be made on Debian 12 only: a later glibc would tie them to later systems.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
option=$*
[[ $option == @(|--arm64|--deb-only) ]] || fail "usage: scripts/package.sh [--arm64 | --deb-only]"
if ! grep -qx VERSION_CODENAME=bookworm /etc/os-release && [ "$option" != --deb-only ]; then
  [ -z "$option" ] || fail "archives can be made on Debian 12 only"
  say "making only the Debian packages: archives and the npm package need Debian 12"
  option=--deb-only
fi
if [ "$option" = --arm64 ] && [ "$(uname -m)" != x86_64 ]; then fail "--arm64 cross-compiles on x86-64; here, leave it out"; fi

sections=(build libraries packages)
[ "$option" = --deb-only ] || sections+=(image archive)
[ "$option" != --arm64 ] || sections+=(arm64 demo)  # clang cross-compiles.
[ "$option" = --deb-only ] || command -v npm >/dev/null || fail "the npm package needs npm; put it on the PATH, or pass --deb-only"
unset CXX  # It does not apply to packages, and would keep clang from being installed.
install_packages "${sections[@]}"
use_gcc
if [ "$option" = --arm64 ] && [ ! -e build/gcc-arm64/complete ]; then
  conda=$(require_conda "GCC 16's library for arm64")
  say "installing GCC 16's libraries for arm64 from conda-forge into build/gcc-arm64"
  rm -rf build/gcc-arm64
  "$conda" create --yes --quiet --prefix "$PWD/build/gcc-arm64" --override-channels --channel conda-forge \
    libstdcxx-devel_linux-aarch64=16 libgcc-devel_linux-aarch64=16 >&2
  touch build/gcc-arm64/complete
fi

build package >&2
search_path=$(LC_ALL=C readelf --dynamic build/package/src/grapevine | sed -nE 's/.*\(R(UN)?PATH\).*\[(.*)\]/\2/p')
# shellcheck disable=SC2016  # The loader expands $ORIGIN.
[ "$search_path" = '$ORIGIN/../lib/grapevine:/usr/lib/grapevine' ] ||
  fail "the program would load libraries from folders of this machine: $search_path; use a g++ and LDFLAGS that add no -rpath"
release=$(TZ=UTC git log -1 --format=%cd --date=format-local:%Y%m%d%H%M%S 2> /dev/null || echo 1)
rm -rf build/packages
cpack --config build/package/CPackConfig.cmake -B build/packages -D CPACK_DEBIAN_PACKAGE_RELEASE="$release" >&2
rm -rf build/packages/_CPack_Packages
packaging/check_hardening.sh build/package/src/grapevine
# The packages are stripped. These files turn a backtrace into source lines (docs/operate/security.md#crashes).
strip --only-keep-debug -o build/packages/grapevine-debian.debug build/package/src/grapevine

make_archive() { # make_archive PRESET SYSTEM PROCESSOR
  local version openssl=build/$1/openssl
  say "unpacking Debian 13's OpenSSL into $openssl"
  packaging/archive/make_sysroot.sh --debian-13 "${3/x86_64/amd64}" "$openssl" libssl-dev >&2
  rm -f "build/$1/packaging/archive/grapevine_portable"  # Unpacked files keep their old dates, so Ninja would not link again.
  build "$1" -- grapevine_portable >&2
  version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "build/$1/CMakeCache.txt")
  packaging/archive/make_archive.sh "build/$1/packaging/archive/grapevine_portable" build/package/packaging "$2" "$openssl" \
    "build/packages/grapevine-$version-linux-$3.tar.gz"
  "${STRIP:-strip}" --only-keep-debug -o "build/packages/grapevine-linux-$3.debug" "build/$1/packaging/archive/grapevine_portable"
}
[ "$option" = --deb-only ] || make_archive package / "$(uname -m | sed s/aarch64/arm64/)"
if [ "$option" = --arm64 ]; then
  say "unpacking the libraries for arm64 into build/sysroot-arm64"
  mapfile -t libraries < <(awk '!/^#/ {print $2}' packaging/archive/libraries.txt)
  packaging/archive/make_sysroot.sh arm64 build/sysroot-arm64 "${libraries[@]}" >&2
  # Unpacked files keep their old dates, so Ninja would miss an updated library. ccache keeps this quick.
  rm -rf build/package-arm64
  STRIP=aarch64-linux-gnu-strip make_archive package-arm64 build/sysroot-arm64 arm64
fi
[ "$option" = --deb-only ] || packaging/npm/pack.sh build/packages/grapevine-*-linux-*.tar.gz >&2
ls -d build/packages/*
