# Service discovery by a node: the answers of a Fabric peer, and applications that know the node alone find everything. By
# Fabric's program `discover` and the client library fabric-network, from npm.

case_discovery() {
  local node=peer2.org1 endpoint
  endpoint=127.0.0.1:$(port_of $node)
  LISTED=false
  start_node $node
  report 45 "peers: the same at the node as at peer0.org1, the node among them" \
    both until_true 60 discovered $node "$endpoint" "$(height_of peer0.org1)" -- until_true 30 same_answer $node . peers
  LISTED=true
  report 46 "config: the same" same_answer $node . config
  if have_cc; then
    report 47 "endorsers: the same layouts, and the node for _lifecycle alone" same_endorsers $node "$endpoint"
  else
    row 47 "" "not checked" "no chaincode"
  fi
  report 48 "peers without a channel: the same for an administrator, denied to a client" both \
    same_answer_without_channel $node -- denied_without_channel $node
  if ! have_cc || ! command -v npm > /dev/null; then row 49 "" "not checked" "needs chaincode and npm"; return; fi
  [ -d "$WORK/clients" ] || cp -r "$INTEROP/clients" "$WORK/clients"
  (cd "$WORK/clients" && npm ci --omit=optional --silent) > "$LOGS/npm.log" 2>&1 ||
    { row 49 "" "not checked" "npm: $(tail -n 1 "$LOGS/npm.log")"; return; }
  report 13 "an explorer finds MSPs, orderers and peers" client explorer.mjs "$endpoint" discovery
  report 49 "fabric-network, whose profile names the node alone, queries and submits" \
    client legacy.mjs "$endpoint" connect evaluate submit private-submit
  report 11 "and is told of conflicts" client legacy.mjs "$endpoint" conflict
}

# Peers in order of endpoint; groups are named by their endorsers, since their names are arbitrary.
PEERS_IN_ORDER='sort_by(.Endpoint) | map(.Chaincodes = (.Chaincodes // [] | sort))'
ENDORSERS_IN_ORDER='map(.EndorsersByGroups as $groups | {Chaincode, Layouts: (.Layouts
  | map(.quantities_by_group | to_entries | map({needed: .value, of: ($groups[.key] | map({Endpoint, MSPID, Identity}) | sort)}) | sort) | unique)})'

same_answer() { # same_answer NODE FILTER ARGUMENTS OF discover...
  local node=$1 filter=$2 name
  shift 2
  [ "$1" != peers ] || filter=$PEERS_IN_ORDER
  for name in $node peer0.org1; do
    discover $name "$@" | jq -S "$filter" > "$WORK/answer.$name" && [ -s "$WORK/answer.$name" ] || { echo "$name does not answer $*"; return 1; }
  done
  diff "$WORK/answer.peer0.org1" "$WORK/answer.$node" > "$WORK/answer.diff" || { head -n 5 "$WORK/answer.diff"; return 1; }
  echo "$*: $(wc -c < "$WORK/answer.$node") bytes"
}
same_endorsers() { # same_endorsers NODE ENDPOINT
  local node=$1 arguments
  for arguments in "" "--collection $CC:colorg1" "--collection $CC:colpush,colorg1" "--collection $CC:colorg1 --noPrivateReads $CC" \
    "--chaincode _lifecycle"; do
    # shellcheck disable=SC2086
    same_answer "$node" "$ENDORSERS_IN_ORDER" endorsers --chaincode $CC $arguments || return 1
    [[ $arguments = *_lifecycle* ]] || not grep -q "$2" "$WORK/answer.$node" || { echo "the node is among them"; return 1; }
  done
}
same_answer_without_channel() { CHANNEL='' same_answer "$1" . peers; }
denied_without_channel() { # denied_without_channel NODE: to a client who may ask about the channel
  AS=User1 discover "$1" peers | jq -e 'length > 0' && ! AS=User1 CHANNEL='' discover "$1" peers
}
client() { # client PROGRAM ENDPOINT CHECKS... : evidence is what each check saw
  local program=$1 endpoint=$2 status
  shift 2
  (cd "$WORK/clients" && NODE_NO_WARNINGS=1 node "$program" --endpoint "$endpoint" --identity "$(user_dir User1 org1)" "$@") \
    > "$WORK/client.out" 2>> "$LOGS/clients.log"
  status=$?
  jq -r '"\(.check): \(if .ok then .seen // "passed" else .error end | tostring)"' "$WORK/client.out" | cut -c1-200
  return $status
}
