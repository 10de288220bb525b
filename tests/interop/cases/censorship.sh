# Fabric peers on a BFT channel have one address overridden, as relay check says, and watch over their source by the headers of the
# others: to one of them the node is the source, to the other one it vouches.
. "$INTEROP/cases/behind_changes.sh"

case_censorship() {
  if [ "$BFT" != 1 ]; then row 21 "BFT, one override" "not checked" "BFT=1 starts SmartBFT orderers, with Fabric 3"; return; fi
  local node=peer5.org1 reader=peer2.org1 other=peer3.org1 name
  # shellcheck disable=SC2086
  set_up $node $STATIC $RELAY
  start_node $node
  until_true 60 equal_chains $node peer0.org1 > /dev/null
  report 21 "grapevine relay check" until_true 30 gv $node relay check
  for name in $reader $other; do
    # shellcheck disable=SC2086
    set_up $name $STATIC CORE_PEER_DELIVERYCLIENT_ADDRESSOVERRIDES="$(gv $node relay check --ca-file "$ART/tlsca-bundle.pem" |
      sed '1,/^    addressOverrides:$/d' | head -n 3)"
    mark
    start $name && join $name
    report 21 "$name reads from $([ $name = $reader ] && echo the node || echo an orderer)" chooses $name $node "$([ $name = $reader ] && echo true || echo false)"
  done
  report 21 "${WATCH:-3} minutes of load" "$INTEROP/network/invoke.sh" $((${WATCH:-3} * 60 * ${RATE:-5})) -rate "${RATE:-5}" -limit $((${WATCH:-3} + 1))m
  report 21 "equal chains" same_chains 60 $reader $other $node $PEERS
  report 21 "$reader has stayed with the node, and nobody suspects it" both stayed $reader $node -- unsuspected $reader $other
  for name in $reader $other; do stop_one $name; rm -rf "${DATA:?}/$name"; done
}

chooses() { # chooses PEER NODE true|false: a peer begins with an address that it chooses by chance
  local tries source
  for tries in {1..30}; do
    until_true 20 logged "$1" "BlockReceiver starting" > /dev/null
    source=$(source_address "$1")
    if [ "$([ "$source" = "127.0.0.1:$(port_of "$2")" ] && echo true || echo false)" = "$3" ]; then echo "$1 reads from $source"; return; fi
    stop_one "$1"; mark; start "$1"
  done
  echo "not in $tries starts"
  return 1
}
stayed() { [ "$(source_address "$1")" = "127.0.0.1:$(port_of "$2")" ]; }
unsuspected() { # unsuspected PEER...
  local name
  for name in "$@"; do log_of "$name" | grep -i "censorship" | grep -E "WARN|ERRO"; done > "$WORK/suspicions"
  echo "$(wc -l < "$WORK/suspicions") suspicions; $(head -n 1 "$WORK/suspicions")"
  [ ! -s "$WORK/suspicions" ]
}
