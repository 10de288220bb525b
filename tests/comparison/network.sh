#!/bin/bash
# network.sh FUNCTION [ARGUMENT...]: runs a function of this file or of ../interop/network/common.sh for the Go program.
# shellcheck source=tests/interop/network/common.sh
. "$(dirname "$0")/../interop/network/common.sh"

# All sides get the same identities, because these decide who wins an election.
make_identities() {
  "$BIN/cryptogen" generate --output="$CRYPTO" --config=<(sed "s/@IDS@/$IDS/" "$HERE/config/crypto-config.yaml") &&
    "$BIN/cryptogen" extend --input="$CRYPTO" --config="$HERE/config/crypto-config-bft.yaml"
}

# Usage: host COMMAND... This is the first process of a side's new namespaces, so no other outlives it.
host() {
  # Fabric's peer refuses to start on a host that has only loopback addresses.
  ip link set lo up && ip address add 192.0.2.1 dev lo || return
  "$@"
  local status=$? file
  for file in "$PIDS"/*; do stop_one "${file##*/}" -KILL; done
  rm -rf "$DATA"
  return $status
}

up() { "$HERE/up.sh"; }
start() { if [[ $1 == orderer* ]]; then start_orderer "$1"; else start_peer "$1"; fi; }
signal() { if alive "$1"; then kill "$2" "$(cut -d ' ' -f 1 "$PIDS/$1")"; fi; }

# Usage: stop NAME SIGNAL. The grace period is that of the shipped manifests.
stop() {
  signal "$@"
  poll 45 is_gone "$1" || stop_one "$1" -KILL
}

# Usage: set_up_anew PEER PACKAGE. An operator does this when a peer has lost its volume.
set_up_anew() {
  rm -r "${DATA:?}/$1" && start "$1" && wait_port "127.0.0.1:$(port_of "$1")" 60 &&
    poll 60 as_admin "$1" channel list && install_package "$@" && as_admin "$1" channel join -b "$ART/$CHANNEL.block"
}

# Usage: make_package PACKAGE ADDRESS. It prints the package's ID.
make_package() {
  mkdir "$ART/$1" && cd "$ART/$1" || return
  jq -n --arg address "$2" '{$address, dial_timeout: "10s"}' > connection.json
  jq -n '{type: "ccaas", "label": "bank"}' > metadata.json
  tar -czf code.tar.gz connection.json && tar -czf package.tgz code.tar.gz metadata.json &&
    echo "bank:$(sha256sum package.tgz | cut -d ' ' -f 1)"
}

install_package() { as_admin "$1" lifecycle chaincode install "$ART/$2/package.tgz"; }

DEFINITION=(-C "$CHANNEL" -n bank -v 1 --collections-config "$NET/collections.json")

# Usage: send_definition PEER COMMAND OPTION...
send_definition() {
  as_admin "$1" lifecycle chaincode "${@:2}" "${DEFINITION[@]}" -o "$ORDERER" --tls --cafile "$ORD_CA" --waitForEventTimeout 2m
}

# Usage: approve SEQUENCE PACKAGE_ID_OF_ORG1 PACKAGE_ID_OF_ORG2
approve() {
  send_definition peer0.org1 approveformyorg --sequence "$1" --package-id "$2" &&
    send_definition peer0.org2 approveformyorg --sequence "$1" --package-id "$3" &&
    POLL_INTERVAL=1 poll 60 is_approved "${DEFINITION[@]}" --sequence "$1"
}

commit() {
  local endorsers
  read -ra endorsers <<< "$(both_peers)"
  send_definition peer0.org1 commit --sequence "$1" "${endorsers[@]}"
}

# Waits until all peers know each other, and no Raft orderer is behind. A BFT orderer can stay behind for good.
await_spares() {
  local name newest
  wait_view "$PEERS" || return
  [ "$BFT" = 0 ] || return 0
  newest=$(for name in $ORDERERS; do set_orderer "$name" && metric "$ORDERER_OPS" ledger_blockchain_height; done | sort -n | tail -1)
  for name in $ORDERERS; do
    set_orderer "$name" && POLL_INTERVAL=1 poll 90 metric_reaches "$ORDERER_OPS" ledger_blockchain_height "$newest" || return
  done
}

change_batch_size() {
  "$HERE/config-update.sh" orderer '.channel_group.groups.Orderer.values.BatchSize.value.max_message_count += 1'
}

port() { if [[ $1 == orderer* ]]; then set_orderer "$1" && echo "${ORDERER##*:}"; else port_of "$1"; fi; }

"$@"
