# shellcheck shell=bash
# A new Fabric peer learns a node's height in an idle channel, although the node's snapshots of state infos also name
# peers that have stopped (docs/protocol/dissemination.md). The case ends all other peers, so it runs alone.

# shellcheck disable=SC2086 # $PEERS and $STANDBY are lists.
case_departed() {
  local node=peer2.org1 fabric=peer4.org1 name
  # A node that does not pull has no identity messages of the others, so it cannot pass their identities on.
  set_up $node CORE_PEER_GOSSIP_PULLINTERVAL=1h
  start_node $node
  report 44 "the node has the chain, and knows the Fabric peers" both same_chains 60 $node peer0.org1 -- until_true 60 sees_alive $node $PEERS
  disturb
  observe_for 12 # The channel becomes idle before the fault.
  for name in $PEERS; do stop_one "$name"; done
  keep_fault 8

  set_up $fabric $STANDBY CORE_PEER_GOSSIP_BOOTSTRAP="127.0.0.1:$(port_of $node)" FABRIC_LOGGING_SPEC=gossip.channel=debug:info
  start $fabric && join $fabric
  report 44 "a new Fabric peer lacks the identities of the stopped ones" all_logged 30 "Couldn't find org identity" $fabric
  report 44 "and catches up from the node, without an orderer" same_chains 50 $fabric $node
  stop_one $fabric
  rm -rf "${DATA:?}/$fabric"
  for name in $PEERS; do start "$name"; done
}
