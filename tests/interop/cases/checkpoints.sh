# An application that listens at a node with a checkpoint, while node, peers and orderer are restarted in turn.

case_checkpoints() {
  local node=peer2.org1
  install_clients 43 || return
  # shellcheck disable=SC2086
  set_up $node $STATIC
  start_node $node
  until_true 60 equal_chains $node $PEERS > /dev/null
  report 43 "an application with checkpoints listens at a node for ${LISTEN:-3} minutes, everybody is restarted in turn: each event comes once" \
    listens_through $node $PEERS orderer
  report 43 "equal chains" same_chains 120 $node $PEERS
}

listens_through() { # listens_through NODE NAME... : all of them are restarted, killed or stopped in order
  local node=$1 names=("$@") end=$((SECONDS + ${LISTEN:-3} * 60)) turn=0 name client status=0
  (cd "$WORK/clients" && exec env NODE_NO_WARNINGS=1 node checkpoints.mjs --endpoint "127.0.0.1:$(port_of "$node")" --identity "$(user_dir User1 org1)" \
    --helper "127.0.0.1:$(port_of peer0.org1),127.0.0.1:$(port_of peer1.org1)") > "$WORK/checkpoints" 2>> "$LOGS/checkpoints.log" &
  client=$!
  while [ $SECONDS -lt $end ] && kill -0 $client 2> /dev/null; do
    observe_for 20
    name=${names[turn % ${#names[@]}]}
    disturb
    if [ $((turn++ % 2)) = 0 ]; then stop_one "$name" -KILL; else stop_one "$name"; fi
    keep_fault 5
    restart "$name" || { status=1; break; }
  done
  kill $client 2> /dev/null
  wait $client || status=1
  jq -r '"\(if .ok then "" else .error.message + ": " end)\(.seen | tojson)"' "$WORK/checkpoints"
  echo "$turn restarts"
  return $status
}
