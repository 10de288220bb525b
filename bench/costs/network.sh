#!/usr/bin/env bash
# Writes the files of the interop network, reduced to one organisation, into $FABRIC_NET_DIR. network.go starts the peers.
set -euo pipefail
export MTLS=0 LEADER=static LOGSPEC=warn RECONCILE=1m
# shellcheck source=tests/interop/network/common.sh
. "$(dirname "$0")/../../tests/interop/network/common.sh"
need_bin cryptogen configtxgen
need ss
sample_config
mkdir "$ART"
cd "$NET"

sed 's/@IDS@/2/; /Name: Org2/,$d' "$HERE/config/crypto-config.yaml" > crypto.yaml
"$BIN/cryptogen" generate --config=crypto.yaml --output="$CRYPTO"
cp "$ORG1_CA" "$ART/tlsca-bundle.pem"
sed -e "s/@ORDERER_PORT@/${ORDERER##*:}/; /AnchorPeers/,+2d; /- \*Org2/d" -e '/&ApplicationCapabilities/{n;s/V2_0/V2_5/}' \
  "$HERE/config/configtx.yaml" > config/configtx.yaml
"$BIN/configtxgen" -configPath config -profile TwoOrgsChannel -channelID $CHANNEL -outputBlock genesis.block

echo "{\"address\":\"127.0.0.1:$BASE\",\"dial_timeout\":\"60s\",\"tls_required\":false}" > connection.json
echo '{"type":"ccaas","label":"costs"}' > metadata.json
tar czf code.tar.gz connection.json
tar czf chaincode.tar.gz metadata.json code.tar.gz

launch() { CORE_PEER_TLS_CLIENTROOTCAS_FILES=$ORG1_CA env | grep -E '^(CORE|FABRIC)_' > "$1.env"; }
start_peer peer0.org1
start_peer peer1.org1
