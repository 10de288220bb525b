# Snapshots: a node and a Fabric peer make the same one, and each joins by the other's.

case_snapshots() {
  if ! have_cc; then row snapshots "" "not checked" "no chaincode"; return; fi
  local one=peer2.org1 two=peer3.org1 late=peer4.org1
  # shellcheck disable=SC2086
  set_up $one $STATIC
  start_node $one
  load 100 -coll colpush -peers "127.0.0.1:$(port_of peer0.org1)"
  report snapshots "a node and a Fabric peer make a snapshot of the same height: the same files" same_snapshots $one peer0.org1
  # shellcheck disable=SC2086
  set_up $two $STATIC
  echo $two >> "$WORK/nodes"
  start $two
  report snapshots "a node joins by the Fabric peer's snapshot, and gives out the blocks that follow as that peer does" \
    joins_by $two "$WORK/of-peer" peer0.org1
  report snapshots "and has the private data from before it from others" \
    both until_true 60 is_complete $two colpush 100 -- use_of $two colpush
  disturb
  start $late
  report snapshots "a Fabric peer joins by the node's snapshot" joins_by $late "$WORK/of-node" $one
  disturb; stop_one $late; rm -rf "${DATA:?}/$late"
}

same_snapshots() { # same_snapshots NODE PEER: in $WORK/of-node and $WORK/of-peer
  local height folder
  until_true 60 equal_chains "$1" "$2" > /dev/null && until_true 60 judged "$1" > /dev/null || return 1
  height=$(height_of "$2")
  gv "$1" snapshot -c $CHANNEL --out "$WORK/of-node" || return 1
  as_admin "$2" snapshot submitrequest -c $CHANNEL -b 0 --peerAddress "127.0.0.1:$(port_of "$2")" \
    --tlsRootCertFile "$(peer_dir "$2")/tls/ca.crt" >> "$LOGS/cli.log" 2>&1 || { tail -n 1 "$LOGS/cli.log"; return 1; }
  folder="$DATA/$2/snapshots/completed/$CHANNEL/$((height - 1))"
  until_true 60 test -d "$folder" > /dev/null || return 1
  cp -r "$folder" "$WORK/of-peer"
  diff -r "$WORK/of-node" "$WORK/of-peer" && echo "$(find "$folder" -type f | wc -l) files of block $((height - 1)) are equal, byte by byte"
}
joins_by() { # joins_by NAME FOLDER NEIGHBOUR
  local first number height
  first=$(($(jq .last_block_number "$2/_snapshot_signable_metadata.json") + 1))
  if is_node "$1"; then gv "$1" channel join --snapshot "$2" || return 1
  else as_admin "$1" channel joinbysnapshot --snapshotpath "$2" >> "$LOGS/cli.log" 2>&1 || { tail -n 1 "$LOGS/cli.log"; return 1; }; fi
  until_true 60 equal_chains "$1" "$3" > /dev/null
  # Before the next block.
  until_true 20 as_admin "$1" channel getinfo -c $CHANNEL > /dev/null || { echo "$1 does not answer applications"; return 1; }
  load 50 || return 1
  "$INTEROP/network/invoke.sh" 20 >> "$LOGS/load.log" 2>&1 || return 1
  until_true 60 equal_chains "$1" "$3" || return 1
  if is_node "$1"; then until_true 60 judged "$1" > /dev/null || return 1; fi
  height=$(height_of "$3")
  for ((number = first; number < height; ++number)); do
    fetch_block "$1" $number "$WORK/one.block" && fetch_block "$3" $number "$WORK/other.block" || return 1
    cmp "$WORK/one.block" "$WORK/other.block" || { echo "block $number"; return 1; }
  done
  echo "blocks $first to $((height - 1)) are equal, with codes and commit hashes"
}
fetch_block() { # fetch_block NAME NUMBER FILE
  if is_node "$1"; then gv "$1" channel fetch "$2" "$3" -c $CHANNEL > /dev/null; else as_admin "$1" channel fetch "$2" "$3" -c $CHANNEL >> "$LOGS/cli.log" 2>&1; fi
}
