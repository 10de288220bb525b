# shellcheck shell=bash
# examples/gossip_member joins Fabric's peers without a ledger. GOSSIP_MEMBER names the program; by default it is the
# target gossip_member of the build that has GRAPEVINE.

case_gossip_alone() {
  local program=${GOSSIP_MEMBER:-${GRAPEVINE%/*/*}/examples/gossip_member} name=peer2.org1 endpoint other
  if [ ! -x "$program" ]; then row gossip_alone "" "not checked" "needs the program gossip_member"; return; fi
  endpoint=127.0.0.1:$(port_of $name)
  mark
  launch $name "$program" Org1MSP "$(peer_dir $name)" "$ART/$CHANNEL.block" "$endpoint" "127.0.0.1:$(port_of peer0.org1)"
  for other in $PEERS; do
    report gossip_alone "it prints the member $other" all_logged 60 "^members:.*:$(port_of "$other") " $name
  done
  report gossip_alone "the other organisation lists it in the channel" until_true 60 lists_endpoint peer0.org2 "$endpoint"
  report gossip_alone "it prints configuration blocks" prints_new_blocks $name "$INTEROP/network/blocks.sh" 3
  report gossip_alone "it prints the blocks after them" prints_new_blocks $name load 30
  disturb
  stop_one $name
}

lists_endpoint() { discover "$1" peers | jq -e --arg e "$2" 'any(.Endpoint == $e)'; } # lists_endpoint PEER ENDPOINT

prints_new_blocks() { # prints_new_blocks NAME COMMAND...: the member prints each block that the command makes, once.
  local first end number
  first=$(height_of peer0.org2)
  "${@:2}" > /dev/null || return 1
  end=$(height_of peer0.org2)
  for ((number = first; number < end; ++number)); do
    until_true 30 logged "$1" "^block $number: " > /dev/null || { echo "block $number is missing"; return 1; }
    [ "$(wc -l < "$WORK/logged")" = 1 ] || { echo "block $number is repeated"; return 1; }
  done
  echo "blocks $first to $((end - 1))"
  [ "$end" -gt "$first" ]
}
