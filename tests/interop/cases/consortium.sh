# shellcheck shell=bash
# Twenty organisations with one idle peer each, and no orderer: service discovery must always list all of them. First all
# peers are Grapevine's. Then all but one are Fabric's, which are the control: they lose each other, but not that one.
ORGANISATIONS=20
OBSERVED=peer0.org1
CONSORTIUM=$(seq -f 'peer0.org%g' $ORGANISATIONS)

case_consortium() {
  local name
  # The usual ports of so many organisations would reach those that the system gives to clients.
  # shellcheck disable=SC2317
  port_of() { echo $((BASE + 51 + 10 * ${1##*.org})); }
  make_consortium > "$WORK/up.log" 2>&1 || { cat "$WORK/up.log" >&2; echo up >> "$WORK/failed"; return; }
  for name in $CONSORTIUM; do start_node "$name"; done
  report consortium "$ORGANISATIONS Grapevine peers find each other" until_true 120 each_lists_all
  report consortium "100 answers of their discovery are complete" watch_consortium Grapevine

  for name in $CONSORTIUM; do [ "$name" = $OBSERVED ] || { stop_one "$name"; rm -rf "${DATA:?}/$name"; }; done
  echo $OBSERVED > "$WORK/nodes"
  for name in $CONSORTIUM; do [ "$name" = $OBSERVED ] || { start "$name" && join "$name"; }; done
  report consortium "a Grapevine peer and $((ORGANISATIONS - 1)) of Fabric's find each other" until_true 180 observed_is_known
  report consortium "100 of its answers are complete, and 100 of theirs list it" watch_consortium Fabric
  report consortium "control: Fabric's peers lose each other" control_lost_peers
  for name in $CONSORTIUM; do stop_one "$name"; done
  rm "$WORK/nodes"
}

organisation_yaml() { # organisation_yaml MSP_ID FOLDER FURTHER_KEY
  local rule="{Type: Signature, Rule: \"OR('$1.member')\"}"
  echo "{Name: $1, ID: $1, MSPDir: $2/msp, Policies: {Readers: $rule, Writers: $rule, Admins: $rule, Endorsement: $rule}, $3}"
}
implicit_policies() { # implicit_policies NAME=RULE...
  local policy
  for policy in Readers=Readers Writers=Writers Admins=Admins; do echo -n "${policy%=*}: {Type: ImplicitMeta, Rule: ANY ${policy#*=}}, "; done
  for policy; do echo -n "${policy%=*}: {Type: ImplicitMeta, Rule: ${QUORUM:-ANY} ${policy#*=}}, "; done
}
make_consortium() { # certificates, the genesis block, and the peers' settings; PEERS_EACH is 1 and APPROVING is ANY by default
  local name org tls=$ORD_DIR/tls/server.crt
  mkdir -p "$ART" "$LOGS"
  {
    echo "OrdererOrgs: [{Name: Orderer, Domain: example.com, EnableNodeOUs: true, Specs: [{Hostname: orderer, SANS: [127.0.0.1]}]}]"
    echo "PeerOrgs:"
    for name in $CONSORTIUM; do
      echo "- {Name: ${name#*.}, Domain: ${name#*.}.example.com, EnableNodeOUs: true, Template: {Count: ${PEERS_EACH:-1}, SANS: [localhost, 127.0.0.1]}}"
    done
  } > "$ART/crypto.yaml"
  "$BIN/cryptogen" generate --config "$ART/crypto.yaml" --output "$CRYPTO" || return
  cat "$CRYPTO"/peerOrganizations/*/tlsca/*-cert.pem > "$ART/tlsca-bundle.pem"
  {
    echo "Profiles: {Consortium: {Capabilities: {V2_0: true}, Policies: {$(implicit_policies)},"
    echo "  Orderer: {OrdererType: etcdraft, Capabilities: {V2_0: true}, Policies: {$(implicit_policies BlockValidation=Writers)},"
    echo "    EtcdRaft: {Consenters: [{Host: 127.0.0.1, Port: ${ORDERER#*:}, ClientTLSCert: $tls, ServerTLSCert: $tls}]},"
    echo "    Organizations: [$(organisation_yaml OrdererMSP "$CRYPTO/ordererOrganizations/example.com" "OrdererEndpoints: ['$ORDERER']")]},"
    echo "  Application: {Capabilities: {V2_0: true},"
    echo "    Policies: {$(QUORUM=${APPROVING:-} implicit_policies Endorsement=Endorsement LifecycleEndorsement=Endorsement)}, Organizations: ["
    for name in $CONSORTIUM; do
      org=${name#*.}
      echo "    $(organisation_yaml "${org^}MSP" "$CRYPTO/peerOrganizations/$org.example.com" "AnchorPeers: [{Host: 127.0.0.1, Port: $(port_of "$name")}]"),"
    done
    echo "  ]}}}"
  } > "$ART/configtx.yaml"
  "$BIN/configtxgen" -configPath "$ART" -profile Consortium -channelID "$CHANNEL" -outputBlock "$ART/$CHANNEL.block" || return
  sample_config
  # shellcheck disable=SC2086
  for name in $CONSORTIUM; do set_up "$name" $STANDBY "CORE_PEER_TLS_CLIENTROOTCAS_FILES=$ART/tlsca-bundle.pem"; done
}

listed_by() { discover "$1" peers | jq -r '.[] | select(.LedgerHeight == 1) | .MSPID'; }
lists_all() { [ "$(listed_by "$1" | wc -l)" = $ORGANISATIONS ]; }
each_lists_all() { local name; for name in $CONSORTIUM; do lists_all "$name" || return 1; done; }
observed_is_known() { local name; lists_all $OBSERVED && for name in $CONSORTIUM; do listed_by "$name" | grep -x Org1MSP || return 1; done; }
heartbeats() { total "$(ops $OBSERVED)" gossip_membership_heartbeats; }
has_beaten() { [ "$(heartbeats)" -ge "$1" ]; }

# watch_consortium Grapevine|Fabric: asks five times after each of twenty heartbeats, which span four expiration timeouts.
watch_consortium() {
  local first question other complete=0 with_observed=0 control=0
  first=$(heartbeats)
  for question in $(seq 0 99); do
    until_true 60 has_beaten $((first + 1 + question / 5)) > /dev/null || { echo "the heartbeats have stopped"; return 1; }
    if [ "$1" = Grapevine ]; then
      if lists_all "peer0.org$((1 + question % ORGANISATIONS))"; then complete=$((complete + 1)); fi
      continue
    fi
    if lists_all $OBSERVED; then complete=$((complete + 1)); fi
    other=$(listed_by "peer0.org$((2 + question % (ORGANISATIONS - 1)))")
    if grep -qx Org1MSP <<< "$other"; then with_observed=$((with_observed + 1)); fi
    if [ "$(wc -l <<< "$other")" = $ORGANISATIONS ]; then control=$((control + 1)); fi
  done
  echo "$complete of 100 complete"
  [ "$1" = Grapevine ] || { echo "$with_observed of 100 list it"; echo $control > "$WORK/control"; }
  [ $complete = 100 ] && { [ "$1" = Grapevine ] || [ $with_observed = 100 ]; }
}
control_lost_peers() { echo "$(cat "$WORK/control") of 100 answers of Fabric's peers complete"; [ "$(cat "$WORK/control")" -lt 100 ]; }
