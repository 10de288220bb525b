#!/usr/bin/env bash
# peer_test.sh GRAPEVINE STORE_CHAINCODE [FABRIC_PEER]: runs commands.sh in a development network with the program as `peer`, and compares what it prints
# with the transcript of Fabric's `peer`. With FABRIC_PEER (3.1.6, and FABRIC_CFG_PATH for it) it records that transcript instead.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
expected=$here/../data/peer/transcript.txt
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export GRAPEVINE ORGANIZATIONS=$work/network/organizations PEER=${3:-$work/peer}
export SNAPSHOTS=$work/network/grapevine-dev/nodes/peer0.org1.example.com/data/snapshots
GRAPEVINE=$(realpath "$1")
ln -s "$GRAPEVINE" "$work/peer"
[ $# = 3 ] || export FABRIC_CFG_PATH=$work/network/grapevine-dev/nodes/peer0.org1.example.com
TMPDIR=$work timeout 500 "$GRAPEVINE" dev --port 0 --folder "$work/network" --chaincode "labcc=$(realpath "$2")" --policy "OR('Org1MSP.peer','Org2MSP.peer')" \
  --run "'$here/commands.sh'" > "$work/transcript.txt" 2> "$work/dev.log" || { tail -n 20 "$work/transcript.txt" "$work/dev.log"; exit 1; }
if [ $# = 3 ]; then cp "$work/transcript.txt" "$expected"; else diff -u "$expected" "$work/transcript.txt"; fi
