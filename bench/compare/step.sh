#!/usr/bin/env bash
# Runs one function of this file or of ../network.sh on the network in $WORK, for network.py.
set -uo pipefail
# shellcheck source=bench/network.sh
. "$(dirname "${BASH_SOURCE[0]}")/../network.sh"
# shellcheck source=tests/interop/cases/couchdb.sh
. "$INTEROP/cases/couchdb.sh"

up() { # up PROGRAM FOLLOWERS [VARIABLE=VALUE...]: the variables are for the measured peer
  local i indexes=$WORK/META-INF/statedb/couchdb/indexes
  use_peers "$1"
  # Without state transfer, a peer that lags for a moment makes no work for another.
  set_up $peer CORE_PEER_GOSSIP_STATE_ENABLED=false "${@:3}"
  set_up peer0.org2 CORE_PEER_GOSSIP_STATE_ENABLED=false
  FABRIC_NET_IDS=$(($2 + 1))
  for ((i = 1; i <= $2; ++i)); do
    FABRIC_NET_PEERS+=" peer$i.org1"
    set_up "peer$i.org1" CORE_PEER_GOSSIP_ORGLEADER=false CORE_PEER_GOSSIP_STATE_ENABLED=false
  done
  mkdir -p "$indexes"
  echo '{"index":{"fields":["owner"]},"ddoc":"owner","name":"owner","type":"json"}' > "$indexes/owner.json"
  CC_META_INF=$WORK/META-INF "$INTEROP/network/up.sh" --fresh && await_commit
}

# A new network stops and forgets all recorded processes, so CouchDB is recorded in a folder of its own.
up_with_couchdb() {
  local prefix=CORE_LEDGER_STATE_COUCHDBCONFIG
  PIDS=$WORK/database LOGS=$WORK/database start_couchdb $peer &&
    up "$@" "${prefix}_COUCHDBADDRESS=$(couch_address $peer)" ${prefix}_USERNAME=admin ${prefix}_PASSWORD=test
}

# npm installs the libraries of examples/assets, unless NODE_MODULES names a folder that has them.
start_node_chaincode() (
  export NODE_PATH=${NODE_MODULES:-$WORK/node_modules} CORE_CHAINCODE_LOGGING_LEVEL=ERROR
  if [ ! -d "$NODE_PATH" ]; then
    cp "$INTEROP"/../../examples/assets/{package.json,package-lock.json,.npmrc} "$WORK"
    npm ci --prefix "$WORK" --omit=dev --prefer-offline --silent || exit
  fi
  launch "$CC" node "$INTEROP/../../bench/compare/workcc.js" "$(cat "$ART/package-id")" "$CC_ADDR"
)
reads() { calls -f read -n 1 | grep -q 'answered:1'; }
use_shim() { # use_shim go|node: replaces the chaincode's process, to which the peers then connect again
  stop_one "$CC"
  if [ "$1" = node ]; then start_node_chaincode || exit; else start_cc; fi
  wait_port "$CC_ADDR" 60 && poll 60 reads
}

leaders_are_level() { [ "$(metric "$(ops $peer)" ledger_blockchain_height)" = "$(metric "$(ops peer0.org2)" ledger_blockchain_height)" ]; }
await_leaders() { poll 120 leaders_are_level; }

down() {
  "$INTEROP/network/down.sh"
  PIDS=$WORK/database stop_one couchdb.$peer
  rm -rf "$DATA" "$WORK/couchdb.$peer"
}

"$@"
