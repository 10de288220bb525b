# shellcheck shell=bash
# A rolling upgrade under load. The orderer and the Fabric peers change to $FABRIC_NEXT_BIN, and Grapevine peers from
# $GRAPEVINE_PREVIOUS to $GRAPEVINE, one at a time and on the same data. Then the channel takes the new capabilities.
# shellcheck source=tests/interop/bank/bank.sh
. "$INTEROP/bank/bank.sh"

case_upgrade() {
  local previous=${GRAPEVINE_PREVIOUS:-$GRAPEVINE} ours=(peer1.org1 peer2.org1 peer1.org2) version next purges=true
  if [ ! -x "${FABRIC_NEXT_BIN:-}/peer" ] || [ ! -x "$FABRIC_NEXT_BIN/orderer" ] || [ ! -f "${FABRIC_NEXT_CFG:-}/core.yaml" ]; then
    row 74 "a rolling upgrade" "not checked" "FABRIC_NEXT_BIN and FABRIC_NEXT_CFG name no later release"
    return
  fi
  [ "$previous" != "$GRAPEVINE" ] || row 74 "an upgrade of Grapevine" "not checked" "GRAPEVINE_PREVIOUS names no earlier program"
  bank_network || { echo network >> "$WORK/failed"; return; }
  version=$(version_at "$ORDERER_OPS")
  next=$("$FABRIC_NEXT_BIN/peer" version 2> /dev/null | sed -n 's/^ *Version: //p')
  [[ ${version#v} != 2.4.* ]] || purges=false
  bank_settings peer1.org2 CORE_GRAPEVINE_SHAREDDATAFOLDER=true
  report 74 "Fabric $version and $("$previous" version | head -n 1) form a network" form_network "$previous" $purges "${ours[@]}"
  start_application "$PEERS ${ours[*]}" -item 74 -purges=$purges
  report 74 "load before the upgrade" advances 120 "${ours[@]}"

  BIN=${FABRIC_NEXT_BIN%/}
  export FABRIC_BIN=$BIN FABRIC_CFG=$FABRIC_NEXT_CFG
  sample_config
  under_load 74 "the orderer becomes $next" upgrade_orderer "$next" "${ours[@]}"
  under_load 74 "peer1.org1 becomes today's Grapevine" upgrade_peer peer1.org1 "$GRAPEVINE"
  under_load 74 "peer0.org2 becomes Fabric $next" upgrade_peer peer0.org2 "$BIN/peer"
  under_load 74 "peer1.org2, on a shared folder, becomes today's Grapevine" upgrade_peer peer1.org2 "$GRAPEVINE"
  under_load 74 "peer0.org1 becomes Fabric $next" upgrade_peer peer0.org1 "$BIN/peer"
  $purges || under_load 74 "the channel takes the capability V2_5" both allow_purges -- advances 40 "${ours[@]}"
  if [[ ${next#v} == 3.* ]]; then
    under_load 74 "the channel takes the capability V3_0, with an old and two new Grapevine peers" \
      both require_fabric_3 -- advances 40 "${ours[@]}"
  fi
  under_load 74 "peer2.org1 becomes today's Grapevine" upgrade_peer peer2.org1 "$GRAPEVINE"
  under_load 74 "Fabric $next takes over the shared folder" upgrade_peer peer1.org2 "$BIN/peer"
  under_load 74 "Grapevine takes it back" upgrade_peer peer1.org2 "$GRAPEVINE"
  report "74, 20" "Fabric's discovery lists all five peers with the chaincode" until_true 60 discovers_all peer0.org2 5
  finish_application
}

version_at() { http_get "$1" /version | sed -n 's/.*"Version":"\([^"]*\)".*/\1/p'; }
discovers_all() { discover "$1" peers | jq -e --argjson count "$2" 'map(select(.Chaincodes | index("bank"))) | length == $count'; }

# Usage: upgrade_orderer VERSION PEER...
upgrade_orderer() {
  stop_one orderer
  start orderer && [ "$(version_at "$ORDERER_OPS")" = "$1" ] && advances 40 "${@:2}"
}

# Usage: upgrade_peer PEER PROGRAM
upgrade_peer() {
  stop_peer "$1" -TERM
  start_as "$1" "$2" && [ "/proc/$(pid_of "$1")/exe" -ef "$2" ] && advances 40 "$1"
}

# With V3_0, only organisations may name the orderers' addresses.
require_fabric_3() {
  update org1,org2,orderer '.channel_group.values |= (del(.OrdererAddresses) | .Capabilities.value.capabilities = {V3_0: {}})'
}
