# A Fabric peer and a node take random turns on one folder, with kills, pauses and a full disk. The private data is the
# only peer's of Org2MSP. tests/peer/datafolder/turns_model_test.cc does the same with a model of the Fabric peer.
# TURNS is the number of the node's turns (6), and SEED chooses the events.
# shellcheck shell=bash

readonly RANDOM_PEER=peer0.org2
# The collection "brief" keeps its data for this many blocks.
readonly BRIEF_BLOCKS=6

# Each key has a file in $WORK/keys, whose name is COLLECTION.KEY. It has the block of the write, or "purged".
random_turns() {
  local seed=${SEED:-$RANDOM} round
  RANDOM=$seed
  mkdir -p "$WORK/keys"
  report turns "seed $seed: collections of Org2MSP alone, and its peer on a small disk" prepare_random_turns
  for ((round = 1; round <= ${TURNS:-6}; round++)); do
    report turns "turn $round of the node" random_turn node "$round" "$RANDOM"
    report turns "turn $round of the Fabric peer" random_turn fabric "$round" "$RANDOM"
  done
  report turns "a purge of one of two keys: the node names the collection" warns_of_trimmed_set
  stop_one $RANDOM_PEER
  if [ -L "$DATA/$RANDOM_PEER" ]; then
    rm "$DATA/$RANDOM_PEER" && cp -a "$WORK/small" "$DATA/$RANDOM_PEER" && umount "$WORK/small"
  fi
  report turns "the Fabric peer in the end" turn_of_fabric $RANDOM_PEER
}

prepare_random_turns() {
  jq --argjson blocks $BRIEF_BLOCKS '. + ([{name: "own"}, {name: "brief", blockToLive: $blocks}] |
    map(. + {policy: "OR(\"Org2MSP.member\")", requiredPeerCount: 0, maxPeerCount: 0}))' \
    "$INTEROP/network/collections/collections.json" > "$WORK/collections.json"
  allow_purges &&
    define "OR('Org1MSP.peer','Org2MSP.peer')" "$WORK/collections.json" || return
  # A Fabric peer would wait a minute at each block whose data was purged or has expired.
  set_up $RANDOM_PEER CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD=1s
  disturb
  stop_one $RANDOM_PEER
  mkdir -p "$WORK/small"
  # Earlier cases of the run may have left a long chain.
  mount -t tmpfs -o "size=$(($(du -sm "$DATA/$RANDOM_PEER" | cut -f 1) + 200))m" tmpfs "$WORK/small" || { echo "no right to mount, so the disk is never full"; return 0; }
  cp -a "$DATA/$RANDOM_PEER/." "$WORK/small" && rm -r "${DATA:?}/$RANDOM_PEER" && ln -s "$WORK/small" "$DATA/$RANDOM_PEER"
}

# Usage: private_call FUNCTION COLLECTION ARGUMENT... It waits for the commit, and the value is "secret-" and the first
# argument.
private_call() {
  local orderer
  read -rd "" -a orderer <<< "$(ord_flags org2)" || true
  as_admin $RANDOM_PEER chaincode invoke "${orderer[@]}" -C "$CHANNEL" -n "$CC" --waitForEvent --waitForEventTimeout 10s \
    -c "$(jq -cn '{Args: $ARGS.positional}' --args "$@")" \
    --transient "{\"value\":\"$(printf %s "secret-$3" | base64)\"}" 2>> "$LOGS/cli.log"
}

write_random_key() {
  local collections=(own own brief) collection reached
  collection=${collections[RANDOM % 3]}
  private_call putpvt "$collection" "$1" || return
  # A peer that is killed after the commit tells no height, and then the key's expiry is unknown.
  reached=$(height $RANDOM_PEER)
  [[ $collection == own || $reached -gt 0 ]] && echo $((reached - 1)) > "$WORK/keys/$collection.$1"
}

purge_random_key() {
  local files=("$WORK"/keys/own.*) file
  file=${files[RANDOM % ${#files[@]}]}
  [ -e "$file" ] || return 0
  private_call purgepvt own "${file##*.}" && echo purged > "$file"
}

has_expected_keys() {
  local file name block last present=0 gone=0
  last=$(($(height $RANDOM_PEER) - 1))
  for file in "$WORK"/keys/*.*; do
    [ -e "$file" ] || continue
    name=${file##*/} block=$(< "$file")
    if [ "$block" = purged ] || { [ "${name%.*}" = brief ] && ((last > block + BRIEF_BLOCKS)); }; then
      if holds $RANDOM_PEER "${name%.*}" "${name#*.}" "secret-${name#*.}" 2> /dev/null; then echo "$name is back"; return 1; fi
      gone=$((gone + 1))
    else
      holds $RANDOM_PEER "${name%.*}" "${name#*.}" "secret-${name#*.}" || { echo "$name is lost"; return 1; }
      present=$((present + 1))
    fi
  done
  echo "$present keys are there and $gone are gone"
}

# Usage: random_turn node|fabric ROUND SEED
random_turn() {
  local i writer
  RANDOM=$3
  "turn_of_$1" $RANDOM_PEER > /dev/null && has_expected_keys || return
  for ((i = RANDOM % 4; i < 5; i++)); do
    if ((RANDOM % 4 == 0)); then purge_random_key; else write_random_key "$1$2-$i"; fi || { echo "a call fails"; return 1; }
  done
  disturb
  if [ "$1" = fabric ]; then
    if ((RANDOM % 2)); then echo "killed"; stop_one $RANDOM_PEER -KILL; fi
    return 0
  fi
  case $((($2 + RANDOM % 2) % 4)) in
    0) echo "stopped" ;;
    1)
      echo "killed during a write"
      write_random_key "killed$2" &
      writer=$!
      observe_for "0.$((RANDOM % 9 + 1))"
      stop_one $RANDOM_PEER -KILL
      wait $writer || true
      ;;
    2)
      [ -L "$DATA/$RANDOM_PEER" ] || return 0
      echo "its disk filled up"
      dd if=/dev/zero of="$WORK/small/ballast" bs=64k 2> /dev/null
      for i in 1 2 3 4 5 6; do write_random_key "full$2-$i" || break; done
      stop_one $RANDOM_PEER
      rm "$WORK/small/ballast"
      ;;
    3)
      echo "paused"
      stop_one $RANDOM_PEER
      CORE_PEER_FILESYSTEMPATH=$DATA/$RANDOM_PEER "$GRAPEVINE" node pause -c "$CHANNEL" > /dev/null &&
        start_node_in_turn $RANDOM_PEER || return
      stop_one $RANDOM_PEER
      CORE_PEER_FILESYSTEMPATH=$DATA/$RANDOM_PEER "$GRAPEVINE" node resume -c "$CHANNEL" > /dev/null
      ;;
  esac
}

warns_of_trimmed_set() {
  turn_of_node $RANDOM_PEER > /dev/null && has_expected_keys || return
  # A turn on the full disk may have warned about that disk.
  if grep -a 'WARN.*Fabric peer' "$LOGS/$RANDOM_PEER.log" | grep -av 'No space left on device'; then return 1; fi
  private_call putpvtn own pair 2 && private_call purgepvt own pair-0 || return
  disturb
  stop_one $RANDOM_PEER
  grep -aq "WARN.*cannot take back private data of collection 'own'" "$LOGS/$RANDOM_PEER.log" &&
    grep -ao 'Error: a Fabric peer would not find everything' "$LOGS/$RANDOM_PEER.log"
}
