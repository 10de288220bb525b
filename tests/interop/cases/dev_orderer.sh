# Fabric's peers and tools with `grapevine orderer start` in the place of Fabric's orderer. The network's start has
# already joined it by osnadmin, and has defined and invoked the chaincode through it.

osnadmin() { # osnadmin STATUS ARGUMENTS... : passes if the orderer answers with that status
  local status=$1 answer
  shift
  answer=$("$BIN/osnadmin" channel "$@" -o "$ORDERER_ADMIN" --ca-file "$ORD_CA" \
    --client-cert "${CLIENT:-$ORD_DIR/tls/server}.crt" --client-key "${CLIENT:-$ORD_DIR/tls/server}.key" 2>&1)
  tr -d '\t' <<< "$answer" | paste -sd ' ' | cut -c 1-200
  grep -q "^Status: $status" <<< "$answer"
}
foreign_admin_is_refused() { ! CLIENT=$(user_dir Admin org1)/tls/client osnadmin '' list; }
fetched_config_has() { # fetched_config_has COUNT: as max_message_count
  fetch_config "$WORK/config.block" && "$BIN/configtxlator" proto_decode --type common.Block --input "$WORK/config.block" |
    jq -e -r --argjson n "$1" 'select(.data.data[0].payload.data.config.channel_group.groups.Orderer.values.BatchSize.value.max_message_count == $n) |
      "block \(.header.number)"'
}
fetched_genesis_is_whole() {
  as_org org1 channel fetch 0 "$WORK/0.block" -c $CHANNEL $(ord_flags org1) >> "$LOGS/cli.log" 2>&1 &&
    cmp "$WORK/0.block" "$ART/$CHANNEL.block" && echo "equal to configtxgen's, byte for byte"
}
update_is_refused() {
  ! cut_by org1 3 > /dev/null && tail -n 1 "$LOGS/cli.log" | grep -o 'BAD_REQUEST.*BatchSize not satisfied'
}
cut_by() { update "$1" ".channel_group.groups.Orderer.values.BatchSize.value.max_message_count = $2"; }
killed_under_load() {
  local before
  before=$(height_of peer0.org1)
  load 300 -wait=false > /dev/null &
  until_true 60 has_grown peer0.org1 $((before + 2)) > /dev/null
  kill_hard orderer
  wait $!
  restart orderer
}
has_grown() { [ "$(height_of "$1")" -gt "$2" ]; }

case_dev_orderer() {
  local organization=.channel_group.groups.Application.groups.Org1MSP
  # shellcheck disable=SC2086
  report D1 "Fabric's peers follow it, and find all transactions valid" both load 50 -- same_chains 40 $PEERS
  report D2 "peer channel fetch 0" fetched_genesis_is_whole
  report D3 "peer channel update, then peer channel fetch config" both cut_by orderer 7 -- fetched_config_has 7
  report D3 "an update of anchor peers, which the peers derive again" \
    update org1 "$organization.values.AnchorPeers.value.anchor_peers += [{host: \"127.0.0.1\", port: $(port_of peer1.org1)}]"
  report D3 "an update by the wrong organisation is refused" update_is_refused
  report D4 "it is killed under load and started again" killed_under_load
  # shellcheck disable=SC2086
  report D4 "the peers go on" both load 20 -- same_chains 60 $PEERS
  report D5 "osnadmin channel list" osnadmin 200 list -c $CHANNEL
  report D5 "a second join" osnadmin 405 join -c $CHANNEL -b "$ART/$CHANNEL.block"
  report D5 "a certificate of another CA does not get in" foreign_admin_is_refused
  if [[ $fabric_version != ?(v)2.* ]]; then
    report D5 "osnadmin channel fetch" both osnadmin 200 fetch -c $CHANNEL --blockID config --outputfile "$WORK/newest.block" -- \
      both fetch_config "$WORK/config.block" -- cmp "$WORK/newest.block" "$WORK/config.block"
  fi
  report D5 "remove, and join again" both osnadmin 204 remove -c $CHANNEL -- osnadmin 201 join -c $CHANNEL -b "$ART/$CHANNEL.block"
}
