# shellcheck shell=bash
# A Fabric peer and a Grapevine peer take turns behind a slow line, with peers of either kind at the office at its other
# end. Needs OWN_NETWORK=1 and chaincode. OFFICES, SEATS (both: Fabric Grapevine) and SITUATIONS select a part.
#
# A Grapevine peer passes if it gets everything, takes no peer for dead, and is not slower than the Fabric peer was.

WAN_LIMIT=90 # seconds for each peer and situation
WAN_NOISE=3  # seconds by which equal runs differ
WAN_PUSHES="$STATIC CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=true"
WAN_PULLS="$STATIC CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=false CORE_PEER_GOSSIP_STATE_ENABLED=false"

case_wan() {
  local office situation seat seats=${SEATS:-Fabric Grapevine}
  if ! have_cc || ! can_have_lines; then row wan "" "not checked" "needs chaincode, OWN_NETWORK=1 and python3"; return; fi
  report wan "a site, and blocks of one transaction" both new_site 1 peer2.org1 peer3.org1 -- cut_blocks 1
  seated Grapevine >> "$WORK/nodes"
  for seat in $seats; do
    start_as "$(seated "$seat")" "$WAN_PULLS" && until_true 30 as_admin "$(seated "$seat")" channel list > /dev/null && join "$(seated "$seat")"
  done
  for office in ${OFFICES:-Fabric Grapevine}; do
    report wan "$office peers at the office" open_office "$office"
    for seat in $seats; do leave_seat "$seat"; done
    for situation in ${SITUATIONS:-orderer large small satellite private push upload}; do "wan_$situation"; done
  done
  for seat in $PEERS; do stop_one "$seat"; done
  rm "$WORK/nodes"
  remove_site 1
}

wan_orderer() { catching_up "120 blocks of 185 kB from the orderer" "mbit=50 rtt=600 queue=600" "$WAN_PULLS" 120 -size 90000; }
wan_large() { catching_up "10 blocks of 1 MB by state transfer" "mbit=2 rtt=40" "$STANDBY" 10 -size 500000; }
wan_small() { catching_up "600 blocks of 4 kB by state transfer" "mbit=50 rtt=600 queue=600" "$STANDBY" 600 -size 100; }
wan_satellite() { catching_up "100 blocks of 185 kB by state transfer" "mbit=10 rtt=1200 queue=600" "$STANDBY" 100 -size 90000; }
wan_private() { catching_up "20 private values of 500 kB" "mbit=2 rtt=40" "$WAN_PULLS" 20 -coll colpull -size 500000 -c 1 -rate 4; }
wan_push() { each_seat "a block of 5 MB is pushed to the site" "mbit=2 rtt=40" disseminates "$STANDBY" 1 -size 2500000; }
wan_upload() {
  start_as peer0.org1 "$STANDBY CORE_PEER_GOSSIP_STATE_ENABLED=false"
  each_seat "the site leads: 8 blocks of 500 kB, one in 4 s" "mbit=2 rtt=40" disseminates "$WAN_PUSHES" 8 -size 250000 -c 1 -rate 0.25
  start_as peer0.org1 "$WAN_PUSHES"
}

# --- peers

seated() { if [ "$1" = Fabric ]; then echo peer2.org1; else echo peer3.org1; fi; }
start_as() { # start_as NAME "SETTINGS"
  stop_one "$1"
  # shellcheck disable=SC2086
  set_up "$1" $2
  [[ " $PEERS " != *" $1 "* ]] || echo "export CORE_GRAPEVINE_SHAREDDATAFOLDER=true" >> "$WORK/settings/$1"
  if is_node "$1"; then start_peer "$1" env CORE_GRAPEVINE_DISCOVERY_ALWAYSLISTED=true "$GRAPEVINE" node start; else start_peer "$1"; fi
  wait_port "$(ops "$1")" 30
}
open_office() { # open_office KIND: Grapevine peers take the folders of Fabric's over
  [ "$1" = Fabric ] || tr ' ' '\n' <<< "$PEERS" >> "$WORK/nodes"
  start_as peer0.org1 "$WAN_PUSHES" && start_as peer1.org1 "$STANDBY" && start_as peer0.org2 "$WAN_PULLS" && wait_view
}
leave_seat() { # leave_seat KIND: with all blocks, so that the next situation is the same for both kinds
  set_line 1
  have_all "$(seated "$1")" || start_as "$(seated "$1")" "$WAN_PULLS"
  until_true 120 have_all "$(seated "$1")" > /dev/null
  stop_one "$(seated "$1")"
}
figure() { total "$(ops "$1")" "$2"; } # figure NAME METRIC
have_all() { # have_all NAME... : the blocks that the endorser has
  local name height
  height=$(figure peer0.org2 ledger_blockchain_height)
  for name in "$@"; do [ "$(figure "$name" ledger_blockchain_height)" -ge "$height" ] || return 1; done
}
# A Fabric peer commits a block together with its private data.
has_caught_up() { have_all "$1" && { ! is_node "$1" || [ "$(figure "$1" gossip_privdata_sets_received)" -ge "$2" ]; }; }
knows_three() { local name; for name in "$@"; do [ "$(figure "$name" gossip_membership_total_peers_known)" = 3 ] || return 1; done; }

