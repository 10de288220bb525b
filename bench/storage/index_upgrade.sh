#!/usr/bin/env bash
# Upgrades a chaincode twice while it answers indexed queries, at one peer with Fabric's orderer. The first package has
# the same indexes, and is installed after its definition's commit. The second one replaces all indexes.
#   bench/storage/index_upgrade.sh GRAPEVINE [DOCUMENTS]        (1000000, and a tenth as many private ones)
# The status is 1 if a query fails or has wrong rows, or if an unchanged index is removed.
# Needs Node.js, and Fabric's programs and configuration in $FABRIC_BIN and $FABRIC_CFG.
set -uo pipefail
GRAPEVINE=$(realpath "${1:?the program}") documents=${2:-1000000}
[[ $documents =~ ^[1-9][0-9]*000$ ]] || { echo "DOCUMENTS must be a multiple of 1000" >&2; exit 2; }
BENCH=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
WORK=$(mktemp -d) peer=peer0.org1
export FABRIC_NET_DIR=$WORK FABRIC_NET_PORTS=${PORTS:-21000} FABRIC_NET_PEERS=$peer LEADER=static LOGSPEC=info MTLS=0
# shellcheck source=tests/interop/network/common.sh
. "$BENCH/../../tests/interop/network/common.sh"
finish() {
  local status=$?
  "$HERE/down.sh" > /dev/null
  if [ $status = 0 ]; then rm -rf "$WORK"; else rm -rf "$DATA"; echo "logs are in $LOGS" >&2; fi
}
trap finish EXIT
need node tar
need_bin peer orderer cryptogen configtxgen osnadmin

# The channel has one organisation, so that no second peer has to store the documents.
start_network() {
  sample_config
  sed s/@IDS@/1/ "$HERE/config/crypto-config.yaml" > "$WORK/crypto.yaml"
  "$BIN/cryptogen" generate --config="$WORK/crypto.yaml" --output="$CRYPTO" || return
  cp "$ORG1_CA" "$ART/tlsca-bundle.pem"
  sed "s/@ORDERER_PORT@/${ORDERER##*:}/; s/@ORG[12]_PORT@/$(port_of $peer)/; /- \*Org2/d; s/BatchTimeout: .*/BatchTimeout: 50ms/" \
    "$HERE/config/configtx.yaml" > "$NET/config/configtx.yaml"
  "$BIN/configtxgen" -configPath "$NET/config" -profile TwoOrgsChannel -outputBlock "$ART/block" -channelID "$CHANNEL" || return
  start_orderer orderer
  CORE_LEDGER_STATE_STATEDATABASE=CouchDB start_peer $peer "$GRAPEVINE" node start
  wait_port "$ORDERER_ADMIN" 30 && wait_port "127.0.0.1:$(port_of $peer)" 30 || return
  "$BIN/osnadmin" channel join -o "$ORDERER_ADMIN" --ca-file "$ORD_CA" --client-cert "$ORD_DIR/tls/server.crt" \
    --client-key "$ORD_DIR/tls/server.key" -c "$CHANNEL" -b "$ART/block" && wait_leader && as_admin $peer channel join -b "$ART/block"
}
mkdir -p "$LOGS" "$ART"
start_network > "$LOGS/cli.log" 2>&1 || die "the network does not start"
cli_env org1 "127.0.0.1:$(port_of $peer)" "$ORG1_CA"
export BIN CHANNEL ORDERER ORD_CA
node "$BENCH/index_upgrade.js" "$documents" "$ART" "$LOGS/$peer.log"
