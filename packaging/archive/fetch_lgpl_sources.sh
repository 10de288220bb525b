#!/usr/bin/env bash
# fetch_lgpl_sources.sh FILE ARCHIVE...: writes the tar file FILE with the Debian source packages of the LGPL libraries in
# these archives. It has to be offered wherever the archives are. The script uses the Debian mirrors of this system's apt.
set -euo pipefail
file=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
packages=$(for archive; do tar -xzOf "$archive" --wildcards '*/licenses/packages.txt' || exit; done | awk '$3 == "LGPL" {print $1 "=" $2}' | sort -u)
mapfile -t packages <<< "$packages"

mkdir -p "$work"/{lists/partial,lgpl-sources}
# shellcheck disable=SC2016  # apt-get expands these.
apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) main' 'Origin: Debian' | sort -u > "$work/sources.list"
[ -s "$work/sources.list" ] || { echo "error: apt knows no mirror of Debian; run apt-get update" >&2; exit 1; }
apt=(apt-get -q -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists"
     -o "Dir::Cache=$work" -o "APT::Sandbox::User=$(id -un)")
"${apt[@]}" update >&2
(cd "$work/lgpl-sources" && "${apt[@]}" source --download-only --only-source "${packages[@]}" >&2) || {
  echo "error: a source package was not fetched. Mirrors drop old versions: upgrade this system and make the archives again" >&2
  exit 1
}
tar -cf "$file" -C "$work" --owner=0 --group=0 --numeric-owner lgpl-sources
