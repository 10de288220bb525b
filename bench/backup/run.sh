#!/usr/bin/env bash
# run.sh GRAPEVINE [BACKUPS [SEED]]: backs up a peer at random moments under load, with sealing, purges, and kills of the
# command and of the peer. Then it starts a peer on each result, without an orderer, and reads every value. It ends with
# status 1 if a value is wrong, a call or a backup fails without a kill, or the peer exceeds its memory budget.
# npm installs the libraries of examples/assets, unless NODE_MODULES names a folder that has them.
set -euo pipefail
grapevine=$(realpath "${1:?the program}")
bench=$(realpath "$(dirname "$0")")
work=$(mktemp -d)
trap 'if [ $? = 0 ]; then rm -rf "$work"; else echo "logs and backups are in $work" >&2; fi' EXIT
cd "$work"
if [ -n "${NODE_MODULES:-}" ]; then
  ln -s "$NODE_MODULES" node_modules
else
  cp "$bench"/../../examples/assets/{package.json,package-lock.json,.npmrc} .
  npm ci --prefer-offline --silent
fi
mkdir cc
cp "$bench/chaincode.js" cc/index.js
echo '{"main": "index.js"}' > cc/package.json
echo "[{\"name\": \"secrets\", \"policy\": \"OR('Org1MSP.member')\", \"requiredPeerCount\": 0, \"maxPeerCount\": 1}]" > cc/collections_config.json
# The development network leaves a channel with the chaincode. Its nodes then run as processes of their own.
"$grapevine" dev --port 0 --folder network --orgs 1 --chaincode assets=cc --run "'$grapevine' dev env --json > env.json" > dev.log 2>&1
NODE_PATH=$work/node_modules node "$bench/rounds.js" "$grapevine" "${2:-50}" "${3:-1}"
