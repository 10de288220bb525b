# shellcheck shell=bash
# `grapevine chaincode deploy` for three organisations. Org1 has two of Fabric's peers, Org2 one, and Org3 a Grapevine peer.
# STARTER names the language of the project that the peers build: typescript, javascript or go.
# shellcheck source=tests/interop/cases/consortium.sh
. "$INTEROP/cases/consortium.sh"
DEPLOY_PEERS="peer0.org1 peer1.org1 peer0.org2 peer0.org3"

case_deploy() {
  if ! have_cc || ! command -v npm > /dev/null; then row deploy "" "not checked" "needs chaincode and npm"; return; fi
  start_deploy_network > "$WORK/up.log" 2>&1 || { cat "$WORK/up.log" >&2; echo up >> "$WORK/failed"; return; }
  report deploy "a wrong identity, an unreachable peer, a failed build, a refused definition and a forgotten peer are named" refuses_bad_input
  report deploy "a starter goes from its folder to a valid transaction with one command each for Org1 and Org2" deploys_starter
  report deploy "so does an upgrade with a new collection" upgrades_starter
  report deploy "a repeat sends no transaction" repeats_nothing
  report deploy "a command that is killed after each step goes on, and Org3 approves the committed sequence" survives_kills 1
  report deploy "so it does in an upgrade" survives_kills 2 --collections "$INTEROP/network/collections/collections.json" --yes
  report deploy "so it does if its approval or its commit is still being ordered" survives_kills_in_flight
  report deploy "three organisations that deploy at once end with one sequence, five times" deploy_at_once
  report deploy "a command waits for others while its peer restarts" waits_through_restart
  report deploy "a different approval is read from the blocks, and not adopted unasked" reports_difference
  report deploy "the commit leaves out an approver whose peer has died" commits_without_dead_peer
  rm "$WORK/nodes"
}

start_deploy_network() {
  local name
  ORGANISATIONS=3 CONSORTIUM="peer0.org1 peer0.org2 peer0.org3" PEERS_EACH=2 APPROVING=MAJORITY make_consortium || return
  sed -i "s#^\( *\)- name: ccaas_builder#\1- {name: source, path: $HERE/builders/source, propagateEnvironment: [HOME, npm_config_before]}\n&#" \
    "$FABRIC_CFG_PATH/core.yaml"
  start_orderer && wait_port "$ORDERER_ADMIN" 30 || return
  "$BIN/osnadmin" channel join -o "$ORDERER_ADMIN" --ca-file "$ORD_CA" --client-cert "$ORD_DIR/tls/server.crt" \
    --client-key "$ORD_DIR/tls/server.key" -c "$CHANNEL" -b "$ART/$CHANNEL.block" && wait_leader || return
  echo peer0.org3 > "$WORK/nodes"
  for name in $DEPLOY_PEERS; do
    # shellcheck disable=SC2086
    set_up "$name" $STATIC "CORE_PEER_TLS_CLIENTROOTCAS_FILES=$ART/tlsca-bundle.pem"
    start "$name" && join "$name" || return
  done
  for name in $DEPLOY_PEERS; do until_true 120 sees_deploy_peers "$name" || return; done
}
sees_deploy_peers() { [ "$(discover "$1" peers | jq '[.[] | select(.LedgerHeight > 0)] | length')" = 4 ]; }

as_deployer() { # as_deployer ORG COMMAND...: in the place of this shell, with the administrator's variables
  cli_env "$1" "127.0.0.1:$(port_of "peer0.$1")" "$(peer_dir "peer0.$1")/tls/ca.crt"
  exec "${@:2}" < /dev/null 2>&1
}
exec_deploy() { # exec_deploy ORG ARGUMENT...: at all peers of the organisation
  local name addresses=()
  for name in $DEPLOY_PEERS; do [ "${name#*.}" != "$1" ] || addresses+=(--address "127.0.0.1:$(port_of "$name")"); done
  as_deployer "$1" "$GRAPEVINE" chaincode deploy "${addresses[@]}" "${@:2}"
}
ends_with() { # ends_with STATUS PATTERN COMMAND...
  local said status=0
  said=$("${@:3}") || status=$?
  printf '$ %s\n%s\n' "${*:3}" "$said" >> "$LOGS/deploy.log"
  [[ $status = "$1" && $said =~ $2 ]] || { echo "status $status of ${*:3}: $said"; return 1; }
}
deploy() { ends_with "$1" "$2" exec_deploy "${@:3}"; } # deploy STATUS PATTERN ORG ARGUMENT...
is_valid() { ends_with 0 'is valid in block' as_deployer "$1" "$GRAPEVINE" chaincode invoke "${@:2}"; }
sequence_is() { [ "$(as_admin peer0.org1 lifecycle chaincode querycommitted -C "$CHANNEL" -n "$1" -O json | jq .sequence)" = "$2" ]; }
orderer_height() { metric "$ORDERER_OPS" ledger_blockchain_height; }

