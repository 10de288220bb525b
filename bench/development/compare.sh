#!/usr/bin/env bash
# compare.sh GRAPEVINE: measures `grapevine dev` with the chaincode of examples/assets and the official gateway client.
# With FABRIC_SAMPLES (a checkout of fabric-samples), FABRIC_BIN and FABRIC_CFG it measures test-network-nano-bash beside it,
# in a copy. Both use their usual ports, one after the other.
# GO_PROGRAMS names a folder with the Go programs of this folder, which measure a chaincode and a client in Go as well. They need the
# modules fabric-chaincode-go/v2 and fabric-gateway.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/assets"
ln -s "$(realpath "${1:?the program}")" "$work/bin/grapevine"
tar -C "$here/../../examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
cp "$here/compare.js" "$work/assets/test"
if [ -n "${FABRIC_SAMPLES:-}" ]; then
  mkdir "$work/samples"
  cp -r "$FABRIC_SAMPLES/test-network-nano-bash" "$work/samples"
  cp -r "$FABRIC_CFG" "$work/samples/config"
  # Fabric's sample configuration expects Docker, and the builder for services where its image has it.
  mkdir -p "$work/builder/bin"
  printf '#!/bin/sh\n' > "$work/builder/bin/detect"
  printf '#!/bin/sh\ncp "$1/connection.json" "$3"\n' > "$work/builder/bin/build"
  printf '#!/bin/sh\nmkdir -p "$2/chaincode/server" && cp "$1/connection.json" "$2/chaincode/server"\n' > "$work/builder/bin/release"
  chmod +x "$work"/builder/bin/*
  sed -i "s|/opt/hyperledger/ccaas_builder|$work/builder|; /^ *endpoint: unix:/d" "$work/samples/config/core.yaml"
  ln -s "$FABRIC_BIN" "$work/samples/bin"
  # That network's script asks `docker` for its address, and peers are not healthy unless they reach it.
  printf '#!/bin/sh\n' > "$work/bin/docker" && chmod +x "$work/bin/docker"
  unset DOCKER_HOST
  export NANO=$work/samples/test-network-nano-bash
fi
[ -z "${GO_PROGRAMS:-}" ] || GO_PROGRAMS=$(realpath "$GO_PROGRAMS")
cd "$work/assets"
npm ci --prefer-offline --no-audit --no-fund --loglevel=error >&2
PATH=$work/bin:$PATH node test/compare.js
