# Endorsers choose nodes to hold private data: no endorsement fails, and the data is to be had from the nodes alone.

case_privatedata() {
  if ! have_cc; then row private "" "not checked" "no chaincode"; return; fi
  LISTED=false
  private_with peer2.org1
  stop_nodes
  private_with peer2.org1 peer3.org1 peer4.org1
  LISTED=true
}

private_with() { # private_with NODE...
  local node others="peer1.org1 peer0.org2" name
  for node in "$@"; do
    # shellcheck disable=SC2086
    set_up "$node" $STATIC
    start_node "$node"
  done
  until_true 60 sees_alive "$1" $PEERS > /dev/null
  mark
  for name in $others; do disturb; stop_one "$name"; done
  report private "$# node(s), every other member stopped: who is left to hold private data" gone_for peer0.org1 $others
  report private "400 endorsements of private data by peer0.org1 (one other peer must acknowledge)" endorsed_privately "$@"
  report private "the endorser dies right after ordering; peer1.org1, which has nothing, commits with the data" only_from_nodes "$@"
  for name in $PEERS; do alive "$name" || restart "$name"; done
  report private "all are back" same_chains 90 "$1" $PEERS
}

gone_for() { # gone_for PEER NAME... : it takes them for dead, and chooses them no more
  local peer=$1 name start=$SECONDS
  shift
  for name in "$@"; do until_true 60 not_discovered "$peer" "127.0.0.1:$(port_of "$name")" || return 1; done > /dev/null
  echo "$peer misses $* after $((SECONDS - start)) s"
}
acknowledged() { local node sum=0; for node in "$@"; do sum=$((sum + $(total "$(ops "$node")" gossip_privdata_stored))); done; echo $sum; }
endorsed_privately() { # endorsed_privately NODE...
  local before after
  before=$(acknowledged "$@")
  "$INTEROP/network/invoke.sh" 400 -rate 20 -coll colpush -prefix "held$#" -peers "127.0.0.1:$(port_of peer0.org1)" 2>&1 || return 1
  after=$(acknowledged "$@")
  echo "acknowledged by nodes: $((after - before))"
  [ $((after - before)) -ge 400 ]
}
only_from_nodes() { # only_from_nodes NODE...
  local key="orphan$#" i value took start=$SECONDS
  "$INTEROP/network/invoke.sh" 10 -coll colpush -prefix "$key" -peers "127.0.0.1:$(port_of peer0.org1)" -wait=false 2>&1 || return 1
  kill_hard peer0.org1
  set_up peer1.org1 CORE_PEER_GOSSIP_BOOTSTRAP="127.0.0.1:$(port_of "$1")"
  start peer1.org1
  for i in 0 9; do
    took=$(until_true 120 has_private peer1.org1 "$key-$i") || { echo "$took"; return 1; }
  done
  rm -f "$WORK/settings/peer1.org1"
  echo "peer1.org1 has $key-0 and $key-9 $((SECONDS - start)) s after the start"
}
has_private() { # has_private PEER KEY
  as_admin "$1" chaincode query -C $CHANNEL -n $CC -c "{\"Args\":[\"getpvt\",\"colpush\",\"$2\"]}" | grep -q "^$2:"
}
