# shellcheck shell=bash
# Load and seeded faults for $SOAK minutes; ../soak.sh starts it. Each round has every fault once, in another order.
# shellcheck source=tests/interop/bank/bank.sh
. "$INTEROP/bank/bank.sh"

readonly STEADY=peer1.org1 CRAMPED=peer2.org1 LATECOMER=peer3.org1 REMOTE=peer1.org2 SHARING=peer2.org2
readonly SOAKED="peer0.org1 peer0.org2 $STEADY $CRAMPED $LATECOMER $REMOTE $SHARING"
readonly FAULTS=(kill kill kill_fabric slow_line cut_line full_disk orderer configuration chaincode certificates snapshot turn)

case_soak() {
  local seed=${SEED:-$RANDOM} end round=() index
  bank_network || { echo network >> "$WORK/failed"; return; }
  [ -z "${MEMORY_MB:-}" ] || limit_memory || { echo "control groups" >> "$WORK/failed"; return; }
  report soak "seed $seed: five Grapevine peers join, and the chaincode is deployed" prepare_soak
  [ ! -s "$WORK/failed" ] || return
  start_application "$SOAKED" -seed "$seed" -steady $STEADY -latecomer $LATECOMER
  RANDOM=$seed end=$((SECONDS + SOAK * 60))
  while ((SECONDS < end)) && [ ! -s "$WORK/failed" ]; do
    [ ${#round[@]} -gt 0 ] || round=("${FAULTS[@]}")
    index=$((RANDOM % ${#round[@]}))
    observe_for $((5 + RANDOM % 20))
    inject "${round[index]}"
    round=("${round[@]:0:index}" "${round[@]:index+1}")
    all_run > /dev/null || break
  done
  report soak "no process has ended by itself" all_run
  [ -z "${MEMORY_MB:-}" ] || report soak "the kernel has killed no peer at its limit of $MEMORY_MB MB" none_was_killed
  finish_application
}

limit_memory() {
  local name
  # The peer with the small disk has no limit: its files are in memory, and would count.
  for name in $STEADY $LATECOMER $REMOTE $SHARING; do
    make_memory_group "$MEMORY_MB" || return
    GROUP_OF[$name]=$GROUP
  done
}

none_was_killed() {
  local name
  for name in "${!GROUP_OF[@]}"; do
    grep -sqx 'oom_kill 0' "${GROUP_OF[$name]}"/memory.{events,oom_control} || { echo "$name was killed"; return 1; }
  done
}

prepare_soak() {
  local name
  echo "(Fabric)" | tee "$STATE"/roles/peer0.org{1,2} > /dev/null
  echo "(never restarted)" > "$STATE/roles/$STEADY"
  echo "(full disk)" > "$STATE/roles/$CRAMPED"
  echo "(snapshots)" > "$STATE/roles/$LATECOMER"
  echo "(slow line)" > "$STATE/roles/$REMOTE"
  echo "(in turns)" > "$STATE/roles/$SHARING"
  if can_have_lines; then new_site 1 $REMOTE || return; fi
  mkdir "$WORK/small"
  if mount -t tmpfs -o size=50% tmpfs "$WORK/small"; then ln -s "$WORK/small" "$DATA/$CRAMPED"; fi
  bank_settings $SHARING CORE_GRAPEVINE_SHAREDDATAFOLDER=true
  for name in $STEADY $CRAMPED $LATECOMER $REMOTE $SHARING; do start_as "$name" "$GRAPEVINE" && join "$name" || return; done
  allow_purges && upgrade_chaincode
}

all_run() {
  local name
  for name in $SOAKED orderer application; do alive "$name" || { echo "$name: $(tail -n 1 "$LOGS/$name.log")"; return 1; }; done
}

# All choices are drawn here, because a subshell has another sequence of random numbers.
inject() {
  local victims=("$CRAMPED" "$LATECOMER" "$REMOTE" "$SHARING" "$STEADY") signals=(-KILL -TERM)
  local victim=${victims[RANDOM % 4]} anyone=${victims[RANDOM % 5]} signal=${signals[RANDOM % 2]}
  local short=$((1 + RANDOM % 15)) long=$((10 + RANDOM % 40)) mbit=$((1 + RANDOM % 4)) rtt=$((20 + RANDOM % 600))
  if [[ $1 == *_line ]] && ! can_have_lines || [[ $1 == full_disk && ! -L $DATA/$CRAMPED ]]; then
    row soak "$1" "not checked" "it needs soak.sh, and root"
    return
  fi
  case $1 in
    kill) under_load soak "$victim is killed for $short s" outage "$victim" "$GRAPEVINE" $short ;;
    kill_fabric) under_load soak "the Fabric peer of Org2 is killed for $short s" outage peer0.org2 "$BIN/peer" $short ;;
    slow_line) under_load soak "the line has $mbit Mbit/s and $rtt ms for $long s" bad_line $long mbit=$mbit rtt=$rtt ;;
    cut_line) under_load soak "the line is cut for $long s" bad_line $long cut=1 ;;
    full_disk) under_load soak "the disk of $CRAMPED is full for $long s" full_disk $long ;;
    orderer) under_load soak "the orderer gets SIG${signal#-}, and starts after $short s" orderer_outage "$signal" $short ;;
    configuration) under_load soak "a configuration update" update orderer \
      '.channel_group.groups.Orderer.values.BatchSize.value.max_message_count |= 21 - .' ;;
    chaincode) under_load soak "a chaincode upgrade" upgrade_chaincode ;;
    certificates) under_load soak "$anyone gets new certificates and keys" renew_certificates "$anyone" ;;
    snapshot) under_load soak "$LATECOMER loses its disk, and joins from a snapshot" join_from_snapshot "peer$((short % 2)).org1" ;;
    turn) under_load soak "$SHARING gets SIG${signal#-}, and a Fabric peer takes a turn" fabric_turn "$signal" $short ;;
  esac
}

