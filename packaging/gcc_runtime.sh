#!/usr/bin/env bash
# Describes the runtime libraries of GCC that a package ships with PROGRAM, which must not be stripped.
#   gcc_runtime.sh version PROGRAM   prints their version, such as 16.2.0
#   gcc_runtime.sh licence PROGRAM   prints their origin and their licence
set -euo pipefail
export LC_ALL=C

# GCC's start-up code leaves its version in the program, also if clang has compiled it. Debian's libraries leave older ones.
newest=$(readelf --string-dump=.comment "$2" | sed -nE 's/.*GCC: \((.*)\) ([0-9.]+).*/\2 \1/p' | sort -V | tail -n 1)
[ -n "$newest" ] || { echo "error: $2 does not name the GCC that it was linked with" >&2; exit 1; }
read -r version build <<< "$newest"

case $1 in
  version) echo "$version" ;;
  licence)
    cat << END
The program comes with runtime libraries of GCC $version: libstdc++, and parts of libgcc. They are unchanged, except that
they are stripped and have no search path. Their build calls itself "$build".

Copyright (C) Free Software Foundation, Inc. They are licensed under the GNU General Public License, version 3 or later
(common-licenses/GPL-3, which Debian has in /usr/share), with the exception below.

GCC's sources are at https://gcc.gnu.org/pub/gcc/releases/gcc-$version/.
END
    [[ $build != conda-forge* ]] || echo "conda-forge's patches and build scripts are at https://github.com/conda-forge/ctng-compilers-feedstock."
    printf '\n\n'
    cat "$(dirname "$0")/gcc_runtime_exception.txt"
    ;;
  *) echo "usage: gcc_runtime.sh version|licence PROGRAM" >&2; exit 1 ;;
esac
