# What Fabric's own command line asks of a node, it answers as a Fabric peer does.

case_queries() {
  local node=peer2.org1 next
  # shellcheck disable=SC2086
  set_up $node $STATIC CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=false
  start_node $node
  until_true 60 equal_chains $node peer0.org1 > /dev/null
  # Applications see a block once it is validated and its private data has arrived.
  until_true 120 metric_reaches "$(ops $node)" grapevine_shown_height "$(height_of peer0.org1)" > /dev/null
  report queries "channel list" asked_alike $node channel list
  report queries "channel getinfo" asked_alike $node channel getinfo -c $CHANNEL
  report queries "channel list, asked by an administrator of the other organisation" refused_to_others $node
  report queries "channel fetch oldest, newest, config, 3: equal blocks" fetched_alike $node oldest newest config 3
  report queries "channel fetch of a block that does not exist" not_found $node
  if ! have_cc; then row queries "" "not checked" "no chaincode"; return; fi
  report queries "lifecycle chaincode querycommitted" asked_alike $node lifecycle chaincode querycommitted -C $CHANNEL -O json
  report queries "lifecycle chaincode querycommitted --name: who has approved it, too" asked_alike $node lifecycle chaincode querycommitted -C $CHANNEL -n $CC -O json
  next=$(as_admin peer0.org1 lifecycle chaincode querycommitted -C $CHANNEL -n $CC -O json | jq ".sequence + 1")  # other cases upgrade it
  report queries "lifecycle chaincode checkcommitreadiness" asked_alike $node lifecycle chaincode checkcommitreadiness -C $CHANNEL -n $CC -v 9 --sequence "$next" -O json
  # A latecomer pulls the approval once it has met a peer that has it, which is after the blocks.
  until_true 60 asked_alike $node lifecycle chaincode queryapproved -C $CHANNEL -n $CC -O json > /dev/null
  report queries "lifecycle chaincode queryapproved: from the organisation's own private data" asked_alike $node lifecycle chaincode queryapproved -C $CHANNEL -n $CC -O json
  case ${fabric_version:-} in v2.*) ;;
    *) SORTED=.approved_chaincode_definitions report queries "lifecycle chaincode queryapproved without a name, since 3.1" asked_alike $node lifecycle chaincode queryapproved -C $CHANNEL -O json ;;
  esac
  report queries "lifecycle chaincode queryinstalled: none" nothing_installed $node
  report queries "chaincode query of the world state: what the chaincode says" same_value $node
  install_clients 37 || return
  report 37 "100 qscc queries at the gateway of a Fabric peer that is behind: the node answers" answers_for_one_behind $node
}

asked_alike() { # asked_alike NODE ARGUMENTS...: $SORTED names a list in the answer that Fabric's peers give in any order
  local node=$1 there here
  shift
  there=$(as_admin peer0.org1 "$@" 2>> "$LOGS/cli.log") && here=$(as_admin "$node" "$@" 2> "$WORK/answer.log") || { tail -n 1 "$WORK/answer.log"; return 1; }
  [ -z "${SORTED:-}" ] || there=$(jq "$SORTED |= sort" <<< "$there") here=$(jq "$SORTED |= sort" <<< "$here")
  [ "$here" = "$there" ] || { printf 'peer0.org1: %s; node: %s' "$there" "$here" | tr '\n' ' ' | cut -c 1-600; return 1; }
  printf '%s' "$here" | tr -s '\n\t ' ' ' | cut -c 1-100
}
refused_to_others() { # refused_to_others NODE
  local answer
  answer=$( (cli_env org2 "127.0.0.1:$(port_of "$1")" "$(peer_dir "$1")/tls/ca.crt"; "$BIN/peer" channel list) 2>&1) && { echo "answered: $answer"; return 1; }
  echo "$answer" | grep -o 'access denied: channel \[\].*' | head -n 1
}
fetched_alike() { # fetched_alike NODE POSITION...
  local node=$1 position
  shift
  for position in "$@"; do
    as_admin "$node" channel fetch "$position" "$WORK/here.block" -c $CHANNEL >> "$LOGS/cli.log" 2>&1 &&
      as_admin peer0.org1 channel fetch "$position" "$WORK/there.block" -c $CHANNEL >> "$LOGS/cli.log" 2>&1 || { tail -n 1 "$LOGS/cli.log"; return 1; }
    cmp "$WORK/here.block" "$WORK/there.block" || return 1
  done
  echo "$# blocks, codes and commit hashes included"
}
not_found() { # not_found NODE
  local answer
  answer=$(as_admin "$1" channel fetch 1000000 "$WORK/none.block" -c $CHANNEL 2>&1) && return 1
  echo "$answer" | grep -o "can't read the block.*NOT_FOUND.*" | head -n 1
}
nothing_installed() { # nothing_installed NODE
  [ "$(as_admin "$1" lifecycle chaincode queryinstalled -O json 2> "$WORK/answer.log" | jq -c .)" = '{}' ] || { tail -n 1 "$WORK/answer.log"; return 1; }
}
same_value() { # same_value NODE
  local there here
  invoke '{"Args":["put","asked","by everybody"]}' --waitForEvent || return 1
  there=$(as_admin peer0.org1 chaincode query -C $CHANNEL -n $CC -c '{"Args":["get","asked"]}' 2>> "$LOGS/cli.log")
  until_true 10 judged "$1" > /dev/null
  here=$(as_admin "$1" chaincode query -C $CHANNEL -n _state -c "{\"Args\":[\"Get\",\"$CC\",\"asked\"]}" 2> "$WORK/answer.log") || { tail -n 1 "$WORK/answer.log"; return 1; }
  [ "$here" = "$there" ] && echo "$here"
}
# The gateway gives a query to the highest peer of its organisation: peer0.org1 gets no blocks, peer1.org1 is away.
answers_for_one_behind() { # answers_for_one_behind NODE
  local height status
  disturb; stop_one peer1.org1; stop_one peer0.org1
  # shellcheck disable=SC2086
  set_up peer0.org1 $STANDBY CORE_PEER_GOSSIP_STATE_ENABLED=false
  start peer0.org1 && load 20 || return 1
  height=$(height_of "$1")
  until_true 60 discovered peer0.org1 "127.0.0.1:$(port_of "$1")" "$height" > /dev/null
  (cd "$WORK/clients" && NODE_NO_WARNINGS=1 node gateway.mjs --endpoint "127.0.0.1:$(port_of peer0.org1)" --identity "$(user_dir User1 org1)" system-queries) \
    > "$WORK/system-queries" 2>> "$LOGS/clients.log"
  status=$?
  echo "peer0.org1 has $(height_of peer0.org1) blocks, the node $height; $(jq -c '.seen // .error' "$WORK/system-queries")"
  disturb; stop_one peer0.org1; rm "$WORK/settings/peer0.org1"
  start peer0.org1 && start peer1.org1
  [ $status = 0 ] && jq -e --argjson h "$height" '.seen.heights == [$h]' "$WORK/system-queries" > /dev/null
}
