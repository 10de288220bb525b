# shellcheck shell=bash
# `grapevine channel config`, `change` and `sign` at Fabric's peers and orderers, while an application runs. Org3 is added
# with a Grapevine peer. Fabric's own tools read the results.
CHANGED=$WORK/changes
LAST_ORDERER=${ORDERERS##* }

case_changes() {
  if ! have_cc; then row changes "" "not checked" "needs chaincode"; return; fi
  mkdir -p "$CHANGED"
  report changes "Org3 is added from its folder, joins a peer, and sets its anchor peer" adds_third_organisation
  report changes "batches, an ACL, a policy and capabilities change, and a repeat makes no block" changes_settings
  report changes "Fabric's tools sign and submit our files, and we take theirs" exchanges_files
  report changes "lasting harm, a stale file, another channel and a plain user are refused" refuses_changes
  report changes "a revoked user stays out after the MSP is replaced" revokes_user
  cp -r "$(user_dir User1 org1)" "$CHANGED/old-user" && ln -s old-user "$CHANGED/user"
  launch application bash -c "$(declare -f run_application); run_application \"\$@\"" - "$GRAPEVINE" "$CHANGED" \
    "127.0.0.1:$(port_of peer0.org2)" "$ORG2_CA" "$CHANNEL" "$CC"
  report changes "Org1's CA and TLS CA are replaced, and its application loses no call" replaces_authorities
  report changes "an orderer's certificates are renewed, and the application goes on" renews_orderer
  report changes "an orderer and its organisation are removed and added again, and it moves" replaces_orderer
  stop_one application
  report changes "Org3 is removed, and added from the JSON of configtxgen" removes_third_organisation
  rm "$WORK/nodes"
}

run_application() { # run_application PROGRAM FOLDER PEER TLS-CA CHANNEL CHAINCODE: appends the outcome of each call to FOLDER/calls
  local user
  while true; do
    user=$(readlink -f "$2/user")
    if CORE_PEER_TLS_CLIENTCERT_FILE=$user/tls/client.crt CORE_PEER_TLS_CLIENTKEY_FILE=$user/tls/client.key "$1" chaincode invoke \
      --address "$3" --tls-root "$4" --msp-id Org1MSP --msp "$user/msp" -c "$5" "$6" put "key$RANDOM" value; then echo valid; else echo failed; fi >> "$2/calls"
  done
}
count_calls() { grep -cx "$1" "$CHANGED/calls" || true; }
has_more_calls() { [ "$(count_calls valid)" -ge "$1" ]; }
application_goes_on() { until_true 90 has_more_calls $(($(count_calls valid) + 2)) > /dev/null || { tail -n 2 "$LOGS/application.log"; return 1; }; }

# as_signer ORGANISATION ARGUMENT...: `grapevine channel` as its administrator. An orderer's administrator has no peer.
as_signer() (
  if [[ $1 = orderer* ]]; then
    local name tls options=()
    tls=$(user_dir Admin "$1")/tls
    for name in $ORDERERS; do set_orderer "$name" && options+=(--orderer "$ORDERER"); done
    set -- "$@" -c "$CHANNEL" "${options[@]}" --orderer-tls-root "$ORD_CA" --msp-id "${1^}MSP" --msp "${tls%/tls}/msp" \
      --client-cert "$tls/client.crt" --client-key "$tls/client.key"
  else
    cli_env "$1" "127.0.0.1:$(port_of "peer0.$1")" "$(peer_dir "peer0.$1")/tls/ca.crt"
  fi
  echo "\$ ${*}" >> "$LOGS/changes.log"
  "$GRAPEVINE" channel "${@:2}" < /dev/null 2> "$CHANGED/said"
  status=$?
  cat "$CHANGED/said" >> "$LOGS/changes.log"
  exit "$status"
)
answers_with() { # answers_with STATUS PATTERN ORGANISATION ARGUMENT...
  local status=0
  as_signer "${@:3}" > "$CHANGED/out" || status=$?
  [[ $status = "$1" && $(cat "$CHANGED/out" "$CHANGED/said") =~ $2 ]] || { echo "status $status of ${*:3}: $(tail -n 3 "$CHANGED/said")"; return 1; }
}
# change ORGANISATION ARGUMENT...: proposes, and has the first missing organisation sign until a block has the change.
change() {
  local status=0 next
  as_signer "$1" change "${@:2}" --out "$CHANGED/update.pb" --yes --json > "$CHANGED/out" || status=$?
  while [ $status = 2 ]; do
    next=$(jq -r '.missing[0] | rtrimstr("MSP") | ascii_downcase' "$CHANGED/out") status=0
    as_signer "$next" sign "$CHANGED/update.pb" --yes --json > "$CHANGED/out" || status=$?
  done
  [ $status = 0 ] || { echo "${*:2}: $(tail -n 3 "$CHANGED/said")"; return 1; }
}
configuration() { # configuration JQ-FILTER: of the channel's group, as Fabric's tools read it
  fetch_config "$CHANGED/config.block" &&
    "$BIN/configtxlator" proto_decode --type common.Block --input "$CHANGED/config.block" |
    jq -ce ".data.data[0].payload.data.config | .sequence as \$sequence | .channel_group | $1"
}
is_configured() { until_true 20 configuration "$1" > /dev/null || { echo "not configured: $1"; return 1; }; }
# shellcheck disable=SC2016
sequence_now() { configuration '$sequence'; }
generate_organisation() { # generate_organisation NUMBER FOLDER
  echo "PeerOrgs: [{Name: Org$1, Domain: org$1.example.com, EnableNodeOUs: true, Template: {Count: 2, SANS: [127.0.0.1]}, Users: {Count: 1}}]" \
    > "$CHANGED/crypto.yaml"
  "$BIN/cryptogen" generate --config "$CHANGED/crypto.yaml" --output "$2" > /dev/null
}
user_reads() ( # user_reads MSPID USER-FOLDER: at Org2's peer, with Org2's TLS client certificate
  cli_env org2 "127.0.0.1:$(port_of peer0.org2)" "$ORG2_CA"
  CORE_PEER_LOCALMSPID=$1 CORE_PEER_MSPCONFIGPATH=$2/msp "$BIN/peer" chaincode query -C "$CHANNEL" -n qscc -x \
    -c "{\"Args\": [\"GetChainInfo\", \"$CHANNEL\"]}" >> "$LOGS/cli.log" 2>&1
)

adds_third_organisation() {
  generate_organisation 3 "$CRYPTO" && cat "$CRYPTO"/peerOrganizations/*/tlsca/*-cert.pem > "$ART/tlsca-bundle.pem" &&
    change org1 add-org "Org3MSP=$(user_dir Admin org3)/msp" && not grep -qa 'PRIVATE KEY' "$CHANGED/update.pb" || return
  # shellcheck disable=SC2086
  set_up peer0.org3 $STATIC "CORE_PEER_TLS_CLIENTROOTCAS_FILES=$ART/tlsca-bundle.pem"
  start_node peer0.org3 && until_true 60 as_signer org3 config > /dev/null && change org3 anchor-peer "127.0.0.1:$(port_of peer0.org3)" &&
    is_configured ".groups.Application.groups.Org3MSP.values.AnchorPeers.value.anchor_peers[0].port == $(port_of peer0.org3)" &&
    as_signer orderer1 config --json | jq -ce '[.organizations[].mspId] | select(index("Org3MSP"))'
}

changes_settings() {
  local sequence values=.groups.Orderer.values
  change org3 batch-timeout 300ms && change orderer1 batch-size 25 --max-bytes 8MB &&
    change org1 policy /Channel/Application/Auditors "OR('Org1MSP.admin','Org3MSP.member')" &&
    change org3 acl qscc/GetBlockByHash /Channel/Application/Auditors && change org2 capability application V2_5 || return
  if [[ ${fabric_version:-} = v3* ]]; then change org1 capability channel V3_0 && is_configured .values.Capabilities.value.capabilities.V3_0 || return; fi
  [ "$BFT" = 0 ] || is_configured "$values.ConsensusType.value.metadata.request_batch_max_interval == \"300ms\"" || return
  is_configured "$values.BatchTimeout.value.timeout == \"300ms\" and $values.BatchSize.value.absolute_max_bytes == 8388608 and
    (.groups.Application | .policies.Auditors and .values.ACLs.value.acls[\"qscc/GetBlockByHash\"] and .values.Capabilities.value.capabilities.V2_5)" &&
    sequence=$(sequence_now) && answers_with 0 already org1 change batch-size 25 &&
    answers_with 0 already org1 change policy /Channel/Application/Org1MSP/Writers "OR('Org1MSP.admin', 'Org1MSP.client')" &&
    [ "$(sequence_now)" = "$sequence" ] && echo "sequence $sequence"
}

exchanges_files() {
  local file=$CHANGED/exchanged.pb rule=.groups.Application.policies.Auditors.policy.value.rule
  answers_with 2 'Org2MSP.*Org3MSP' org1 change policy /Channel/Application/Auditors 'ANY Admins' --out "$file" &&
    submit_update "$file" org3 org2 >> "$LOGS/cli.log" 2>&1 && is_configured "$rule == \"ANY\"" || return
  # A file that Fabric's tools have made and signed enough is submitted by one of its signers.
  configuration '{channel_group: .}' > "$CHANGED/old.json" && jq ".channel_group$rule = \"ALL\"" "$CHANGED/old.json" > "$CHANGED/new.json" &&
    "$BIN/configtxlator" proto_encode --type common.Config --input "$CHANGED/old.json" --output "$CHANGED/old.pb" &&
    "$BIN/configtxlator" proto_encode --type common.Config --input "$CHANGED/new.json" --output "$CHANGED/new.pb" &&
    "$BIN/configtxlator" compute_update --channel_id "$CHANNEL" --original "$CHANGED/old.pb" --updated "$CHANGED/new.pb" --output "$file" &&
    answers_with 2 '\+ ALL Admins' org3 sign "$file" --yes && as_org org2 channel signconfigtx -f "$file" &&
    answers_with 0 'signed by.*Org3MSP.*Org2MSP' org3 sign "$file" --yes && is_configured "$rule == \"ALL\""
}

refuses_changes() {
  local file=$CHANGED/refused.pb sum
  answers_with 2 '' org1 change policy /Channel/Application/Auditors 'ANY Readers' --out "$file" && sum=$(cksum < "$file") &&
    answers_with 1 'not for other' org2 sign "$file" -c other --yes && answers_with 1 'needs confirmation' org2 sign "$file" &&
    answers_with 1 'is no administrator' org2 sign "$file" --yes --msp "$(user_dir User1 org2)/msp" &&
    change org2 policy /Channel/Application/Auditors 'ANY Writers' && answers_with 1 'does not fit' org2 sign "$file" --yes &&
    answers_with 1 'only --force' org1 change capability application V9_9 --yes --out "$file" &&
    answers_with 1 'below twice' org1 change batch-size --max-bytes 20KB --yes --out "$file" &&
    answers_with 1 'needs confirmation.*refuses everybody' org1 change acl peer/Propose Missing --out "$file" &&
    [ "$(cksum < "$file")" = "$sum" ] && echo "the file is unchanged"
}

revokes_user() {
  local own=$CRYPTO/peerOrganizations/org3.example.com user
  user=$(user_dir User1 org3)
  printf '[ca]\ndefault_ca=own\n[own]\ndatabase=%s\ndefault_md=sha256\ncrl_extensions=list\n[list]\nauthorityKeyIdentifier=keyid\n' \
    "$CHANGED/index" > "$CHANGED/ca.cnf"
  local ca=(openssl ca -config "$CHANGED/ca.cnf" -cert "$own"/ca/*-cert.pem -keyfile "$own/ca/priv_sk")
  : > "$CHANGED/index"
  { "${ca[@]}" -revoke "$user"/msp/signcerts/* && "${ca[@]}" -gencrl -crldays 9 -out "$CHANGED/crl.pem"; } >> "$LOGS/cli.log" 2>&1 &&
    user_reads Org3MSP "$user" && answers_with 1 'would revoke nothing' org2 change revoke "$CHANGED/crl.pem" &&
    change org3 revoke "$CHANGED/crl.pem" && until_true 20 not user_reads Org3MSP "$user" &&
    cp -r "$own/msp" "$CHANGED/msp3" && sed -i /Certificate:/d "$CHANGED/msp3/config.yaml" && change org3 msp "$CHANGED/msp3" &&
    is_configured '.groups.Application.groups.Org3MSP.values.MSP.value.config |
      (.revocation_list | length) == 1 and .fabric_node_ous.admin_ou_identifier.certificate == ""' && not user_reads Org3MSP "$user"
}

replaces_authorities() {
  local own=$CRYPTO/peerOrganizations/org1.example.com new=$CHANGED/new/peerOrganizations/org1.example.com old=$CHANGED/old name
  generate_organisation 1 "$CHANGED/new" && application_goes_on &&
    answers_with 0 'no longer pinned' org1 change add-ca "$new"/ca/*-cert.pem && change org1 add-ca "$new"/tlsca/*-cert.pem --tls &&
    answers_with 1 'no signer would still be an administrator' org1 change remove-ca "$own"/ca/*-cert.pem --yes &&
    until_true 20 user_reads Org1MSP "$new/users/User1@org1.example.com" > /dev/null || return
  mv "$own" "$old" && mv "$new" "$own" && cat "$ORG1_CA" >> "$ART/tlsca-bundle.pem" && application_goes_on &&
    ln -sfn "$(user_dir User1 org1)" "$CHANGED/next" && mv -T "$CHANGED/next" "$CHANGED/user" || return
  for name in peer0.org1 peer1.org1; do stop_one $name && start $name || return; done
  application_goes_on && change org1 remove-ca "$old"/ca/*-cert.pem && change org1 remove-ca "$old"/tlsca/*-cert.pem &&
    until_true 20 not user_reads Org1MSP "$CHANGED/old-user" > /dev/null && application_goes_on && wait_heights > /dev/null &&
    echo "$(count_calls valid) valid calls, $(count_calls failed) failed" && [ "$(count_calls failed)" = 0 ]
}

reissue() { # reissue CERTIFICATE KEY CA-FOLDER: replaces the certificate by one with the same subject, names and key
  openssl x509 -x509toreq -in "$1" -key "$2" -copy_extensions copyall |
    openssl x509 -req -copy_extensions copyall -CA "$3"/*-cert.pem -CAkey "$3/priv_sk" -set_serial "1$RANDOM" -days 99 -out "$1.new" &&
    mv "$1.new" "$1"
} 2>> "$LOGS/cli.log"
orderer_follows() { # orderer_follows NAME: it gets the blocks of further calls
  local height
  height=$(metric "$ORDERER_OPS" ledger_blockchain_height)
  (set_orderer "$1" && until_true 90 metric_reaches "$ORDERER_OPS" ledger_blockchain_height $((height + 3)) > /dev/null) ||
    { echo "$1 does not follow: $(tail -n 1 "$LOGS/$1.log")"; return 1; }
}
read_last_orderer() { # sets address, admin, folder and certificates, which the caller declares
  read -r address admin folder < <(set_orderer "$LAST_ORDERER" && echo "$ORDERER $ORDERER_ADMIN $ORD_DIR")
  certificates=(--tls-cert "$folder/tls/server.crt")
  [ "$BFT" = 0 ] || certificates+=(--identity "$folder"/msp/signcerts/*)
}

renews_orderer() {
  local address admin folder certificates failed
  read_last_orderer
  failed=$(count_calls failed)
  reissue "$folder/tls/server.crt" "$folder/tls/server.key" "$folder/../../tlsca" &&
    reissue "$folder"/msp/signcerts/* "$folder/msp/keystore/priv_sk" "$folder/../../ca" &&
    change orderer1 orderer renew "$address" "${certificates[@]}" && application_goes_on &&
    stop_one "$LAST_ORDERER" && start_orderer "$LAST_ORDERER" && orderer_follows "$LAST_ORDERER" &&
    as_signer org2 config --json | jq -ce --arg address "$address" '.certificates[0] | select(.owner == $address) | {use, daysLeft}' &&
    echo "$(($(count_calls failed) - failed)) calls failed"
}

replaces_orderer() {
  local address admin folder certificates
  read_last_orderer
  change org2 orderer remove "$address" && stop_one "$LAST_ORDERER" && rm -r "${DATA:?}/$LAST_ORDERER" && application_goes_on &&
    change org2 remove-org "${LAST_ORDERER^}MSP" --ordering && application_goes_on &&
    change org2 add-org "${LAST_ORDERER^}MSP=$folder/../../msp" --ordering --endpoint "$address" &&
    change org2 orderer add "$address" "${certificates[@]}" && is_configured ".groups.Orderer.groups.${LAST_ORDERER^}MSP" &&
    start_orderer "$LAST_ORDERER" && wait_port "$admin" 30 &&
    as_admin peer0.org2 channel fetch config "$CHANGED/config.block" -c "$CHANNEL" >> "$LOGS/cli.log" 2>&1 &&
    "$BIN/osnadmin" channel join -o "$admin" --ca-file "$ORD_CA" --client-cert "$folder/tls/server.crt" --client-key "$folder/tls/server.key" \
      -c "$CHANNEL" -b "$CHANGED/config.block" | grep -q 'Status: 201' && orderer_follows "$LAST_ORDERER" &&
    change org2 orderer move "$address" "localhost:${address##*:}" && orderer_follows "$LAST_ORDERER" &&
    is_configured ".groups.Orderer.groups.${LAST_ORDERER^}MSP.values.Endpoints.value.addresses == [\"localhost:${address##*:}\"]" &&
    echo "$(count_calls valid) valid calls, $(count_calls failed) failed"
}

removes_third_organisation() {
  local admin name policies=''
  admin=$(user_dir Admin org3)
  for name in Readers Writers Admins Endorsement; do policies+="$name: {Type: Signature, Rule: \"OR('Org3MSP.admin', 'Org3MSP.peer')\"}, "; done
  echo "Organizations: [{Name: Org3, ID: Org3MSP, MSPDir: '$admin/msp', Policies: {$policies}}]" > "$CHANGED/configtx.yaml"
  "$BIN/configtxgen" -configPath "$CHANGED" -printOrg Org3 > "$CHANGED/org3.json" 2>> "$LOGS/cli.log" &&
    answers_with 2 '' org1 change remove-org Org3MSP --out "$CHANGED/update.pb" && answers_with 0 'has the change' org3 sign "$CHANGED/update.pb" --yes &&
    until_true 20 not user_reads Org3MSP "$admin" > /dev/null && change org2 add-org "$CHANGED/org3.json" && until_true 20 user_reads Org3MSP "$admin"
}