# Usage: outage PEER PROGRAM SECONDS
outage() {
  stop_peer "$1" -KILL
  keep_fault "$3"
  start_as "$1" "$2" && catches_up "$1"
}

# Usage: bad_line SECONDS SETTING...
bad_line() {
  set_line 1 "${@:2}"
  keep_fault "$1"
  set_line 1
  catches_up $REMOTE
}

full_disk() {
  local used
  used=$(df -m --output=used "$WORK/small" | tail -n 1)
  mount -o "remount,size=$((used + 64))m" "$WORK/small" || return
  dd if=/dev/zero of="$WORK/small/ballast" bs=64k 2> /dev/null
  keep_fault "$1"
  rm "$WORK/small/ballast"
  mount -o remount,size=50% "$WORK/small" && catches_up $CRAMPED
}

orderer_outage() {
  stop_one orderer "$1"
  keep_fault "$2"
  start orderer && until_true 120 has_height peer0.org1 $(($(height peer0.org1) + 1))
}

upgrade_chaincode() {
  local names
  read -ra names <<< "$SOAKED"
  deploy_bank "${names[@]}"
}

# Usage: reissue CERTIFICATE KEY CA_FOLDER. The new certificate has the old one's subject.
reissue() {
  quietly openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -noenc -keyout "$WORK/new.key" \
    -subj "$(openssl x509 -in "$1" -noout -subject -nameopt compat | cut -d = -f 2-)" -CA "$3"/*-cert.pem -CAkey "$3/priv_sk" \
    -config /dev/null -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -out "$WORK/new.pem" &&
    mv "$WORK/new.key" "$2" && mv "$WORK/new.pem" "$1"
}

identity_of() { CORE_PEER_FILESYSTEMPATH=$DATA/$1 "$GRAPEVINE" node status --json | jq -er .pkiId; }
has_other_identity() { local now; now=$(identity_of "$1") && [ "$now" != "$2" ]; }

renew_certificates() {
  local folder before
  folder=$(peer_dir "$1") before=$(identity_of "$1")
  reissue "$folder/tls/server.crt" "$folder/tls/server.key" "$folder/../../tlsca" &&
    reissue "$folder"/msp/signcerts/* "$folder/msp/keystore/priv_sk" "$folder/../../ca" &&
    until_true 90 has_other_identity "$1" "$before"
}

# Usage: join_from_snapshot PEER_THAT_MAKES_IT
join_from_snapshot() {
  local block folder
  block=$(($(height "$1") + 15))
  folder=$DATA/$1/snapshots/completed/$CHANNEL/$block
  quietly as_admin "$1" snapshot submitrequest -c "$CHANNEL" -b $block --peerAddress "127.0.0.1:$(port_of "$1")" \
    --tlsRootCertFile "$ORG1_CA" && quietly until_true 120 test -d "$folder" || return
  stop_one $LATECOMER
  rm -r "${DATA:?}/$LATECOMER"
  echo $((block + 1)) > "$STATE/first-blocks/$LATECOMER"
  start_as $LATECOMER "$GRAPEVINE" && install_bank $LATECOMER &&
    quietly as_admin $LATECOMER channel joinbysnapshot --snapshotpath "$folder" && catches_up $LATECOMER &&
    echo "block $block of $1" && rm -r "$folder"
}

# Usage: fabric_turn SIGNAL SECONDS
fabric_turn() {
  stop_peer $SHARING "$1"
  start_as $SHARING "$BIN/peer" && catches_up $SHARING || return
  observe_for "$2"
  stop_peer $SHARING "$1"
  start_as $SHARING "$GRAPEVINE" && catches_up $SHARING
}
