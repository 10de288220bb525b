#!/usr/bin/env bash
# make_archive.sh PROGRAM PAGES SYSTEM OPENSSL ARCHIVE: packs the program grapevine_portable as ARCHIVE, whose name ends in .tar.gz.
# PAGES is the folder with the built man page and completion. SYSTEM is / or the sysroot that the libraries came from,
# and OPENSSL the sysroot with Debian 13's libssl-dev.
set -euo pipefail
program=$1 pages=$2 system=$3 openssl=$4 archive=$5
here=$(dirname "$0")
source=$here/../..
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
name=$(basename "$archive" .tar.gz)
top=$work/$name

mkdir -p "$top"/{bin,licenses/common-licenses}
"${STRIP:-strip}" -o "$top/bin/grapevine" "$program"
"$here/check_program.sh" "$top/bin/grapevine"
"$here/../check_hardening.sh" "$program"
install -D "$pages/grapevine.1.gz" "$top/share/man/man1/grapevine.1.gz"
install -D "$pages/completion" "$top/share/bash-completion/completions/grapevine"
"$here/../copy_manual.sh" "$top/share/doc/grapevine"
mkdir "$top/share/grapevine"
cp -rL "$source"/packaging/{chart,go,chart/monitoring} "$top/share/grapevine"

cp "$here/licenses.txt" "$top/licenses/README.txt"
cp "$source/LICENSE" "$top/licenses/grapevine.txt"
"$here/../gcc_runtime.sh" licence "$program" > "$top/licenses/gcc.txt"
grep -v '^#' "$here/libraries.txt" | while read -r _ package licence; do
  if [ "$package" = libssl-dev ]; then from=$openssl; else from=$system; fi
  # shellcheck disable=SC2016  # dpkg-query expands these.
  origin=$(dpkg-query --admindir="$from/var/lib/dpkg" -W -f '${source:Package} ${source:Version}\n' "$package" | sort -u)
  cp "$from/usr/share/doc/$package/copyright" "$top/licenses/${origin%% *}.txt"
  echo "$origin${licence:+ $licence}"
done | sort -u > "$top/licenses/packages.txt"
mapfile -t packages < <(awk '!/^#/ && $2 != "libssl-dev" {print $2}' "$here/libraries.txt")
"$here/../make_sbom.sh" --openssl "$openssl" "$program" "$system" "${packages[@]}" > "$top/licenses/sbom.cdx.json"
cp /usr/share/common-licenses/* "$top/licenses/common-licenses"

find "$top" -type f -exec chmod 644 {} +
chmod 755 "$top/bin/grapevine"
# libdeflate writes gzip's format, 4 % smaller.
tar -c -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=a+rX,go-w "$name" | libdeflate-gzip -12 > "$work/archive"
mv "$work/archive" "$archive"
