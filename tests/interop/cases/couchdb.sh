# A Fabric peer with CouchDB and Grapevine use one folder in turns, as docs/operate/migration.md describes. After each
# switch, its answers are compared with those of a Fabric peer that never switches. COUCHDB is the folder of a release
# of CouchDB 3, which has bin/couchdb and etc/default.ini.
# shellcheck shell=bash
# shellcheck source=/dev/null
. "$INTEROP/cases/turns.sh"

readonly COUCH_PEER=peer0.org2 COUCH_CONTROL=peer0.org1

case_couchdb() {
  if [ ! -x "${COUCHDB:-}/bin/couchdb" ]; then row couchdb "" "not checked" "no bin/couchdb in COUCHDB"; return; fi
  export FABRIC_NET_PEERS="$COUCH_CONTROL $COUCH_PEER" LEADER=static
  report couchdb "two Fabric peers, each with its own CouchDB" couch_network
  [ ! -s "$WORK/failed" ] && install_clients couchdb || return
  report couchdb "Fabric: a package with an index, writes and purges" both couch_upgrade size -- couch_writes 1
  report couchdb "the switch to Grapevine" couch_switch
  report couchdb "Grapevine: an upgrade with a new index and a placeholder, writes and purges" both couch_upgrade price '{{.host}}' -- couch_writes 2
  report couchdb "the return to Fabric" couch_return
  report couchdb "Fabric: an upgrade with a new index, writes and purges" both couch_upgrade age -- couch_writes 3
  report couchdb "the second switch" couch_switch
  report couchdb "Grapevine: an upgrade with a new index, writes and purges" both couch_upgrade round -- couch_writes 4
  report couchdb "the return after a kill" both kill_hard $COUCH_PEER -- couch_return
  report couchdb "the third switch" couch_switch
  report couchdb "the return without ledgersData, and with an empty CouchDB" both couch_forget -- couch_return
}

couch_address() { echo "127.0.0.1:$(($(port_of "$1") + 3))"; }
couch_is_up() { http_get "$(couch_address "$1")" /_up | grep -q '"ok"'; }

# Usage: start_couchdb PEER. The database is empty. Erlang's node has no name, so that it opens no further port.
start_couchdb() {
  local folder=$WORK/couchdb.$1 address
  address=$(couch_address "$1")
  rm -rf "$folder" && mkdir "$folder"
  printf '%s\n' '+Bd -noinput' '+S 1 +sbwt none +sbwtdcpu none +sbwtdio none' > "$folder/vm.args"
  printf '%s\n' '[couchdb]' 'single_node = true' "database_dir = $folder" "view_index_dir = $folder" '[log]' 'level = warning' \
    '[cluster]' 'n = 1' '[chttpd]' "bind_address = ${address%:*}" "port = ${address#*:}" '[admins]' 'admin = test' > "$folder/local.ini"
  launch "couchdb.$1" env COUCHDB_ARGS_FILE="$folder/vm.args" COUCHDB_INI_FILES="$COUCHDB/etc/default.ini $folder/local.ini" \
    "$COUCHDB/bin/couchdb"
  until_true 120 couch_is_up "$1" > /dev/null || { tail -n 3 "$LOGS/couchdb.$1.log"; return 1; }
}

# A new network stops all recorded processes, so a peer gets its CouchDB afterwards, and rebuilds its state in it.
move_to_couchdb() {
  local prefix=CORE_LEDGER_STATE_COUCHDBCONFIG
  stop_one "$1"
  CORE_PEER_FILESYSTEMPATH=$DATA/$1 as_admin "$1" node rebuild-dbs 2>> "$LOGS/cli.log" || return
  set_up "$1" CORE_LEDGER_STATE_STATEDATABASE=CouchDB "${prefix}_COUCHDBADDRESS=$(couch_address "$1")" \
    ${prefix}_USERNAME=admin ${prefix}_PASSWORD=test CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD=1s
  start_couchdb "$1" && start "$1"
}

