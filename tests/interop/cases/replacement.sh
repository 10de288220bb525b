# Under load the Fabric peers of an organisation are replaced by nodes, one after the other, with their identities and
# addresses, and come back: applications notice no more than when a Fabric peer restarts.
. "$INTEROP/cases/applications.sh"
. "$INTEROP/cases/endorsing.sh"

case_replacement() {
  local name others="peer0.org1 peer1.org1" partner=peer0.org2
  install_clients replacement || return
  define "AND('Org1MSP.peer','Org2MSP.peer')" > "$WORK/answer.log" || cat "$WORK/answer.log" >&2
  for name in $others; do installed "$name" > /dev/null; until_true 60 answers "$name" > /dev/null; done
  report replacement "peer1.org1 restarts as a Fabric peer: what applications notice" goes_on restart restarted peer1.org1
  for name in $others; do
    report replacement "$name becomes a node" goes_on "$name" becomes_node "$name"
  done
  report replacement "nodes are all that the organisation has: submits, and equal chains" both goes_on nodes true -- same_chains 60 $PEERS
  for name in $others; do
    report replacement "$name becomes a Fabric peer again" goes_on "$name.again" becomes_peer "$name"
  done
  report replacement "equal chains and states in the end" both same_chains 60 $PEERS -- same_state $PEERS
  define "OR('Org1MSP.peer','Org2MSP.peer')" > "$WORK/answer.log" || cat "$WORK/answer.log" >&2
}

# goes_on WHAT COMMAND...: submits at the other organisation's gateway, which need an endorsement of this one, as long as
# COMMAND runs and a little longer. No more of them may fail than of those during the restart.
goes_on() {
  local what=$1 change status counts failed
  shift
  : > "$WORK/submits.$what"
  "$@" > "$WORK/change.$what" 2>&1 &
  change=$!
  while kill -0 $change 2> /dev/null; do some_submits "$what"; done
  wait $change
  status=$?
  some_submits "$what"
  counts=$(jq -rs '"\(map(.seen.succeeded) | add) \(map(.seen.errors // {} | add // 0) | add)"' "$WORK/submits.$what")
  failed=${counts#* }
  echo "${counts% *} submits succeeded, $failed failed"
  tail -n 1 "$WORK/change.$what"
  [ "$failed" = 0 ] || jq -r '.seen.errors // empty | keys[]' "$WORK/submits.$what" | cut -c 1-300 | head -n 3
  [ "$what" != restart ] || echo "$failed" > "$WORK/noticed"
  [ $status = 0 ] && [ "$failed" -le "$(cat "$WORK/noticed")" ]
}
some_submits() { # some_submits WHAT: of three applications side by side
  local pids=() i
  for i in 1 2 3; do ten_submits "$1" & pids+=($!); done
  wait "${pids[@]}"
}
ten_submits() {
  (cd "$WORK/clients" && SUBMITS=10 NODE_NO_WARNINGS=1 node submits.mjs --endpoint "127.0.0.1:$(port_of peer0.org2)" --identity "$(user_dir User1 org2)" \
    --msp Org2MSP gateway-public) >> "$WORK/submits.$1" 2>> "$LOGS/submits.log"
}

endorses_again() { until_true 120 answers "$1" && until_true 60 among_endorsers "$1" > /dev/null; }
restarted() { disturb; stop_one "$1"; restart "$1" && endorses_again "$1"; }
becomes_node() { # becomes_node NAME: with the blocks and packages of the peer (docs/operate/migration.md)
  local old=$DATA/$1.fabric new=$DATA/$1
  disturb
  stop_one "$1"
  mv "$new" "$old"
  mkdir -p "$new/ledgersData/chains" "$new/lifecycle"
  cp -r "$old/ledgersData/chains/chains" "$new/ledgersData/chains/"
  cp -r "$old/lifecycle/chaincodes" "$new/lifecycle/"
  echo "$1" >> "$WORK/nodes"
  start "$1" && endorses_again "$1"
}
becomes_peer() { # becomes_peer NAME: with the folder of before
  disturb
  stop_one "$1"
  sed -i "/^$1\$/d" "$WORK/nodes"
  rm -rf "${DATA:?}/$1"
  mv "$DATA/$1.fabric" "$DATA/$1"
  start "$1" && endorses_again "$1"
}
