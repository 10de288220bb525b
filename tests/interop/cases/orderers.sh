# Four SmartBFT orderers (Fabric 3, BFT=1), and a node that pulls from one: which is killed, or frozen while other peers
# supply the blocks by state transfer.

case_orderers() {
  local node=peer2.org1
  if [ "$BFT" != 1 ]; then row 41 "SmartBFT orderers" "not checked" "BFT=1 starts them, with Fabric 3"; return; fi
  # shellcheck disable=SC2086
  set_up $node $STATIC
  mark
  start_node $node
  report 41 "a node pulls from a SmartBFT service" both load 20 -- same_chains 30 $node $PEERS
  report 41 "the orderer it reads from is killed" loses_source $node kill
  report 41 "the orderer it reads from is frozen" loses_source $node freeze
  report 41 "the log says that it is silent" logged $node "leaving the orderer .*it is silent"
  report 41 "one line in the log for the killed orderer, and one for its end" until_true 10 outage_lines $node
  report 41 "equal chains" same_chains 60 $node $PEERS
}

ordered() { metric "$ORDERER_OPS" consensus_BFT_committed_block_number; }
takes_part() { local number; number=$(ordered); (set_orderer "$1"; [ "$(ordered)" -ge "$number" ]); } # takes_part ordererI
# rejoins ordererI: a restarted orderer needs a block to notice that it is behind, and then a pause to catch up.
rejoins() { takes_part "$1" || { load 1 > /dev/null; return 1; }; }
has() { [ "$(metric "$(ops "$1")" ledger_blockchain_height)" -gt "$2" ] 2> /dev/null; } # has NODE NUMBER
seconds_since() { awk -v from="$1" -v to="$EPOCHREALTIME" 'BEGIN {printf "%.1f", to - from}'; }
has_left() { # has_left NODE ORDERER: for another one
  local source
  source=$(source_of "$1")
  [ -n "$source" ] && [ "$source" != "$2" ]
}
# loses_source NODE HARM: kills or freezes its orderer, sends transactions through another one, and restarts the first.
loses_source() {
  local node=$1 lost other begin number loader status=0
  lost=$(source_of "$node")
  [ -n "$lost" ] || { echo "$node reads from nobody"; return 1; }
  for other in $ORDERERS; do [ "$other" = "$lost" ] || break; done
  set_orderer "$other"
  export ORD
  "$INTEROP/network/orderer.sh" "$2" "$lost" || return 1
  begin=$EPOCHREALTIME
  number=$(($(ordered) + 1))
  "$INTEROP/network/invoke.sh" 1000 -rate 5 -wait=false -peers "127.0.0.1:$(port_of peer0.org2)" >> "$LOGS/load.log" 2>&1 &
  loader=$!
  POLL_INTERVAL=0.05 poll 90 metric_reaches "$ORDERER_OPS" consensus_BFT_committed_block_number $number || { echo "$other orders nothing"; status=1; }
  echo "$lost; the next block is ordered after $(seconds_since "$begin") s"
  begin=$EPOCHREALTIME
  POLL_INTERVAL=0.05 poll 60 has "$node" $number || { echo "not here within 60 s"; status=1; }
  echo "here $(seconds_since "$begin") s later"
  POLL_INTERVAL=0.2 poll 60 has_left "$node" "$lost" || { echo "$lost is not left within 60 s"; status=1; }
  echo "pulls from $(source_of "$node") after $(seconds_since "$begin") s"
  kill "$loader" 2> /dev/null
  wait "$loader" 2> /dev/null
  # The service can do without one of the four: the next one is lost when this one takes part again.
  stop_one "$lost" -KILL
  { "$INTEROP/network/orderer.sh" start "$lost" && POLL_INTERVAL=3 poll 60 rejoins "$lost"; } || { echo "$lost does not come back"; status=1; }
  return $status
}
outage_lines() {
  logged "$1" "no blocks from the ordering service|receiving blocks again"
  [ "$(grep -c "no blocks from" "$WORK/logged")" = 1 ] && [ "$(grep -c "receiving blocks again" "$WORK/logged")" = 1 ]
}
