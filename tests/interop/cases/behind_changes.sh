# Fabric peers that get their blocks from a node while the channel's orderer addresses change, and while their organisation elects
# another leader.
. "$INTEROP/cases/behind_nodes.sh"

case_behind_changes() {
  if [ "$BFT" = 1 ]; then row "20, 23" "changes behind a node" "not checked" "for the etcdraft orderer"; return; fi
  local node=peer5.org1 peers="peer0.org1 peer1.org1 peer2.org1" name
  # shellcheck disable=SC2046,SC2086
  {
    set_up $node $STATIC $RELAY CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=true  # it pushes blocks to those who have no leader, too
    start_node $node
    for name in $peers; do behind $name $node; done
    start_again $peers
    until_true 60 equal_chains $peers $node > /dev/null
    mark
    report 20 "the orderer's address, which is overridden, gets a second one, is replaced by it, and comes back" under_load change_addresses $node $peers
    report 20 "no peer stands still for more than 5 s" never_still 5 $peers
    report 20 "equal chains" same_chains 60 $peers $node peer0.org2

    for name in $peers; do
      echo "export CORE_PEER_GOSSIP_USELEADERELECTION=true CORE_PEER_GOSSIP_ORGLEADER=false CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=true" >> "$WORK/settings/$name"
    done
    start_again $peers
    report 23 "the peers elect a leader, which reads from the node" both until_true 60 one_leader $peers -- same_chains 60 $peers $node
    mark
    report 23 "the leader is killed under load" under_load lose_leader $peers
    report 23 "the others do not stand still for more than 5 s" never_still 5 $(cat "$WORK/survivors")
    report 23 "equal chains" same_chains 60 $peers $node peer0.org2
    as_before $peers
  }
}

change_addresses() { # change_addresses NODE PEER...
  local node=$1 other=localhost:${ORDERER##*:} addresses
  shift
  for addresses in "\"$ORDERER\", \"$other\"" "\"$other\"" "\"$ORDERER\""; do
    update orderer ".channel_group.groups.Orderer.groups.OrdererOrg.values.Endpoints.value.addresses = [$addresses]" || return 1
    until_true 30 pulls_from_one_of "$node" "$addresses" > /dev/null || { echo "the node reads from none of $addresses"; return 1; }
    grow_by 4 "$node" "$@" || return 1
    echo "[$addresses]: the node reads from $(gv "$node" channel getinfo -c $CHANNEL --json | jq -r .delivery.endpoint), the peers from" \
      "$(for name in "$@"; do source_address "$name"; done | sort | uniq -c | awk '{printf "%s%s (%d)", (NR > 1 ? ", " : ""), $2, $1}')"
  done
}
pulls_from_one_of() { gv "$1" channel getinfo -c $CHANNEL --json | jq -e ".delivery.endpoint | IN($2)"; } # pulls_from_one_of NODE '"A", "B"'
source_address() { # source_address PEER: whom it took for an orderer last
  sed -n 's/.*\(BlockReceiver starting\|Pulling next blocks\).*orderer-address=\([a-z0-9.:]*\).*/\2/p' "$LOGS/$1.log" | tail -n 1
}
lose_leader() { # lose_leader PEER...
  local leader name survivors=()
  leader=$(leaders "$@")
  for name in "$@"; do [ "$name" = "$leader" ] || survivors+=("$name"); done
  echo "${survivors[*]}" > "$WORK/survivors"
  kill_hard "$leader"
  until_true 60 one_leader "${survivors[@]}" && grow_by 4 "${survivors[@]}" || return 1
  echo "$leader, after it $(leaders "${survivors[@]}")"
  restart "$leader"
}
