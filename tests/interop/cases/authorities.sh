# The certificate authorities of `grapevine dev` with Fabric's own client, and a sample that needs `network.sh up -ca`.
# shellcheck shell=bash source=/dev/null
. "$INTEROP/cases/development.sh"

ORG1=$DEV/organizations/peerOrganizations/org1.example.com

ca_client() { # ca_client ARGUMENT...: as the samples call it, in the home in which the CA's first identity is enrolled
  FABRIC_CA_CLIENT_HOME=$ORG1 "$CA_CLIENT" "$@" --loglevel error --tls.certfiles "$DEV/organizations/fabric-ca/org1/tls-cert.pem"
}
enrolled_user_submits() {
  local msp=$ORG1/users/ann@org1.example.com/msp
  ca_client register --caname ca-org1 --id.name ann --id.secret annpw --id.type client --id.affiliation org1 --id.attrs role=doctor:ecert > /dev/null &&
    ca_client enroll -u https://ann:annpw@localhost:7054 --caname ca-org1 -M "$msp" && cp "$ORG1/msp/config.yaml" "$msp" &&
    openssl x509 -in "$msp/signcerts/cert.pem" -noout -text | grep -o '"role":"doctor"' &&
    dev_call invoke assets Create bicycle Ann --user ann > /dev/null 2>&1 || return
  (eval "$("$GRAPEVINE" dev env --folder "$DEV")"
    CORE_PEER_MSPCONFIGPATH=$msp FABRIC_LOGGING_SPEC=error "$BIN/peer" chaincode query -C mychannel -n assets -c '{"Args":["Read","bicycle"]}')
}
client_manages_the_registry() {
  ca_client getcainfo -M "$WORK/ca-info" && ca_client reenroll -M "$ORG1/users/ann@org1.example.com/msp" &&
    ca_client enroll -u https://peer0:peer0pw@localhost:7054 --enrollment.profile tls --csr.hosts localhost -M "$WORK/ca-tls" &&
    ca_client affiliation add sales.north --force > /dev/null && ca_client affiliation list | grep -o 'sales.north' &&
    ca_client identity modify ann --affiliation sales.north > /dev/null && ca_client identity list | grep -o 'Name: ann.*sales.north, Max' &&
    [ "$(ca_client certificate list --id ann | grep -c 'Serial Number')" = 2 ]
}
client_revokes() {
  ca_client revoke -e ann > /dev/null && ca_client gencrl -M "$ORG1/msp" &&
    openssl crl -in "$ORG1/msp/crls/crl.pem" -CAfile "$DEV/organizations/fabric-ca/org1/ca-cert.pem" -noout &&
    [ "$(openssl crl -in "$ORG1/msp/crls/crl.pem" -noout -text | grep -c 'Serial Number')" = 2 ] &&
    { ca_client enroll -u https://ann:annpw@localhost:7054 -M "$WORK/ca-revoked" 2>&1 || true; } | grep -o 'Error Code: 20'
}
enrolling_sample_runs() { # enrolling_sample_runs APPLICATION WORDS DEV_OPTION...: it writes the words
  local application=$WORK/samples/$1 words=$2 log=$LOGS/sample-${1//\//-}.log
  shift 2
  (cd "$application" && npm install --no-audit --no-fund --omit=optional --omit=dev --ignore-scripts) > "$log" 2>&1 &&
    dev_up "$@" && (cd "$application" && env -i HOME="$HOME" PATH="$PATH" node app.js) >> "$log" 2>&1 &&
    grep -m 1 -o "$words" "$log" && return
  tail -n 3 "$log"
  return 1
}

case_authorities() {
  command -v npm > /dev/null || { row CA1-CA4 "" "not checked" "needs npm"; return; }
  mkdir -p "$DEV"
  if CA_CLIENT=$(PATH=$BIN:$PATH command -v fabric-ca-client); then
    cp -r "$INTEROP/../../examples/assets" "$WORK/ca-assets"
    report CA1 "fabric-ca-client registers and enrols a user, who submits and queries" \
      both dev_up --chaincode "assets=$WORK/ca-assets" -- enrolled_user_submits
    report CA2 "it enrols again and for TLS, and manages identities and affiliations" client_manages_the_registry
    report CA3 "it revokes, and gets the list" client_revokes
  else
    row CA1-CA3 "" "not checked" "needs fabric-ca-client"
  fi
  if [ -d "${FABRIC_SAMPLES:-}" ]; then
    cp -r "$FABRIC_SAMPLES"/{asset-transfer-ledger-queries,test-application} "$WORK/samples"
    report CA4 "asset-transfer-ledger-queries" enrolling_sample_runs asset-transfer-ledger-queries/application-javascript \
      'all tests completed' --couchdb --chaincode ledger=../asset-transfer-ledger-queries/chaincode-javascript --policy "OR('Org1MSP.peer','Org2MSP.peer')"
  else
    row CA4 "" "not checked" "needs FABRIC_SAMPLES"
  fi
  dev_down
}
