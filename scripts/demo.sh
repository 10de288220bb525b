#!/usr/bin/env bash
# One command: installs what is missing, builds, lets eight nodes spread a chain, and ends in a development network with
# the chaincode of examples/assets. On a terminal that network stays until Ctrl-C. The last line says how to put the
# command on the PATH. With options, which go to `grapevine demo`, only the first part runs.
. "$(dirname "$0")/common.sh"
if [ $# -gt 0 ]; then use_toolchain build libraries demo; else use_toolchain build libraries demo example; fi
build demo -- grapevine >&2
grapevine=$root/$builds/demo/src/grapevine
cd "$caller"  # paths in the options are relative to where the user stands
[ $# -eq 0 ] || exec "$grapevine" demo "$@"
"$grapevine" demo

say "a development network: grapevine dev --chaincode examples/assets"
network=("$grapevine" dev --port 0 --chaincode "$root/examples/assets")
# Debian and Ubuntu put ~/.local/bin into the PATH at the next login, if it exists.
link="mkdir -p ~/.local/bin && ln -sf $(printf %q "$grapevine") ~/.local/bin/ && export PATH=~/.local/bin:\$PATH"
trap 'say "to put grapevine on your PATH: $link"' EXIT
if [ -t 0 ] && [ -t 1 ]; then
  say "in another terminal: $grapevine chaincode invoke assets Create bicycle Tom"
  "${network[@]}"
else
  "${network[@]}" --run 'set -x
    grapevine chaincode invoke assets Create bicycle Tom && grapevine chaincode query assets Read bicycle'
fi
