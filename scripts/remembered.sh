#!/usr/bin/env bash
# remembered.sh COMMAND... FILE: runs a check of a source file, unless the same check has passed before with the same content of
# the file, of all that it includes, and of the settings. As with ccache, the memory is shared by all checkouts of a user.
# It is called by lint.sh, in the project's folder.
set -euo pipefail
file=${!#}
memory=${XDG_CACHE_HOME:-$HOME/.cache}/grapevine/lint
groups=(src/*/)
roots=(. "${groups[@]}" "${groups[@]/#src/tests}" tests testing)
# A unit of a unity build only names its sources, by paths that differ from checkout to checkout.
mapfile -t inputs < <(clang++-22 -std=c++23 -M -MG -w "${roots[@]/#/-I}" -isystem build/lint/proto -x c++ "$file" |
  sed -E '1s/^[^:]*://; s/ \\$//; s/([^\\]) +/\1\n/g; s/\\ / /g' | sed -E 's/^ +//; /^$/d; /_cxx\.cxx$/d')
[ ${#inputs[@]} -gt 0 ] || exec "$@"
settings=(.clang-tidy CMakePresets.json cmake/*.cmake scripts/common_headers.h {.,src,tests}/CMakeLists.txt)
key=$({ echo "$@" && "$1" --version | grep version && g++ -dumpfullversion && cat "${settings[@]}" "${inputs[@]}"; } 2>/dev/null | sha256sum) ||
  exec "$@"
[ ! -e "$memory/${key%% *}" ] || exit 0
"$@"
mkdir -p "$memory" && touch "$memory/${key%% *}"
