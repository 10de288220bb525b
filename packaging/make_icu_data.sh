#!/usr/bin/env bash
# make_icu_data.sh FILE: writes an assembler file that takes the place of this system's libicudata, on any little-endian
# processor. ICU's data has 30 MB for all languages, of which rich queries use only the root collation.
set -euo pipefail
PATH=$PATH:/usr/sbin  # has the tools of ICU, and is not in the PATH of users other than root
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

version=$(pkg-config --modversion icu-uc)
name=icudt${version%%.*}
objcopy -O binary -j .rodata "$(g++ -print-file-name=libicudata.so)" "$work/${name}l.dat"
mkdir "$work/small"
icupkg -l "$work/${name}l.dat" | grep -vxE 'coll/(root\.res|ucadata\.icu)' > "$work/unused.txt"
icupkg --ignore-deps -r "$work/unused.txt" "$work/${name}l.dat" "$work/small/${name}l.dat"
genccode -a gcc -e "$name" -d "$work/small" "$work/small/${name}l.dat" > /dev/null
mv "$work"/small/*.S "$1"
