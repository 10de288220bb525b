# shellcheck shell=bash
# `grapevine explore` and `tx` at Fabric's peer and at a node, also as a user whom the channel's ACLs restrict.
EXPLORED="peer0.org1 peer2.org1"

case_explore() {
  local name
  # shellcheck disable=SC2086
  set_up peer2.org1 $STATIC
  start_node peer2.org1
  report explore "two approvals in one block conflict on a private key" make_conflict
  for name in $EXPLORED; do
    report explore "$(kind "$name"): every view answers, or says why it cannot" exploring "$name" User1 org1 shows_views
    report explore "$(kind "$name"): a member gets the private key's name" exploring "$name" User1 org1 shows_conflict true
    report explore "$(kind "$name"): another organisation gets only its hash" exploring "$name" User1 org2 shows_conflict false
  done
  report explore "ACLs keep streams, definitions and the configuration for administrators" \
    restrict event/Block event/FilteredBlock cscc/GetChannelConfig _lifecycle/QueryChaincodeDefinitions
  for name in $EXPLORED; do
    report explore "$(kind "$name"): a user still gets blocks, and the other views are refused" exploring "$name" User1 org1 shows_only_blocks
  done
  report explore "ACLs keep blocks for administrators, too" restrict qscc/GetBlockByNumber qscc/GetBlockByTxID
  for name in $EXPLORED; do
    report explore "$(kind "$name"): a user gets refusals instead of empty lists" exploring "$name" User1 org1 shows_refusals
    report explore "$(kind "$name"): an administrator gets every view" exploring "$name" Admin org1 shows_views
  done
}

update_channel() { "$INTEROP/network/config-update.sh" "$@" && until_true 120 node_is_current; }
node_is_current() { metric_reaches "$(ops peer2.org1)" grapevine_shown_height "$(height peer0.org1)"; }
restrict() { # restrict RESOURCE...
  local resource filter=.
  for resource; do
    filter+=" | .channel_group.groups.Application.values.ACLs.value.acls[\"$resource\"] = {policy_ref: \"/Channel/Application/Org1MSP/Admins\"}"
  done
  update_channel org1,org2 "$filter | .channel_group.groups.Application.values.ACLs.mod_policy = \"Admins\""
}

# The block is cut by its second transaction. An approval is private data of its organisation.
make_conflict() {
  local version block
  update_channel orderer '.channel_group.groups.Orderer.values |= (.BatchTimeout.value.timeout = "10m" | .BatchSize.value.max_message_count = 2)' || return
  block=$(height peer0.org1)
  echo "$block" > "$WORK/conflict"
  for version in 1 2; do
    # shellcheck disable=SC2046
    as_admin peer0.org1 lifecycle chaincode approveformyorg $(ord_flags org1) -C "$CHANNEL" -n disputed -v $version --sequence 1 --waitForEvent=false \
      >> "$LOGS/cli.log" 2>&1 || return
  done
  wait_heights $((block + 1)) && until_true 120 node_is_current
}

exploring() { # exploring PEER USER ORGANISATION CHECK...: runs the check while that user explores the peer; `report` gives it a subshell
  PEER=$1 BLOCK=$(cat "$WORK/conflict")
  cli_env "$3" "127.0.0.1:$(port_of "$1")" "$(peer_dir "$1")/tls/ca.crt"
  CORE_PEER_MSPCONFIGPATH=$(user_dir "$2" "$3")/msp
  export CORE_PEER_MSPCONFIGPATH
  launch explore "$GRAPEVINE" explore -c "$CHANNEL" --address "$CORE_PEER_ADDRESS"
  local status=0
  poll 30 grep -qs token= "$LOGS/explore.log" && PAGE=$(grep -o 'http://.*' "$LOGS/explore.log") && "${@:4}" || status=1
  stop_one explore
  [ $status = 0 ] || cat "$LOGS/explore.log"
  rm "$LOGS/explore.log"
  return $status
}
answers() { # answers VIEW ARGUMENTS FILTER: the filter of jq holds for the view
  curl -s --noproxy '*' "${PAGE%%/\?*}/ledger/$1.json?${PAGE#*\?}&channel=$CHANNEL&$2" > "$WORK/view.json"
  jq -e "$3" "$WORK/view.json" > /dev/null || { echo "$1?$2: $(head -c 300 "$WORK/view.json")"; return 1; }
}
refuses() { answers "$1" "${2:-}" '.error | test("access denied|policy|permission"; "i")'; }

shows_blocks() {
  answers blocks '' '(.rows | length) == .height and .rows[-1].configuration' &&
    answers transactions only=invalid ".rows[0] | .block == $BLOCK and .codeName == \"MVCC_READ_CONFLICT\""
}
shows_views() {
  local keys='.error | test("does not offer its world state")'
  ! is_node "$PEER" || keys='.rows | type == "array"'
  shows_blocks && answers overview '' ".peers[0].height > $BLOCK" && answers activity '' 'any(.rows[]; .valid | not)' &&
    answers members '' '[.rows[] | select(.anchors) | .mspId] == ["Org1MSP", "Org2MSP"]' &&
    answers definitions '' '.chaincodes | type == "array"' && answers search "text=$BLOCK" ".block == $BLOCK" &&
    answers keys chaincode=_lifecycle "$keys"
}
shows_conflict() { # shows_conflict true|false: whether the key has its name
  local filter=".conflicts[0] | .changedBy.block == $BLOCK and .collection == \"_implicit_org_Org1MSP\" and (.keyHash | length) == 64"
  filter="($filter) and (.conflicts | tostring | test(\"disputed\")) == $1"
  answers transaction "from=$BLOCK.1" "$filter" || return
  "$GRAPEVINE" tx "$BLOCK.1" -c "$CHANNEL" --address "$CORE_PEER_ADDRESS" --json | jq -e "$filter" > /dev/null && jq -r '.conflicts[0].text' "$WORK/view.json"
}
shows_only_blocks() {
  shows_blocks && shows_conflict false && refuses members && refuses definitions && answers keys chaincode=_lifecycle .error
}
shows_refusals() {
  refuses blocks && refuses transactions only=invalid && refuses transaction "from=$BLOCK.1" &&
    answers search "text=$(printf %064d 7)&only=chain" 'any(.notSearched[]; startswith("transactions: "))'
}
