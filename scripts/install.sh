#!/usr/bin/env bash
# Builds the optimised program, and copies it into a folder of the PATH. Only missing packages may need root.
#   scripts/install.sh [FOLDER]     the default is ~/.local/bin
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
[[ $# -le 1 && ${1:-} != -* ]] || fail "usage: scripts/install.sh [FOLDER]"
folder=$(cd "$caller" && realpath -ms -- "${1:-${HOME:?}/.local/bin}")
if ! mkdir -p "$folder" || [ ! -w "$folder" ]; then fail "cannot write to $folder; name another folder"; fi
require_memory install
use_toolchain build libraries demo
build install -- grapevine >&2

# A rename replaces a running program, and the demo's link instead of the program behind it.
copy=$(mktemp "$folder/.grapevine.XXXXXX")
trap 'rm -f "$copy"' EXIT
install -m 755 "$builds/install/src/grapevine" "$copy"
version=$("$copy" --version)
mv -fT "$copy" "$folder/grapevine"
say "installed $version as $folder/grapevine"
[ "$builds" = build ] || say "it loads its libraries from $conda_prefix, so keep that folder"
# Debian and Ubuntu put ~/.local/bin into the PATH at the next login, if it exists.
[ "$(type -P grapevine)" -ef "$folder/grapevine" ] || say "to put it on your PATH: export PATH=$(printf %q "$folder"):\$PATH"
