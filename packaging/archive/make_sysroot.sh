#!/usr/bin/env bash
# make_sysroot.sh [--debian-13] ARCHITECTURE FOLDER PACKAGE...: unpacks these Debian packages, and all that they depend on,
# into FOLDER. It uses the mirrors of this system's apt, needs no root and installs nothing. With --debian-13, a Debian 12
# takes the packages of that release.
set -euo pipefail
is_debian_13=false
if [ "$1" = --debian-13 ]; then is_debian_13=true; shift; fi
architecture=$1
sysroot=$(realpath -m "$2")
shift 2
state=$sysroot.apt
mkdir -p "$state"/{lists,archives}/partial
: > "$state/status"
apt=(apt-get -q -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "Dir::State=$state"
     -o "Dir::State::status=$state/status" -o "Dir::Cache=$state" -o "APT::Sandbox::User=$(id -un)")
if $is_debian_13; then
  # shellcheck disable=SC2016  # apt-get expands these.
  apt-get indextargets --format 'deb $(REPO_URI) $(CODENAME) main' 'Origin: Debian' | sed 's/ bookworm/ trixie/' | sort -u > "$state/sources.list"
  [ -s "$state/sources.list" ] || { echo "error: apt knows no mirror of Debian; run apt-get update" >&2; exit 1; }
  apt+=(-o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=-)
fi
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
