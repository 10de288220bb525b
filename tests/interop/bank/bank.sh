# shellcheck shell=bash
# Sourced by the cases soak, upgrade and migration: deploys the chaincode of this folder, and runs its application.

# Starts a new network with one Fabric peer in each organisation. Org1 elects a leader, and in Org2 each peer pulls
# its own blocks.
bank_network() {
  local name
  BANK=${BANK:-$WORK/bank}
  [ -x "$BANK" ] || go build -C "$INTEROP/bank" -trimpath -buildvcs=false -o "$BANK" . || return
  PEERS="peer0.org1 peer0.org2"
  for name in peer{0..3}.org{1,2}; do bank_settings "$name"; done
  FABRIC_NET_PEERS=$PEERS FABRIC_NET_CC=0 fresh_network || return
  export FABRIC_NET_PEERS=peer0.org1 # Configuration updates wait for this peer alone.
  mkdir -p "$STATE/roles" "$STATE/first-blocks"
  : > "$WORK/faults"
}

# Usage: bank_settings PEER [VARIABLE=VALUE...]
bank_settings() {
  local supply=(CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=true)
  [[ $1 == *.org1 ]] || read -ra supply <<< "$STATIC"
  # A Fabric peer that catches up would wait a minute at each block whose private data was purged or has expired.
  # The audit waits five minutes for expired values to leave the disk, and the default allows them an hour.
  set_up "$@" "${supply[@]}" CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD=1s CORE_GRAPEVINE_PRIVATEDATA_ERASEEXPIREDWITHIN=1m
}

declare -gA GROUP_OF=() # The control groups of those Grapevine peers that have one.

# Usage: start_as PEER PROGRAM. Both programs take the same environment and the same commands.
start_as() {
  local limited=()
  [ "$2" != "$GRAPEVINE" ] || [ -z "${GROUP_OF[$1]:-}" ] || limited=("${IN_GROUP[@]}" "${GROUP_OF[$1]}")
  start_peer "$1" "${limited[@]}" "$2" node start
  until_true 120 as_admin "$1" channel list > /dev/null || { tail -n 3 "$LOGS/$1.log"; return 1; }
}

# Usage: stop_peer PEER SIGNAL. A Fabric peer gets the signal between two commits, because its own recovery is not
# under test. A Grapevine peer gets it at any moment.
stop_peer() {
  local pid
  pid=$(pid_of "$1")
  if [[ $(readlink "/proc/$pid/exe") == */peer ]]; then
    until_true 120 freeze_between_commits "$1" > /dev/null
    kill "$2" "$pid"
    kill -CONT "$pid" 2> /dev/null
  fi
  stop_one "$@"
}

freeze_between_commits() {
  kill -STOP "$(pid_of "$1")"
  is_committing "$1" || return 0
  kill -CONT "$(pid_of "$1")"
  return 1
}

is_committing() { [ "$(tac "$LOGS/$1.log" | grep -aoE -m 1 '(Received|Committed) block')" = "Received block" ]; }
quietly() { "$@" >> "$LOGS/cli.log" 2>&1 || { tail -n 1 "$LOGS/cli.log"; return 1; }; }
has_height() { [ "$(metric "$(ops "$1")" ledger_blockchain_height)" -ge "$2" ]; }
install_bank() { quietly as_admin "$1" lifecycle chaincode install "$ART/bank.tgz"; }

# Usage: catches_up PEER. A Fabric peer that takes a turn can lack thousands of blocks, so each adds a second to the limit.
catches_up() {
  local own target
  own=$(metric "$(ops "$1")" ledger_blockchain_height) target=$(metric "$(ops peer0.org1)" ledger_blockchain_height)
  until_true $((300 + target - own)) has_height "$1" "$target"
}

# Usage: deploy_bank PEER... Each call makes a new package, server and definition. Earlier servers keep running
# for peers that are behind.
deploy_bank() {
  local sequence address id name definition orderer endorsers
  echo >> "$STATE/deployments"
  sequence=$(wc -l < "$STATE/deployments")
  address=127.0.0.1:$((${CC_ADDR##*:} + 1 - sequence))
  jq -n --arg address "$address" '{$address, dial_timeout: "10s"}' > "$ART/connection.json"
  jq -n --arg name "bank_$sequence" '{type: "ccaas", "label": $name}' > "$ART/metadata.json"
  tar -C "$ART" -czf "$ART/code.tar.gz" connection.json && tar -C "$ART" -czf "$ART/bank.tgz" code.tar.gz metadata.json
  id=bank_$sequence:$(sha256sum "$ART/bank.tgz" | cut -d ' ' -f 1)
  (launch "bank$sequence" "$BANK" chaincode "$id" "$address")
  wait_port "$address" 30 || return
  for name in "$@"; do install_bank "$name" || return; done
  definition=(-C "$CHANNEL" -n bank -v "$sequence" --sequence "$sequence" --waitForEventTimeout 2m
    --collections-config "$INTEROP/bank/collections.json" --signature-policy "OR('Org1MSP.peer','Org2MSP.peer')")
  for name in peer0.org2 peer0.org1; do
    read -rd "" -a orderer <<< "$(ord_flags "${name#*.}")"
    quietly as_admin $name lifecycle chaincode approveformyorg "${orderer[@]}" "${definition[@]}" --package-id "$id" || return
  done
  read -ra endorsers <<< "$(both_peers)"
  quietly catches_up peer0.org2 &&
    quietly as_admin peer0.org1 lifecycle chaincode commit "${orderer[@]}" "${definition[@]}" "${endorsers[@]}" &&
    echo "sequence $sequence"
}

# Usage: form_network PROGRAM PURGES PEER...
form_network() {
  local name
  for name in "${@:3}"; do start_as "$name" "$1" && join "$name" || return; done
  if $2; then allow_purges || return; fi
  deploy_bank peer0.org1 peer0.org2 "${@:3}"
}

# Usage: advances BLOCKS PEER... They all get that many blocks beyond the height of now.
advances() {
  local name target=$(($(height peer0.org1) + $1))
  for name in $PEERS "${@:2}"; do quietly until_true 300 has_height "$name" $target || return; done
  echo "height $target"
}

# Usage: start_application "PEER..." OPTION...
start_application() {
  local name peers=()
  for name in $1; do peers+=("$name=$(port_of "$name")"); done
  "$BANK" application -network "$WORK" -rate "${RATE:-10}" "${@:2}" "${peers[@]}" > "$WORK/audit" 2> "$LOGS/application.log" &
  echo "$! $(starttime $!)" > "$PIDS/application"
  report bank "the application opens the accounts" until_true 120 grep -q "accounts are open" "$LOGS/application.log"
}

# Usage: under_load ITEM WHAT COMMAND... It is like `report`, and marks the time in the plots.
under_load() {
  local start=$EPOCHSECONDS
  report "$@"
  printf '%s %s\t%s\n' "$start" "$EPOCHSECONDS" "$2" >> "$WORK/faults"
}

# Ends the load, and prints the application's checks.
finish_application() {
  kill "$(pid_of application)"
  wait "$(pid_of application)" || { echo application >> "$WORK/failed"; tail -n 1 "$LOGS/application.log" >&2; }
  cat "$WORK/audit"
  [ -z "${PAGE:-}" ] || cp "$WORK/report.html" "$PAGE" || echo page >> "$WORK/failed"
}
