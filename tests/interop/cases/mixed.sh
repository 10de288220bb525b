# shellcheck shell=bash
# One Grapevine peer among nine of Fabric's: push, the end of the leader, and rescue (docs/protocol/mixed.md). Each check
# has Fabric's peers alone as its control.
MIXED_BLOCKS=100
SAMPLE_SETTINGS=(CORE_PEER_GOSSIP_USELEADERELECTION=false CORE_PEER_GOSSIP_ORGLEADER=true CORE_PEER_GOSSIP_STATE_ENABLED=false
  CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=false)

case_mixed() {
  local name node siblings=(peer{0..9}.org1)
  have_cc || { row mixed "" "not checked" "needs chaincode"; return; }
  FABRIC_NET_IDS=10 fresh_network || return
  cut_blocks 1
  # A standby needs a smaller PKI-ID than the leader's. So the smallest leads first, and Grapevine later takes its place.
  node=$(for name in "${siblings[@]}"; do echo "$(sibling_id "$name") $name"; done | LC_ALL=C sort | sed -n '1s/.* //p')
  for name in "${siblings[@]:0:2}"; do stop_one "$name"; done
  start_sibling "$node" "$node"
  until_true 60 leads "$node" > /dev/null
  # Newcomers wait until they have heard the leader, so that no other peer opens a stream from the orderer.
  for name in "${siblings[@]}"; do
    [ "$name" = "$node" ] || CORE_PEER_GOSSIP_ELECTION_MEMBERSHIPSAMPLEINTERVAL=30s start_sibling "$name" "$node"
  done
  report mixed "ten Fabric peers have one leader" both until_true 180 mix_is_settled "${siblings[@]}" -- leads "$node"
  report mixed "control: their push misses peers" push_misses -gt 0 "${siblings[@]}"
  report mixed "control: their leader is killed, and blocks stop" gap_after_kill -gt 3000 "${siblings[@]}"

  rm -rf "${DATA:?}/$node"
  set_up "$node"
  start_node "$node"
  report mixed "a Grapevine peer takes its place, and a Fabric peer leads" \
    both until_true 180 mix_is_settled "${siblings[@]}" -- not leads "$node"
  report mixed "push misses at most a third as often" push_misses -le $(($(cat "$WORK/missed") / 3)) "${siblings[@]}"
  report mixed "the leader is killed, and blocks go on" gap_after_kill -le 3000 "${siblings[@]}"

  for name in "${siblings[@]}"; do stop_one "$name"; done
  mapfile -t siblings < <(printf '%s\n' "${siblings[@]}" | grep -vx "$node")
  check_rescue "$node" "${siblings[@]:0:2}"
  stop_one "$node"
  rm "$WORK/nodes"
}