refuses_bad_input() {
  local before project=$WORK/broken
  before=$(orderer_height)
  mkdir -p "$project" && echo 'module broken' > "$project/go.mod" && echo 'package main; func main() { missing() }' > "$project/main.go"
  echo "[{\"name\": \"a\", \"policy\": \"OR('Org9MSP.member')\", \"memberOnlyRead\": true}]" > "$WORK/stranger.json"
  deploy 1 'needs an administrator' org2 "cc=$CC_ADDR" --msp "$(user_dir Admin org1)/msp" --msp-id Org1MSP &&
    deploy 1 'cannot reach the peer' org2 "cc=$CC_ADDR" --address "127.0.0.1:$(port_of peer1.org2)" &&
    { ! command -v go > /dev/null || deploy 1 'has not installed the package.*could not build' org2 "$project"; } &&
    deploy 1 "'Org9MSP' is not part of the channel" org2 "cc=$CC_ADDR" --collections "$WORK/stranger.json" &&
    ends_with 1 "$(port_of peer1.org1) of Org1MSP lacks the package" as_deployer org1 "$GRAPEVINE" chaincode deploy "cc=$CC_ADDR" &&
    [ "$(orderer_height)" = "$before" ] && echo "the height stays $before"
}

deploys_starter() {
  "$GRAPEVINE" dev new "$WORK/assets" --language "${STARTER:-typescript}" > /dev/null && cp -r "$WORK/assets" "$WORK/copy" || return
  deploy 2 'Not approved yet by Org2MSP, Org3MSP' org1 "$WORK/assets" && deploy 0 'Committed sequence 1' org2 "assets=$WORK/copy" &&
    is_valid org1 assets Create bicycle && [ "$(grep -o 'package  *assets:.*' "$LOGS/deploy.log" | sort -u | wc -l)" = 1 ] &&
    echo "${STARTER:-typescript}; both folders give one package"
}
upgrades_starter() {
  echo "[{\"name\": \"prices\", \"policy\": \"OR('Org1MSP.member', 'Org2MSP.member')\", \"memberOnlyRead\": true}]" > "$WORK/assets/collections_config.json"
  deploy 1 'needs confirmation.*prices is added' org1 "$WORK/assets" && deploy 2 'Approved sequence 2' org1 "$WORK/assets" --yes &&
    deploy 0 'Committed sequence 2' org2 "$WORK/assets" --yes && is_valid org2 assets Create boat &&
    as_admin peer0.org2 lifecycle chaincode querycommitted -C "$CHANNEL" -n assets -O json | grep -o prices
}
repeats_nothing() {
  local before
  before=$(orderer_height)
  deploy 0 'steps +none' org1 "$WORK/assets" && deploy 0 'steps +none' org2 "$WORK/assets" &&
    [ "$(orderer_height)" = "$before" ] && echo "the height stays $before"
}

