# `grapevine dev` with Fabric's programs and samples: a Fabric peer joins it, Fabric's command line deploys a chaincode in it,
# and applications of fabric-samples ($FABRIC_SAMPLES, a checkout) run unchanged. It has the ports of Fabric's test network.

DEV=$WORK/samples/test-network

dev_up() { # dev_up OPTION...: a new network in the samples' folder test-network
  dev_down
  (cd "$DEV" && launch development "$GRAPEVINE" dev --fresh "$@")
  until_true 300 dev_is_ready > /dev/null && alive development || { tail -n 5 "$LOGS/development.log"; return 1; }
}
dev_is_ready() { "$GRAPEVINE" dev env --folder "$DEV" || ! alive development; }
dev_down() { ! alive development || stop_one development > /dev/null; }
dev_admin() ( # dev_admin ORGANISATION ARGUMENT...: Fabric's command line
  eval "$("$GRAPEVINE" dev env --folder "$DEV" "$1")"
  shift
  FABRIC_LOGGING_SPEC=error exec "$BIN/peer" "$@"
)
dev_call() { "$GRAPEVINE" chaincode "$@" --folder "$DEV"; }

# As the test network's deployCC does it.
deployed_by_fabrics_commands() {
  local organization id terms=(-o localhost:7050 --ordererTLSHostnameOverride orderer.example.com --tls -C mychannel -n assets -v 1 --sequence 1
    --cafile "$DEV/organizations/ordererOrganizations/example.com/tlsca/tlsca.example.com-cert.pem") endorsers=()
  dev_admin Org1 lifecycle chaincode package "$WORK/assets.tgz" --path "$INTEROP/../../examples/assets" --lang node --label assets_1 || return
  id=assets_1:$(sha256sum < "$WORK/assets.tgz" | cut -d ' ' -f 1)
  for organization in 1 2; do
    dev_admin Org$organization lifecycle chaincode install "$WORK/assets.tgz" || return
    dev_admin Org$organization lifecycle chaincode approveformyorg "${terms[@]}" --package-id "$id" || return
    [ $organization = 2 ] || dev_call status assets | grep 'Org2MSP may have to approve' > /dev/null || return
    endorsers+=(--peerAddresses localhost:$((5051 + 2000 * organization)) --tlsRootCertFiles
      "$DEV/organizations/peerOrganizations/org$organization.example.com/tlsca/tlsca.org$organization.example.com-cert.pem")
  done
  dev_admin Org1 lifecycle chaincode commit "${terms[@]}" "${endorsers[@]}" && dev_call invoke assets Create bicycle Tom
}

