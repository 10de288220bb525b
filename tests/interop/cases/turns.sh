# A Fabric peer and a node use one data folder in turns (grapevine.sharedDataFolder). Private data is written to the organisation's own
# collection, of which no other peer has a copy.
. "$INTEROP/cases/endorsing.sh"
. "$INTEROP/cases/turns_random.sh"

case_turns() {
  if ! have_cc; then row turns "" "not checked" "no chaincode"; return; fi
  local only=peer0.org2 new=peer2.org1
  report turns "the only peer of Org2 keeps a secret" keeps $only first
  report turns "a node takes its folder over, and has the secret" both turn_of_node $only -- tells $only first
  report turns "the node keeps another one, and approves a definition" both keeps $only second -- approves $only
  report turns "the Fabric peer goes on, and has both and the approval" both turn_of_fabric $only -- both tells $only first second -- has_approved $only
  report turns "the Fabric peer keeps a third one" keeps $only third
  report turns "the node goes on, and has all" both turn_of_node $only -- tells $only first second third
  report turns "the Fabric peer again" both turn_of_fabric $only -- tells $only first second third
  case $fabric_version in
    2.4.*) row turns "random turns" "not checked" "Fabric 2.4 cannot purge" ;;
    *) random_turns ;;
  esac

  start_node_in_turn $new
  report turns "a node joins with an empty folder, and gets the package" both join $new -- installed $new
  report turns "a Fabric peer, with the image's core.yaml, finds channel and chaincode there" with_image_settings turn_of_fabric $new
  report turns "equal chains and states in the end" both same_chains 60 $new $PEERS -- same_state $new $PEERS
  stop_one $new
  report turns "peer node unjoin by the node holds for the Fabric peer" is_unjoined $new
  stop_one $new
  rm -rf "${DATA:?}/$new" "$WORK/settings/$new"
}

start_node_in_turn() {
  start_peer "$1" env CORE_GRAPEVINE_SHAREDDATAFOLDER=true "$GRAPEVINE" node start
  wait_port "127.0.0.1:$(port_of "$1")" 30
}
# Equal chains are not enough: unless it is a leader, peer0.org1 can be 10 s behind the orderer.
serves_again() {
  until_true 60 height_reaches "$1" "$(metric "$ORDERER_OPS" ledger_blockchain_height)" > /dev/null &&
    same_chains 60 "$1" peer0.org1 && until_true 60 answers "$1" > /dev/null
}
turn_of_node() { disturb; stop_one "$1"; start_node_in_turn "$1" && serves_again "$1"; }
turn_of_fabric() { disturb; stop_one "$1"; start "$1" && serves_again "$1"; }
with_image_settings() {
  set_up "$2" "FABRIC_CFG_PATH=$WORK/image"
  mkdir -p "$WORK/image"
  sed "s|/opt/hyperledger/ccaas_builder|$INTEROP/network/builders/ccaas|; /docker.sock/d" "$INTEROP/../../packaging/peer/core.yaml" > "$WORK/image/core.yaml"
  "$@"
}
keeps() { # keeps NAME KEY
  # shellcheck disable=SC2046
  as_admin "$1" chaincode invoke $(ord_flags org2) -C $CHANNEL -n $CC --waitForEvent -c "{\"Args\":[\"putpvt\",\"_implicit_org_Org2MSP\",\"$2\"]}" \
    --transient "{\"value\":\"$(printf %s "secret-$2" | base64)\"}" 2>> "$LOGS/cli.log" && tells "$1" "$2"
}
tells() { # tells NAME KEY...: at once
  local name=$1 key
  shift
  for key in "$@"; do holds "$name" _implicit_org_Org2MSP "$key" "secret-$key" || return; done
  echo "it has $*"
}
approves() {
  # shellcheck disable=SC2046
  as_admin "$1" lifecycle chaincode approveformyorg $(ord_flags org2) -C $CHANNEL -n planned -v 7 --sequence 1 2>> "$LOGS/cli.log" && has_approved "$1"
}
has_approved() { as_admin "$1" lifecycle chaincode queryapproved -C $CHANNEL -n planned | grep -o 'version: 7'; }
is_unjoined() {
  CORE_PEER_FILESYSTEMPATH=$DATA/$1 "$GRAPEVINE" node unjoin -c $CHANNEL && start "$1" &&
    until_true 30 as_admin "$1" channel list > /dev/null && not grep -qx $CHANNEL "$WORK/until.out"
}
