# A node judges transactions as the Fabric peers beside it do: the blocks that both give out are the same bytes, with their
# codes and commit hashes.

case_judgement() {
  if ! have_cc; then row judgement "" "not checked" "no chaincode"; return; fi
  local node=peer2.org1 late=peer3.org1
  # shellcheck disable=SC2086
  set_up $node $STATIC
  start_node $node
  until_true 60 equal_chains $node peer0.org1 > /dev/null
  report judgement "valid, conflicting, badly endorsed and private transactions, upgrades of the chaincode, configuration changes" \
    mixed_load $node
  report judgement "the node computes the same codes and commit hashes as peer0.org1" same_blocks $node peer0.org1
  start_node $late
  report judgement "one that joins late too, as peer0.org2" same_blocks $late peer0.org2
  disturb; stop_one peer1.org1
  report judgement "audit of the folder of peer1.org1" audited peer1.org1
  start peer1.org1
}

mixed_load() { # mixed_load NODE
  local i collection code missing=''
  load 100 || return 1
  for collection in colpush colpull colorg1; do
    load 20 -coll $collection -peers "127.0.0.1:$(port_of peer0.org1)" || return 1
  done
  for i in 1 2 3 4 5; do contend & done
  wait $(jobs -p)
  conflict_in_one_block || return 1
  define "AND('Org1MSP.peer','Org2MSP.peer')" || return 1
  load 10 > /dev/null && { echo "one endorser is enough"; return 1; }  # endorsed by peer0.org2 alone
  "$INTEROP/network/invoke.sh" 20 >> "$LOGS/load.log" 2>&1 || { echo "two endorsers are not enough"; return 1; }
  "$INTEROP/network/blocks.sh" 5 >> "$LOGS/load.log" 2>&1
  define "OR('Org1MSP.peer','Org2MSP.peer')" || return 1
  load 100 || return 1
  until_true 60 judged "$1" > /dev/null
  for code in VALID MVCC_READ_CONFLICT ENDORSEMENT_POLICY_FAILURE; do
    i=$(http_get "$(ops "$1")" /metrics | awk -v c="validation_code=\"$code\"" '/^ledger_transaction_count/ && index($0, c) {n += $2} END {print n + 0}')
    [ "$i" -gt 0 ] || missing+=" $code"
    echo "$code: $i"
  done
  [ -z "$missing" ]
}
contend() { # reads and writes of one key, of which only some can be valid
  local n
  for n in 1 2 3 4; do
    invoke "{\"Args\":[\"put\",\"hot\",\"$n\"]}"
    invoke '{"Args":["get","hot"]}'
  done
}
# The contenders conflict only by chance. Here the orderer holds a write and a read of one key until the next update cuts their block.
conflict_in_one_block() {
  local timeout=.channel_group.groups.Orderer.values.BatchTimeout.value.timeout
  update orderer "$timeout = \"10m\"" || return 1
  invoke '{"Args":["put","hot","last"]}'
  invoke '{"Args":["get","hot"]}'
  update orderer "$timeout = \"500ms\""
}
same_blocks() { # same_blocks NODE PEER
  local number height start=$SECONDS
  until_true 60 equal_chains "$1" "$2" && until_true 120 judged "$1" || return 1
  height=$(height_of "$1")
  for ((number = 0; number < height; ++number)); do
    gv "$1" channel fetch $number "$WORK/of-node.block" -c $CHANNEL > /dev/null || return 1
    as_admin "$2" channel fetch $number "$WORK/of-peer.block" -c $CHANNEL >> "$LOGS/cli.log" 2>&1
    cmp "$WORK/of-node.block" "$WORK/of-peer.block" || { echo "block $number"; return 1; }
  done
  echo "blocks 0 to $((height - 1)) are equal, byte by byte ($((SECONDS - start)) s)"
}
audited() { # audited PEER
  "$GRAPEVINE" ledger audit "$DATA/$1/ledgersData/chains/chains/$CHANNEL"
}