kill_after() { # kill_after PATTERN ORG ARGUMENT...: kills the command as soon as it has printed such a line
  local lines line pid
  exec {lines}< <(exec_deploy "${@:2}")
  pid=$!
  while read -r line <&"$lines" && echo "$line" >> "$LOGS/deploy.log" && ! [[ $line =~ $1 ]]; do :; done
  kill -KILL $pid 2> /dev/null
  exec {lines}<&-
  [[ $line =~ $1 ]] || { echo "no line '$1' from ${*:2}: $(tail -n 1 "$LOGS/deploy.log")"; return 1; }
}
broadcasts() { total "$ORDERER_OPS" broadcast_processed_count; }
has_broadcasts_above() { [ "$(broadcasts)" -gt "$1" ]; }
kill_in_flight() { # kill_in_flight ORG ARGUMENT...: kills the command when the orderer has its transaction, 2 s before the block
  local before pid
  before=$(broadcasts)
  exec_deploy "$@" >> "$LOGS/deploy.log" &
  pid=$!
  poll 60 has_broadcasts_above "$before" || { echo "no transaction from $*"; return 1; }
  kill -KILL $pid 2> /dev/null
  wait $pid 2> /dev/null || true
}
serve() { # serve NAME ADDRESS: runs labcc as the service of this package
  launch "service-${2##*:}" "$BIN/labcc" "$(exec_deploy org2 "$1=$2" --dry-run --json | sed -n '/^{/,$p' | jq -r .packageId)" "$2" && wait_port "$2" 10
}
survives_kills() { # survives_kills SEQUENCE OPTION...
  local sequence=$1 address=127.0.0.1:$((BASE + 990 + $1)) step
  set -- "killed=$address" "${@:2}"
  serve killed "$address" || return
  for step in ^steps '^Installed|^steps +app' '^Installed|^steps +app' '^Approved|^Sequence'; do kill_after "$step" org1 "$@" || return; done
  deploy 2 'steps +none' org1 "$@" || return
  for step in ^Installed '^Approved|^steps +commit' '^Committed|^Sequence'; do kill_after "$step" org2 "$@" || return; done
  deploy 0 'steps +none' org2 "$@" && deploy 0 "Approved sequence $sequence" org3 "$@" && sequence_is killed "$sequence" &&
    until_true 30 is_valid org3 killed put key "$sequence"
}
survives_kills_in_flight() {
  set -- "killed=127.0.0.1:$((BASE + 992))" --version 3
  kill_in_flight org1 "$@" && deploy 2 'Sequence 3 of killed is approved' org1 "$@" && wait_deploy_heights &&
    kill_after ^Approved org2 "$@" && kill_in_flight org2 "$@" && deploy 0 'Sequence 3 of killed is deployed' org2 "$@" &&
    sequence_is killed 3 && echo "sequence 3"
}

deploy_at_once() {
  local round org pid pids
  serve race "$CC_ADDR" || return
  for round in 1 2 3 4 5; do
    pids=()
    for org in org1 org2 org3; do
      deploy 0 "Sequence $round of race is deployed" $org "race=$CC_ADDR" --version $round --wait &
      pids+=($!)
    done
    for pid in "${pids[@]}"; do wait "$pid" || return; done
    until_true 10 sequence_is race $round > /dev/null || return
  done
  is_valid org1 race put key value && echo "sequence 5"
}

waits_through_restart() {
  local pid log=$LOGS/waiting.log
  set -- "killed=127.0.0.1:$((BASE + 992))" --version 4 --wait
  exec_deploy org3 "$@" > "$log" &
  pid=$!
  if ! { poll 60 grep -q '^Waiting for the approval' "$log" && kill_hard peer0.org3 && poll 60 grep -q '^Waiting for the peer' "$log" &&
    start peer0.org3 && until_true 120 sees_deploy_peers peer0.org3 && deploy 0 'Sequence 4 of killed is deployed' org2 "$@"; }; then
    kill $pid
  fi
  wait $pid && grep deployed "$log"
}

reports_difference() {
  deploy 2 'Approved sequence 6' org1 "race=$CC_ADDR" --policy "OR('Org1MSP.peer')" --yes && wait_deploy_heights &&
    deploy 1 'adopts the pending definition of Org1MSP' org3 "race=$CC_ADDR" --sequence 6 --yes &&
    deploy 1 'adopts the pending definition of Org1MSP' org2 "race=$CC_ADDR" --sequence 6 --yes && echo "by both"
}
wait_deploy_heights() { PEERS=$DEPLOY_PEERS wait_heights > /dev/null; }

commits_without_dead_peer() {
  local definition=(-C "$CHANNEL" -n race -v 5 --sequence 6 --signature-policy "OR('Org1MSP.peer')")
  # shellcheck disable=SC2046
  as_admin peer0.org3 lifecycle chaincode approveformyorg $(ord_flags org3) "${definition[@]}" >> "$LOGS/cli.log" 2>&1 &&
    wait_deploy_heights && kill_hard peer0.org3 &&
    deploy 0 'Trying again.*Committed sequence 6' org2 "race=$CC_ADDR" --policy "OR('Org1MSP.peer')" --yes && echo "sequence 6"
}