# --- measuring

seconds_since() { jq -n "(now - $1) * 10 | round / 10"; }
megabytes() { jq -n "$1 / 1e5 | round / 10"; }
chain_bytes() { du -sb "$DATA/orderer/chains" | cut -f 1; }

plain_copy() { # plain_copy LINE BYTES
  local address=127.0.0.1:$((BASE + 998)) began received
  mkdir -p "$WORK/copy" && truncate -s "$2" "$WORK/copy/file"
  (launch copy python3 -m http.server --bind 127.0.0.1 --directory "$WORK/copy" "${address#*:}")
  wait_port "$address" 30 && set_line 1 "$1"
  began=$(jq -n now)
  received=$(at_site 1 curl -s --noproxy '*' --max-time $WAN_LIMIT "http://$address/file" | wc -c)
  echo "$(seconds_since "$began") s for $(megabytes "$received") MB"
  stop_one copy
  [ "$received" = "$2" ]
}

catching_up() { # catching_up WHAT LINE SETTINGS COUNT LOAD_OPTIONS...
  local before sets=0
  before=$(chain_bytes)
  [ "$5" != -coll ] || sets=$4
  report wan "$1: ordered" both load "${@:4}" -- until_true 120 have_all peer0.org1 peer1.org1
  report wan "$1, $2: a TCP copy" plain_copy "$2" $(($(chain_bytes) - before + sets * 500000))
  each_seat "$1" "$2" catches_up "$3" "$sets"
}
each_seat() { # each_seat WHAT LINE FUNCTION ARGUMENTS...
  local seat what
  echo $WAN_LIMIT > "$WORK/seconds.peer2.org1"
  for seat in $seats; do
    what="$1, $2: $seat at the site, $office at the office"
    mark
    if [ "$seat" = Fabric ]; then
      row wan "$what" measured "$("$3" peer2.org1 "$2" "${@:4}" 2>&1)"
    else
      report wan "$what" both "$3" peer3.org1 "$2" "${@:4}" -- does_well peer3.org1
    fi
    leave_seat "$seat"
  done
}
timed() { # timed NAME COMMAND... : prints time and traffic
  local began down up status=0
  began=$(jq -n now) down=$(bytes_to_site 1) up=$(bytes_from_site 1)
  "${@:2}" > /dev/null || { status=1; echo -n "incomplete after "; }
  seconds_since "$began" > "$WORK/seconds.$1"
  update_line_bytes 1
  echo "$(cat "$WORK/seconds.$1") s, $(megabytes $(($(bytes_to_site 1) - down))) MB to the site, $(megabytes $(($(bytes_from_site 1) - up))) MB from it"
  return $status
}
catches_up() { # catches_up NAME LINE SETTINGS SETS
  set_line 1 "$2"
  timed "$1" both start_as "$1" "$3" -- until_true $WAN_LIMIT has_caught_up "$1" "$4"
}
rounds_of() { metric "$(ops "$1")" 'gossip_comm_bytes_sent{type="state_info_pull_req"}'; }
has_had_round() { [ "$(rounds_of "$1")" != "$2" ]; }
sees_heights() { # sees_heights NODE HEIGHT: of both peers at the office
  gv "$1" peers -c "$CHANNEL" --json | jq -e --argjson h "$2" --arg a "127.0.0.1:$(port_of peer0.org1)" --arg b "127.0.0.1:$(port_of peer1.org1)" \
    '.peers | map(select((.endpoint | IN($a, $b)) and .channels[0].height >= $h)) | length == 2'
}
# A peer chooses its site in each round of state infos, and names it in its next one, which a new block causes.
learn_sites() { # learn_sites NODE
  local name
  for name in peer0.org1 peer1.org1; do until_true 60 has_had_round "$name" "$(rounds_of "$name")" > /dev/null || return 1; done
  load 1 || return 1
  until_true 60 sees_heights "$1" "$(figure peer0.org2 ledger_blockchain_height)" > /dev/null || { echo "no new state infos of the office"; return 1; }
}
disseminates() { # disseminates NAME LINE SETTINGS COUNT LOAD_OPTIONS...
  set_line 1 "$2 mbit=1000" # Peers measure their distance when they connect.
  start_as "$1" "$3" && until_true 90 both have_all "$1" -- knows_three "$1" peer0.org1 peer1.org1 > /dev/null || return 1
  if is_node "$1" && is_node peer0.org1; then learn_sites "$1" || return 1; fi
  set_line 1 "$2"
  timed "$1" both load "${@:4}" -- until_true $WAN_LIMIT have_all "$1" peer0.org1 peer1.org1
}
does_well() {
  local name
  for name in $PEERS; do
    not logged "$1" "no contact with 127.0.0.1:$(port_of "$name")|at 127.0.0.1:$(port_of "$name"), which was dead" ||
      { head -n 1 "$WORK/logged"; return 1; }
  done
  # shellcheck disable=SC2086
  until_true 30 sees_alive "$1" $PEERS > /dev/null || { echo "it does not see all peers alive"; return 1; }
  jq -es ".[0] <= .[1] + $WAN_NOISE" "$WORK/seconds.$1" "$WORK/seconds.peer2.org1" > /dev/null || { echo "slower than Fabric's peer"; return 1; }
}
