#!/usr/bin/env bash
# make_sysroot.sh ARCHITECTURE FOLDER PACKAGE...: unpacks these Debian packages of another architecture, and all that they
# depend on, into FOLDER. It uses the sources of this system's apt, needs no root and installs nothing.
set -euo pipefail
architecture=$1
sysroot=$(realpath -m "$2")
shift 2
state=$sysroot.apt
mkdir -p "$state"/{lists,archives}/partial
: > "$state/status"
apt=(apt-get -q -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "Dir::State=$state"
     -o "Dir::State::status=$state/status" -o "Dir::Cache=$state" -o "APT::Sandbox::User=$(id -un)")
"${apt[@]}" update
"${apt[@]}" clean  # Earlier versions must not be unpacked over the current ones.
"${apt[@]}" install --download-only --no-install-recommends -y "$@"

rm -rf "$sysroot"
mkdir -p "$sysroot/var/lib/dpkg"
for package in "$state"/archives/*.deb; do
  dpkg-deb -x "$package" "$sysroot"
  dpkg-deb -f "$package" Package Source Version Architecture Maintainer Description
  printf 'Status: install ok installed\n\n'
done > "$sysroot/var/lib/dpkg/status"

# Absolute links would lead to the files of this system.
find "$sysroot" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
  ln -sfnr "$sysroot$(readlink "$link")" "$link"
done
