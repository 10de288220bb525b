# Unmodified Fabric peers get every block from two nodes, which pull from four SmartBFT orderers (BFT=1), under load. One node is
# killed, then the orderer that the other one reads from.

case_behind_nodes() {
  if [ "$BFT" != 1 ]; then row "15, 22" "Fabric peers behind two nodes" "not checked" "BFT=1 starts SmartBFT orderers, with Fabric 3"; return; fi
  local nodes="peer5.org1 peer5.org2" name peers
  # As in Fabric 3's sample file, no peer gossips blocks. So the Fabric peers get them only from their deliver streams.
  local STATIC="$STATIC CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=false CORE_PEER_GOSSIP_STATE_ENABLED=false"
  peers=$(followers)
  # shellcheck disable=SC2086
  {
    for name in $nodes; do set_up $name $STATIC $RELAY; start_node $name; done
    for name in $peers; do behind $name $nodes; done
    start_again $peers
    report 22 "$(wc -w <<< "$peers") Fabric peers with every orderer's address overridden by two nodes, policy simple" same_chains 120 $peers $nodes
    mark
    report "15, 22" "${RATE:-20} transactions a second; a node is killed, then the orderer that the other one reads from" lose_both $nodes
    report "15, 22" "no peer stands still for more than 5 s" never_still 5 $peers
    report "15, 22" "equal chains" same_chains 60 $peers ${nodes#* }
    report "15, 22" "equal commit hashes" equal_commits $peers
    as_before $peers
  }
}

followers() { # names of the first $FOLLOWERS Fabric peers, half of them in each organisation
  local names=(peer{0..4}.org{1,2})
  echo "${names[@]:0:${FOLLOWERS:-10}}"
}
start_again() { # start_again PEER... : with the settings that it has now; who is new joins
  local name
  for name in "$@"; do if alive "$name"; then disturb; stop_one "$name"; fi; done
  for name in "$@"; do
    start "$name" || return 1
    [ -d "$DATA/$name/ledgersData/chains/chains/$CHANNEL" ] || join "$name"
  done
}
as_before() { # as_before PEER... : only those that always run go on, with the settings of all
  local name
  for name in "$@"; do
    stop_one "$name"
    rm -f "$WORK/settings/$name"
    [[ " $PEERS " = *" $name "* ]] || rm -rf "${DATA:?}/$name"
  done
  for name in $PEERS; do alive "$name" || start "$name"; done
}
behind() { # behind PEER NODE... : from its next start it has the nodes, in turn, in the place of the orderers
  local peer=$1 nodes=("${@:2}") overrides='' name turn=0
  for name in $ORDERERS; do
    overrides+=", {from: \"$(address_of "$name")\", to: \"127.0.0.1:$(port_of "${nodes[turn]}")\", caCertsFile: $ART/tlsca-bundle.pem}"
    turn=$(((turn + 1) % ${#nodes[@]}))
  done
  # shellcheck disable=SC2086
  set_up "$peer" $STATIC CORE_PEER_DELIVERYCLIENT_POLICY=simple CORE_PEER_DELIVERYCLIENT_ADDRESSOVERRIDES="[${overrides#, }]"
}
under_load() { # under_load COMMAND... : transactions at $RATE before and during the command; its time goes to $WORK/load-time
  local loader begin=$EPOCHREALTIME status
  "$INTEROP/network/invoke.sh" 100000 -rate "${RATE:-20}" -wait=false -peers "127.0.0.1:$(port_of peer0.org2)" >> "$LOGS/load.log" 2>&1 &
  loader=$!
  grow_by 2 peer0.org2 && begin=$EPOCHREALTIME && "$@"
  status=$?
  echo "$begin $EPOCHREALTIME" > "$WORK/load-time"
  kill $loader || { echo "the load ended early: $(tail -n 1 "$LOGS/load.log")"; return 1; }
  wait $loader
  return $status
}
address_of() (set_orderer "$1"; echo "$ORDERER")
has_source() { [ -n "$(source_of "$1")" ]; }
lose_both() { # lose_both FIRST SECOND: nodes
  local leader lost other
  leader=orderer$(metric "$ORDERER_OPS" consensus_BFT_leader_id)
  # The orderers would stand still without their leader, so the second node gets another one in its place.
  for other in $ORDERERS; do [ "$other" = "$leader" ] || break; done
  # shellcheck disable=SC2086
  set_up "$2" $STATIC CORE_PEER_DELIVERYCLIENT_ADDRESSOVERRIDES="[{from: \"$(address_of "$leader")\", to: \"$(address_of "$other")\", caCertsFile: $ORD_CA}]"
  stop_one "$2"
  start "$2" && until_true 30 has_source "$2" > /dev/null || { echo "$2 reads from no orderer"; return 1; }
  lost=$(source_of "$2")
  ORD=$leader under_load kill_both "$1" "$lost" || return 1
  "$INTEROP/network/orderer.sh" start "$lost"
  echo "$1, then $lost; $leader leads the others; $2 has sent $(sent_by "$2") blocks"
}
kill_both() { # kill_both NODE ORDERER
  observe_for 10
  kill_hard "$1"
  keep_fault 15
  "$INTEROP/network/orderer.sh" kill "$2"
  keep_fault 15
}
logged_at() { # logged_at NAME PATTERN: "TIME LINE" of each line of a Fabric program's log since the mark
  log_of "$1" | grep -E -- "$2" | TZ=UTC awk '{split($1 " " $2, t, /[-: ]/); printf "%.3f %s\n", mktime(t[1] " " t[2] " " t[3] " " t[4] " " t[5] " " int(t[6])) + t[6] % 1, $0}'
}
commits_of() { # commits_of PEER: "TIME NUMBER HASH" of each block
  logged_at "$1" 'Committed block \[' | sed -E 's/ .*Committed block \[([0-9]+)\].*commitHash=\[(.*)\].*/ \1 \2/'
}
never_still() { # never_still SECONDS PEER... : while there was load
  local limit=$1 name from to
  shift
  read -r from to < "$WORK/load-time"
  for name in "$@"; do
    commits_of "$name" | awk -v name="$name" -v from="$from" -v to="$to" '
      BEGIN {last = from}
      $1 > from && $1 < to {if ($1 - last > most) {most = $1 - last; at = last - from}; last = $1; ++n}
      END {if (to - last > most) {most = to - last; at = last - from}; printf "%.1f s (%s, from second %.0f on, %d blocks)\n", most, name, at, n}'
  done | sort -rn > "$WORK/pauses"
  head -n 3 "$WORK/pauses"
  awk -v limit="$limit" '$1 > limit {exit 1}' "$WORK/pauses"
}
equal_commits() { # equal_commits PEER...
  local name
  for name in "$@"; do commits_of "$name"; done | awk '
    !($2 in hash) {hash[$2] = $3; ++n}
    hash[$2] != $3 {print "block " $2 " has two"; bad = 1}
    END {print n " blocks"; exit bad || !n}'
}
