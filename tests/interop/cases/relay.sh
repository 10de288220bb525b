# An unmodified Fabric peer takes a node for its orderer. The one orderer has two
# addresses in the channel, so that a peer can have both overridden, or one.

case_relay() {
  local node=peer2.org1 peer=peer3.org1 other=localhost:${ORDERER##*:}
  if ! command -v node > /dev/null; then row relay "" "not checked" "needs node"; return; fi
  update orderer ".channel_group.groups.Orderer.groups.OrdererOrg.values.Endpoints.value.addresses = [\"$ORDERER\", \"$other\"]"
  launch forwarder node -e "$FORWARDER" "$((BASE + 998))" "${ORDERER##*:}"
  wait_port "127.0.0.1:$((BASE + 998))" 10
  # shellcheck disable=SC2086
  set_up $node $STATIC $RELAY
  sed "s|^\( *\)addressOverrides: *$|&\n\1  - {from: \"$ORDERER\", to: \"127.0.0.1:$((BASE + 998))\", caCertsFile: $ORD_CA}\n\1  - {from: \"$other\", to: \"127.0.0.1:$((BASE + 998))\", caCertsFile: $ORD_CA}|" \
    "$FABRIC_CFG_PATH/core.yaml" > "$WORK/settings/$node.yaml"
  start_node $node
  until_true 60 equal_chains $node peer0.org1 > /dev/null
  report relay "grapevine relay check finds nothing in the way" until_true 30 gv $node relay check

  relayed $peer 2
  start $peer && join $peer
  report "14, 17" "a Fabric peer that has every orderer's address overridden, with mutual TLS, begins with nothing" same_chains 60 $peer $node peer0.org1
  report 14 "and follows under load" both load 500 -- same_chains 60 $peer $node peer0.org1
  report 14 "its blocks come from the node" gave_all_to $node $peer
  report 24 "peer channel fetch newest -o NODE" fetched_from $node
  report 25 "transactions reach the orderer through the node: peer chaincode invoke -o NODE" invoked_by $node
  gateway_submits 25 "submits at the gateway of that peer" $node $peer

  stop_one $peer
  relayed $peer 1
  start_at_node $node $peer
  report 18 "one address is overridden; the node loses its orderer: the peer is sent away and goes on elsewhere" left_after_cut $node $peer
  gateway_submits 26 "submits at its gateway go to the other orderer" "" $peer
  launch forwarder node -e "$FORWARDER" "$((BASE + 998))" "${ORDERER##*:}"
  report 18 "the node reaches its orderer again and takes peers" until_true 60 gv $node relay check
  stop_one $peer
  start_at_node $node $peer
  relayed $peer 2
  disturb; stop_one $node -KILL
  report 15 "the node is killed: the peer goes on elsewhere" both load 20 -- same_chains 40 $peer peer0.org1
  stop_one $peer

  # It has nothing but the genesis block, and gets no more for now.
  stop_one forwarder
  rm -rf "${DATA:?}/$node"
  # shellcheck disable=SC2086
  set_up $node $STATIC $RELAY CORE_PEER_GOSSIP_STATE_ENABLED=false
  start_node $node
  mark
  start $peer
  report 19 "the node has fewer blocks than the peer: it is sent away" until_true 20 logged $node "refused with NOT_FOUND: start_above_height"
  launch forwarder node -e "$FORWARDER" "$((BASE + 998))" "${ORDERER##*:}"
  report 19 "and accepted when the node has caught up" both load 20 -- same_chains 60 $peer $node peer0.org1
  stop_one $peer

  relayed $peer 1 "$ORG2_CA"
  report 16 "the node's certificate is of another CA than the override says: the peer goes on with the other orderer" never_at_node $node $peer
  stop_one $peer; stop_one forwarder
  rm -rf "${DATA:?}/$peer"
}

# shellcheck disable=SC2016
FORWARDER='const net = require("net"), [port, to] = process.argv.slice(-2);
net.createServer((client) => {
  const server = net.connect(to, "127.0.0.1");
  for (const [one, other] of [[client, server], [server, client]]) one.on("error", () => {}).on("close", () => other.destroy()).pipe(other);
}).listen(port, "127.0.0.1");'

# relayed NAME COUNT [CA]: from its next start on the peer has the first COUNT overrides that relay check prints.
relayed() {
  local folder=$WORK/relayed-$1
  mkdir -p "$folder"
  gv "$node" relay check --ca-file "${3:-$ORG1_CA}" | sed '1,/^    addressOverrides:$/d' | head -n $(($2 * 3)) | sed 's/^/    /' > "$WORK/overrides"
  sed "/^ *addressOverrides: *$/r $WORK/overrides" "$FABRIC_CFG_PATH/core.yaml" > "$folder/core.yaml"
  # shellcheck disable=SC2086
  set_up "$1" $STATIC FABRIC_CFG_PATH="$folder"
}
gave_all_to() { # gave_all_to NODE PEER
  local sent height
  sent=$(sent_by "$1") height=$(height_of "$2")
  echo "$sent blocks sent, height $height"
  [ "$sent" -ge $((height - 1)) ]
}
fetched_from() {
  # shellcheck disable=SC2046
  as_org org1 channel fetch newest "$WORK/fetched.block" -c $CHANNEL $(ord_flags org1 | sed "s/$ORDERER/127.0.0.1:$(port_of "$1")/; s#$ORD_CA#$ORG1_CA#") >> "$LOGS/cli.log" 2>&1
  newest_block
  echo "$(wc -c < "$WORK/fetched.block") bytes, the orderer's newest has $(wc -c < "$WORK/newest.block")"
  cmp "$WORK/fetched.block" "$WORK/newest.block"
}
relayed_by() { http_get "$(ops "$1")" /metrics | awk '/^grapevine_relayed_envelopes.*200/ {print $2}'; }
invoked_by() {
  local height
  height=$(height_of peer0.org1)
  # shellcheck disable=SC2046
  as_admin peer0.org1 chaincode invoke $(ord_flags org1 | sed "s/$ORDERER/127.0.0.1:$(port_of "$1")/; s#$ORD_CA#$ORG1_CA#") -C $CHANNEL -n $CC \
    -c '{"Args":["put","relayed","v"]}' --waitForEvent >> "$LOGS/cli.log" 2>&1 || return 1
  echo "height $height, then $(height_of peer0.org1); the node has passed on $(relayed_by "$1")"
  [ "$(height_of peer0.org1)" -gt "$height" ] && [ "$(relayed_by "$1")" -ge 1 ]
}
# gateway_submits ITEM WHAT NODE PEER: NODE must have passed all of them on, if there is one.
gateway_submits() {
  if ! have_cc || ! command -v npm > /dev/null; then row "$1" "$2" "not checked" "needs chaincode and npm"; return; fi
  if [ ! -d "$WORK/clients" ]; then
    cp -r "$INTEROP/clients" "$WORK/clients"
    (cd "$WORK/clients" && npm ci --omit=optional --silent) > "$LOGS/npm.log" 2>&1 ||
      { row "$1" "$2" "not checked" "npm: $(tail -n 1 "$LOGS/npm.log")"; return; }
  fi
  report "$1" "$2" submitted_through "$3" "$4"
}
submitted_through() {
  local before=0 after=20
  [ -z "$1" ] || before=$(relayed_by "$1")
  (cd "$WORK/clients" && SUBMITS=20 NODE_NO_WARNINGS=1 node submits.mjs --endpoint "127.0.0.1:$(port_of "$2")" --identity "$(user_dir User1 org1)" \
    gateway-public) > "$WORK/submits.relay" 2>> "$LOGS/submits.log" || { cat "$WORK/submits.relay"; return 1; }
  [ -z "$1" ] || after=$(relayed_by "$1")
  jq -r '"\(.seen.succeeded) of 20, median \(.seen.ms.median) ms"' "$WORK/submits.relay"
  [ $((after - before)) -ge 20 ] || { echo "the node passed on $((after - before))"; return 1; }
}
# start_at_node NODE PEER: a peer chooses among its orderers by chance.
start_at_node() {
  local before tries
  for tries in {1..12}; do
    before=$(total "$(ops "$1")" deliver_streams_opened)
    start "$2"
    if until_true 8 opened_more "$1" "$before" > /dev/null; then return; fi
    stop_one "$2"
  done
  echo "the peer did not choose the node in $tries starts"
  return 1
}
opened_more() { [ "$(total "$(ops "$1")" deliver_streams_opened)" -gt "$2" ]; }
never_at_node() {
  local sent
  sent=$(sent_by "$1")
  start "$2" && load 20 && same_chains 40 "$2" peer0.org1 || return 1
  echo "the node sent it $(($(sent_by "$1") - sent)) blocks"
  [ "$(sent_by "$1")" = "$sent" ]
}
left_after_cut() {
  local start=$SECONDS
  disturb; stop_one forwarder
  until_true 60 not gv "$1" relay check > /dev/null
  until_true 60 sends_away "$1" || return 1
  echo "after $((SECONDS - start)) s peers are sent away"
  load 20 && same_chains 40 "$2" peer0.org1
}
sends_away() { [ "$(metric "$(ops "$1")" grapevine_relay_supplied)" = 0 ]; }
