#!/usr/bin/env bash
# One command: installs what is missing, builds, lets eight nodes spread a chain, and ends in a development network with
# the chaincode of examples/assets. On a terminal that network stays until Ctrl-C. The last line says how to put the
# command on the PATH. With options, which go to `grapevine demo`, only the first part runs.
# GRAPEVINE_DEMO_LISTEN=0.0.0.0 lets the network listen there, at the ports 7050 to 7057, which a container can publish.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
require_memory demo
if [ $# -gt 0 ]; then
  use_toolchain build libraries demo
else
  use_toolchain build libraries demo example
  require_node
fi
build demo -- grapevine >&2
grapevine=$root/$builds/demo/src/grapevine
cd "$caller"  # paths in the options are relative to where the user stands
[ $# -eq 0 ] || exec "$grapevine" demo "$@"
"$grapevine" demo

say "a development network: grapevine dev --chaincode examples/assets"
network=("$grapevine" dev --chaincode "assets=$root/examples/assets")
if [ -n "${GRAPEVINE_DEMO_LISTEN:-}" ]; then network+=(--listen "$GRAPEVINE_DEMO_LISTEN" --port 7050); else network+=(--port 0); fi
# Debian and Ubuntu put ~/.local/bin into the PATH at the next login, if it exists.
link="mkdir -p ~/.local/bin && ln -sf $(printf %q "$grapevine") ~/.local/bin/ && export PATH=~/.local/bin:\$PATH"
trap 'say "to put grapevine on your PATH: $link"' EXIT
if [ -t 0 ] && [ -t 1 ]; then
  say "in another terminal: $(printf %q "$grapevine") chaincode invoke assets Create bicycle Tom"
  "${network[@]}"
else
  "${network[@]}" --run 'set -x
    grapevine chaincode invoke assets Create bicycle Tom && grapevine chaincode query assets Read bicycle'
fi