sibling_id() { { printf Org1MSP && cat "$(peer_dir "$1")"/msp/signcerts/*; } | sha256sum; } # sibling_id NAME: its PKI-ID
start_sibling() { # start_sibling NAME BOOTSTRAP_PEER
  # Fabric's peers log the blocks that push brings. A pull could overtake a push, so they make none.
  set_up "$1" FABRIC_LOGGING_SPEC=info:gossip.channel=debug CORE_PEER_GOSSIP_PULLINTERVAL=1h CORE_PEER_GOSSIP_PUBLISHCERTPERIOD=1h \
    "CORE_PEER_GOSSIP_BOOTSTRAP=127.0.0.1:$(port_of "$2")"
  start "$1" || return
  [[ " $FABRIC_NET_PEERS " == *" $1 "* ]] || join "$1"
}
mix_height() { metric "$(ops "$1")" ledger_blockchain_height; }
all_reach() { local name; for name in "${@:2}"; do metric_reaches "$(ops "$name")" ledger_blockchain_height "$1" || return; done; }
mix_is_settled() {
  local name
  for name; do metric_reaches "$(ops "$name")" gossip_membership_total_peers_known $# || return; done
  one_leader "$@" && all_reach "$(mix_height peer0.org2)" "$@"
}
order_blocks() { # order_blocks COUNT: two a second; returns when the other organisation has them
  local goal=$(($(mix_height peer0.org2) + $1))
  load "$1" -rate 2 -wait=false && poll 60 all_reach $goal peer0.org2
}
blocks_in_time() { # blocks_in_time NAME: counts those from push, and those that a former leader has from the orderer
  log_of "$1" | grep -aE '(HandleMessage|AddToMsgStore).*Adding .* to the block puller' | grep -ao 'seq: [0-9]*' | sort -u | wc -l
}
push_misses() { # push_misses COMPARISON MISSES_PER_MILLION NAME...
  local name rate missed=0 deliveries=0
  mark
  order_blocks $MIXED_BLOCKS && poll 90 all_reach "$(mix_height peer0.org2)" "${@:3}" || return
  for name in "${@:3}"; do
    if is_node "$name" || leads "$name"; then continue; fi # Only Fabric's followers log pushes.
    deliveries=$((deliveries + MIXED_BLOCKS))
    missed=$((missed + MIXED_BLOCKS - $(blocks_in_time "$name")))
  done
  echo "$missed of $deliveries deliveries missed"
  rate=$((missed * 1000000 / deliveries))
  echo $rate > "$WORK/missed"
  test $rate "$1" "$2"
}
gap_after_kill() { # gap_after_kill COMPARISON MILLISECONDS NAME...
  local leader rest began took
  leader=$(leaders "${@:3}")
  mapfile -t rest < <(printf '%s\n' "${@:3}" | grep -vx "$leader")
  kill_hard "$leader"
  order_blocks 1 || return
  began=${EPOCHREALTIME/[.,]/}
  poll 60 all_reach "$(mix_height peer0.org2)" "${rest[@]}" || return
  took=$(((${EPOCHREALTIME/[.,]/} - began) / 1000))
  echo "all have the next block $took ms after the other organisation"
  until_true 60 one_leader "${rest[@]}" > /dev/null && test $took "$1" "$2"
}

check_rescue() { # check_rescue NODE HEALTHY_FABRIC_PEER STALLED_FABRIC_PEER
  local settings=("${SAMPLE_SETTINGS[@]}" "CORE_PEER_GOSSIP_BOOTSTRAP=127.0.0.1:$(port_of "$2")")
  mkdir -p "$WORK/cut"
  # The stalled peers reach the orderer's address, but trust another authority.
  sed "s|^\( *\)addressOverrides: *$|&\n\1  - {from: \"$ORDERER\", to: \"$ORDERER\", caCertsFile: $ORG2_CA}|" \
    "$FABRIC_CFG_PATH/core.yaml" > "$WORK/cut/core.yaml"
  set_up "$1" "${settings[@]}" CORE_GRAPEVINE_GOSSIP_RESCUE=true
  set_up "$2" "${settings[@]}"
  set_up "$3" "${settings[@]}" "FABRIC_CFG_PATH=$WORK/cut"
  start "$2"
  start "$3"
  report mixed "control: with Fabric 3's settings, a peer without orderers stalls" stays_stalled "$3" "$2"
  start "$1"
  report mixed "the Grapevine peer rescues it" until_true 90 all_reach "$(mix_height peer0.org2)" "$3"
  stop_one "$1"
  cp "$WORK/cut/core.yaml" "$WORK/settings/$1.yaml"
  order_blocks 5
  start "$1"
  report mixed "without orderers, the Grapevine peer fetches from Fabric's" \
    both until_true 60 all_reach "$(mix_height peer0.org2)" "$1" -- not pulls_from "$1" "$ORDERER"
}
stays_stalled() { # stays_stalled NAME HEALTHY_SIBLING
  wait_view "$@" && order_blocks 50 && poll 60 all_reach "$(mix_height peer0.org2)" "$2" || return
  echo "height $(mix_height "$1") of $(mix_height "$2")"
  [ $(($(mix_height "$2") - $(mix_height "$1"))) -ge 50 ]
}
