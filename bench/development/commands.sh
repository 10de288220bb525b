#!/usr/bin/env bash
# commands.sh GRAPEVINE: times the start of a development network of two organisations, the deployment of examples/assets by both,
# and the admission of a third organisation by both.
set -euo pipefail
now() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

if [ "${1:-}" != --inside ]; then
  SCRIPT=$(realpath "$0") work=$(mktemp -d) program=$(realpath "${1:?the program}")
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/assets"
  tar -C "$(dirname "$SCRIPT")/../../examples/assets" --exclude node_modules -c . | tar -C "$work/assets" -x
  cd "$work"
  "$program" dev --port 0 --orgs 3 --folder other --run true 2>terminal # This makes the third organisation's certificates.
  SCRIPT=$SCRIPT STARTED=$(now) "$program" dev --port 0 --run "exec \"\$SCRIPT\" --inside" 2>terminal || { tail -n 5 terminal >&2; exit 1; }
  exit
fi

# step WHAT STATUS ARGUMENT...: times one command, which must end with that status.
step() {
  local begin status=0
  begin=$(now)
  grapevine "${@:3}" --yes >&2 || status=$?
  [ "$status" = "$2" ]
  echo "$1: $(($(now) - begin)) ms"
}
echo "dev, until the network is ready: $(($(now) - STARTED)) ms"
step "deploy by Org1" 2 chaincode deploy assets=assets --org Org1
step "deploy by Org2, until the chaincode answers" 0 chaincode deploy assets=assets --org Org2
step "add-org by Org1" 2 channel change add-org Org3MSP=other/organizations/peerOrganizations/org3.example.com/msp --org Org1
step "sign by Org2, until the block has it" 0 channel sign mychannel-update.pb --org Org2