couch_network() {
  fresh_network && move_to_couchdb $COUCH_CONTROL && move_to_couchdb $COUCH_PEER || return
  jq '. + ([{name: "own1", policy: "OR(\"Org1MSP.member\")"}, {name: "own2", policy: "OR(\"Org2MSP.member\")"}] +
    ([{name: "shared"}, {name: "brief", blockToLive: 4}] | map(. + {policy: "OR(\"Org1MSP.member\",\"Org2MSP.member\")",
    requiredPeerCount: 1, maxPeerCount: 1})))' "$INTEROP/network/collections/collections.json" > "$WORK/collections.json"
  allow_purges &&
    update orderer '.channel_group.groups.Orderer.values |= (.BatchSize.value.max_message_count = 100 | .BatchTimeout.value.timeout = "2s")' &&
    serves_again $COUCH_PEER > /dev/null && http_get "$(couch_address $COUCH_PEER)" / | grep -o '"version":"[^"]*"'
}

# Usage: couch_upgrade FIELD [HOST]. The new package has the earlier indexes, and one on this field.
couch_upgrade() {
  local package=$WORK/package folder
  for folder in "$package"/META-INF/statedb/couchdb/{,collections/{own1,own2,shared,brief}/}indexes; do
    mkdir -p "$folder"
    jq -n --arg field "$1" '{index: {fields: [$field]}, ddoc: $field, name: $field, type: "json"}' > "$folder/$1.json"
  done
  jq -n --arg address "${2:-127.0.0.1}:${CC_ADDR#*:}" '{address: $address, dial_timeout: "10s"}' > "$package/connection.json"
  (cd "$package" && tar -xzf "$ART/$CC.tgz" && tar -czf code.tar.gz connection.json META-INF &&
    tar -czf "$ART/$CC.tgz" code.tar.gz metadata.json) || return
  as_admin $COUCH_CONTROL lifecycle chaincode calculatepackageid "$ART/$CC.tgz" > "$ART/package-id"
  echo "$1" > "$WORK/index"
  stop_one "$CC"
  start_cc
  installed $COUCH_CONTROL > /dev/null && installed $COUCH_PEER > /dev/null &&
    define "OR('Org1MSP.peer','Org2MSP.peer')" "$WORK/collections.json"
}

couch_client() {
  NODE_NO_WARNINGS=1 node "$WORK/clients/couchdb.mjs" --endpoint "127.0.0.1:$(port_of $COUCH_PEER)" \
    --helper "127.0.0.1:$(port_of $COUCH_CONTROL)" --identity "$(user_dir User1 org2)" --msp Org2MSP --tls-ca "$ART/tlsca-bundle.pem" \
    --timeout 180 --round "$(< "$WORK/round")" --index "$(< "$WORK/index")" "$1" 2>> "$LOGS/clients.log" |
    tee -a "$LOGS/answers.log" | jq -c '.seen // .error' | cut -c 1-600
}

couch_peers_have_met() { discover $COUCH_PEER peers | jq -e 'length == 2'; }
couch_writes() { # couch_writes ROUND
  echo "$1" > "$WORK/round"
  until_true 90 couch_peers_have_met > /dev/null && couch_client write && serves_again $COUCH_PEER > /dev/null && couch_client compare
}

# Grapevine runs without Fabric's builder of services, as in its image, and does that builder's work itself.
couch_start_node() {
  mkdir -p "$WORK/image"
  sed "s|$INTEROP/network/builders/ccaas|$WORK/image/ccaas_builder|" "$FABRIC_CFG_PATH/core.yaml" > "$WORK/image/core.yaml"
  FABRIC_CFG_PATH=$WORK/image CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG='{"host": "127.0.0.1"}' turn_of_node $COUCH_PEER
}

couch_switch() {
  CORE_GRAPEVINE_SHAREDDATAFOLDER=true CORE_PEER_FILESYSTEMPATH=$DATA/$COUCH_PEER CORE_PEER_LOCALMSPID=Org2MSP \
    CORE_LEDGER_STATE_STATEDATABASE=CouchDB "$GRAPEVINE" node prepare >> "$LOGS/prepare.log" 2>&1 || { tail -n 3 "$LOGS/prepare.log"; return 1; }
  couch_start_node && couch_client compare
}

couch_return() { turn_of_fabric $COUCH_PEER && couch_client compare; }

couch_forget() {
  stop_one $COUCH_PEER
  stop_one couchdb.$COUCH_PEER
  rm -r "${DATA:?}/$COUCH_PEER/ledgersData"
  start_couchdb $COUCH_PEER && couch_start_node > /dev/null
}