# Fabric's cryptogen issues one more peer of Org1 with the network's authorities.
start_fabric_peer_in_dev() (
  local org=$DEV/organizations/peerOrganizations/org1.example.com own=$WORK/dev-peer
  cat > "$WORK/dev-crypto.yaml" <<< 'PeerOrgs: [{Name: Org1, Domain: org1.example.com, EnableNodeOUs: true, Template: {Count: 2, SANS: [localhost]}}]'
  "$BIN/cryptogen" extend --config "$WORK/dev-crypto.yaml" --input "$DEV/organizations" || return
  local files=$org/peers/peer1.org1.example.com
  export CORE_PEER_ID=peer1.org1.example.com CORE_PEER_LOCALMSPID=Org1MSP CORE_PEER_MSPCONFIGPATH=$files/msp CORE_PEER_FILESYSTEMPATH=$own \
    CORE_LEDGER_SNAPSHOTS_ROOTDIR=$own/snapshots CORE_PEER_LISTENADDRESS=127.0.0.1:8051 CORE_PEER_ADDRESS=localhost:8051 \
    CORE_PEER_CHAINCODELISTENADDRESS=127.0.0.1:8052 CORE_OPERATIONS_LISTENADDRESS=127.0.0.1:8053 CORE_PEER_TLS_ENABLED=true \
    CORE_PEER_TLS_CERT_FILE=$files/tls/server.crt CORE_PEER_TLS_KEY_FILE=$files/tls/server.key CORE_PEER_TLS_ROOTCERT_FILE=$files/tls/ca.crt \
    CORE_PEER_GOSSIP_BOOTSTRAP=localhost:7051 CORE_PEER_GOSSIP_EXTERNALENDPOINT=localhost:8051 CORE_PEER_GOSSIP_USELEADERELECTION=false \
    CORE_PEER_GOSSIP_ORGLEADER=true
  launch dev-peer "$BIN/peer" node start
)
at_fabric_peer() ( # at_fabric_peer COMMAND...: as Org1's administrator
  eval "$("$GRAPEVINE" dev env --folder "$DEV")"
  CORE_PEER_ADDRESS=localhost:8051 FABRIC_LOGGING_SPEC=error exec "$@"
)
fabric_peer_has_the_chain() { [ "$(at_fabric_peer "$BIN/peer" channel getinfo -c mychannel)" = "$(dev_admin Org1 channel getinfo -c mychannel)" ]; }
fabric_peer_follows() {
  start_fabric_peer_in_dev > "$LOGS/dev-cli.log" 2>&1 && wait_port 127.0.0.1:8051 30 &&
    at_fabric_peer "$BIN/peer" channel join -b "$DEV/channel-artifacts/mychannel.block" && until_true 30 fabric_peer_has_the_chain
}
fabric_gateway_submits() {
  until_true 60 at_fabric_peer "$GRAPEVINE" chaincode query assets Read bicycle > /dev/null &&
    until_true 60 at_fabric_peer "$GRAPEVINE" chaincode invoke assets Transfer bicycle Ann && dev_call query assets Read bicycle | grep Ann
}
fabric_snapshot_begins_a_network() {
  at_fabric_peer "$BIN/peer" snapshot submitrequest -c mychannel -b 0 --peerAddress localhost:8051 \
    --tlsRootCertFile "$DEV/organizations/peerOrganizations/org1.example.com/tlsca/tlsca.org1.example.com-cert.pem" > /dev/null &&
    until_true 30 compgen -G "$WORK/dev-peer/snapshots/completed/mychannel/*" > /dev/null || return
  cp -r "$INTEROP/../../examples/assets" "$WORK/assets"
  "$GRAPEVINE" dev --port 0 --state "$WORK"/dev-peer/snapshots/completed/mychannel/* --chaincode "$WORK/assets" \
    --run "${GRAPEVINE@Q} chaincode invoke assets Transfer bicycle Eve" 2> "$LOGS/dev-state.log" | grep Ann
}

sample_runs() { # sample_runs APPLICATION WORDS DEV_OPTION...: it has no variables but HOME and PATH, and writes the words
  local application=$WORK/samples/$1 words=$2 log=$LOGS/sample-${1//\//-}.log
  shift 2
  (cd "$application" && npm install --no-audit --no-fund --omit=optional && npm run --if-present build) > "$log" 2>&1 &&
    dev_up "$@" && (cd "$application" && env -i HOME="$HOME" PATH="$PATH" npm start -- ${ARGUMENTS:-}) >> "$log" 2>&1 &&
    grep -m 1 -o "$words" "$log" || { tail -n 3 "$log"; return 1; }
}

case_development() {
  command -v npm > /dev/null || { row V1-V9 "" "not checked" "needs npm"; return; }
  mkdir -p "$DEV"
  report V1 "Fabric's command line deploys a package in a development network" both dev_up -- deployed_by_fabrics_commands
  report V2 "a Fabric peer joins it and has the same chain" fabric_peer_follows
  report V3 "\`grapevine chaincode\` submits through that peer's gateway" fabric_gateway_submits
  report V4 "a network begins with that peer's snapshot" fabric_snapshot_begins_a_network
  stop_one dev-peer > /dev/null
  if [ -d "${FABRIC_SAMPLES:-}" ]; then
    cp -r "$FABRIC_SAMPLES"/{asset-transfer-{basic,events,private-data},off_chain_data} "$WORK/samples"
    report V5 "asset-transfer-basic in JavaScript" sample_runs asset-transfer-basic/application-gateway-javascript \
      'Successfully caught the error' --chaincode basic=../asset-transfer-basic/chaincode-javascript
    report V6 "asset-transfer-basic in TypeScript" sample_runs asset-transfer-basic/application-gateway-typescript \
      'Successfully caught the error' --chaincode basic=../asset-transfer-basic/chaincode-typescript
    report V7 "asset-transfer-events" sample_runs asset-transfer-events/application-gateway-typescript \
      'Chaincode event replayed: DeleteAsset' --chaincode events=../asset-transfer-events/chaincode-javascript --policy "OR('Org1MSP.peer','Org2MSP.peer')"
    report V8 "asset-transfer-private-data" sample_runs asset-transfer-private-data/application-gateway-typescript \
      'PurgeAsset' --chaincode private=../asset-transfer-private-data/chaincode-typescript --policy "OR('Org1MSP.peer','Org2MSP.peer')"
    ARGUMENTS='transact getAllAssets' report V9 "off_chain_data" sample_runs off_chain_data/application-typescript \
      'AppraisedValue' --chaincode basic=../asset-transfer-basic/chaincode-javascript
  else
    row V5-V9 "" "not checked" "needs FABRIC_SAMPLES"
  fi
  dev_down
}
