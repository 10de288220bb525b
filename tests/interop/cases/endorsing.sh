# A node endorses beside Fabric's peers: the same chaincode, a service of all, the same bytes, transactions that are valid everywhere.
# PLAIN=1 in the environment: with a Fabric peer in the place of the node, which judges this case itself.
. "$INTEROP/cases/applications.sh"
. "$INTEROP/cases/queries.sh"

case_endorsing() {
  if ! have_cc; then row endorsing "" "not checked" "no chaincode"; return; fi
  local node=peer2.org1 partner=peer0.org2
  # shellcheck disable=SC2086
  set_up $node $STATIC
  if [ -n "${PLAIN:-}" ]; then start $node && join $node; else start_node $node; fi
  until_true 60 equal_chains $node $PEERS > /dev/null
  [ -n "${PLAIN:-}" ] || until_true 120 judged $node > /dev/null
  installs
  until_true 30 answers $node > /dev/null || { row endorsing "all else" "not checked" "the node does not endorse: $(refusal $node)"; return; }
  endorses_alone
  endorses_together
  is_flooded
  comes_back
  is_felt
  is_the_only_one
  report endorsing "equal chains and states in the end" both same_chains 60 $node $PEERS -- same_state $node $PEERS
  rules_of_definitions MAJORITY
  define "OR('Org1MSP.peer','Org2MSP.peer')" > "$WORK/answer.log" || cat "$WORK/answer.log" >&2
  if [ -n "${PLAIN:-}" ]; then disturb; stop_one $node; rm -rf "${DATA:?}/$node" "$WORK/settings/$node"; fi
}

# --- the chaincode

installs() {
  report endorsing "before the installation it refuses, and discovery does not name it" both refuses $node "but chaincode is not installed" -- unnamed $node
  report endorsing "lifecycle chaincode install" installed $node
  report endorsing "again: refused as by a Fabric peer" installed_again $node
  report endorsing "queryinstalled" until_true 20 asked_alike $node lifecycle chaincode queryinstalled -O json
  report endorsing "getinstalledpackage: the file that was installed" given_back $node
  report endorsing "discovery names it as endorser" until_true 30 named $node
}
installed() { # installed NAME
  as_admin "$1" lifecycle chaincode install "$ART/$CC.tgz" > "$WORK/answer.log" 2>&1 || { tail -n 1 "$WORK/answer.log"; return 1; }
  as_admin "$1" lifecycle chaincode queryinstalled -O json 2>&1 | grep -o "$(cat "$ART/package-id")" | head -n 1 | grep .
}
installed_again() { # installed_again NAME
  local name
  for name in peer0.org1 "$1"; do
    as_admin "$name" lifecycle chaincode install "$ART/$CC.tgz" 2>&1 | sed -n 's/^Error: //p' > "$WORK/again.$name"
  done
  cat "$WORK/again.$1"
  grep -q "already successfully installed" "$WORK/again.$1" && cmp "$WORK/again.peer0.org1" "$WORK/again.$1"
}
given_back() { # given_back NAME
  local folder=$WORK/given-back
  mkdir -p "$folder"
  as_admin "$1" lifecycle chaincode getinstalledpackage --package-id "$(cat "$ART/package-id")" --output-directory "$folder" > "$WORK/answer.log" 2>&1 ||
    { tail -n 1 "$WORK/answer.log"; return 1; }
  cmp "$folder/$(cat "$ART/package-id").tar.gz" "$ART/$CC.tgz" && echo "$(wc -c < "$ART/$CC.tgz") bytes"
}
refusal() { # refusal NAME: why it does not endorse
  local answer
  answer=$(as_admin "$1" chaincode query -C $CHANNEL -n $CC -c '{"Args":["get","any"]}' 2>&1) && { echo "endorsed"; return 1; }
  sed -n 's/^Error: //p' <<< "$answer"
}
refuses() { # refuses NAME TEXT
  local why
  why=$(refusal "$1") || { echo "$why"; return 1; }
  echo "$why"
  [[ $why = *"$2"* ]]
}
refuse_alike() { # refuse_alike NAME NAME TEXT
  refuses "$1" "$3" && [ "$(refusal "$1")" = "$(refusal "$2")" ] || { echo "$2: $(refusal "$2")"; return 1; }
}
answers() { as_admin "$1" chaincode query -C $CHANNEL -n $CC -c "${2:-{\"Args\":[\"get\",\"any\"]\}}"; } # answers NAME [ARGUMENTS]

# --- discovery, by the other organisation's peer

lists_chaincode() { # lists_chaincode NAME: with the height and chaincodes of all peers
  discover $partner peers | jq -e --arg e "127.0.0.1:$(port_of "$1")" --arg c $CC 'any(.[]; .Endpoint == $e and (.Chaincodes | index($c)))'
}
among_endorsers() { discover $partner endorsers --chaincode $CC | grep "\"127.0.0.1:$(port_of "$1")\""; }
named() { lists_chaincode "$1" && among_endorsers "$1"; }
unnamed() { not lists_chaincode "$1" > /dev/null && not among_endorsers "$1" && echo "not named"; }

# --- endorsements

endorses_alone() {
  local collection
  until_true 30 knows $node $PEERS > /dev/null  # it gives private data to whom it knows
  for collection in colpush colpull; do
    report endorsing "alone, private data in $collection: the Fabric peers hold it" private_by $node $collection
  done
  rules_of_definitions ANY
  report endorsing "the other organisation alone defines the chaincode anew: refused as by a Fabric peer of the same organisation" \
    both defined_by_partner "AND('Org1MSP.peer','Org2MSP.peer')" -- refuse_alike $node peer0.org1 "has not yet been approved by this org"
  report endorsing "discovery does not name it" until_true 30 unnamed $node
  report endorsing "its organisation approves, by way of it" approved_by $node "AND('Org1MSP.peer','Org2MSP.peer')"
  report endorsing "its neighbour has the approval, too" until_true 30 answers peer0.org1
  report endorsing "discovery names it again" until_true 30 named $node
}
knows() { # knows NAME PEER... : as members of the channel
  local name
  discover "$1" peers > "$WORK/discovered.json"
  for name in "${@:2}"; do jq -e --arg e "127.0.0.1:$(port_of "$name")" 'any(.[]; .Endpoint == $e)' "$WORK/discovered.json" || return 1; done
}
private_by() { # private_by NAME COLLECTION: pushed to all members at once where the collection says so, else they pull it
  local pulls peer took
  pulls=$(pulls_of $PEERS)
  "$INTEROP/network/invoke.sh" 20 -coll "$2" -prefix "alone-$2" -peers "127.0.0.1:$(port_of "$1")" 2>&1 || return 1
  for peer in $PEERS; do
    took=$(until_true 60 answers "$peer" "{\"Args\":[\"getpvt\",\"$2\",\"alone-$2-19\"]}") || { echo "$peer: $took"; return 1; }
  done
  pulls=$(($(pulls_of $PEERS) - pulls))
  echo "$PEERS have it; they pulled $pulls sets"
  [ "$2" = colpull ] || [ $pulls = 0 ]
}
pulls_of() { local name sum=0; for name in "$@"; do sum=$((sum + $(total "$(ops "$name")" gossip_privdata_pull_duration_count))); done; echo $sum; }
rules_of_definitions() { # rules_of_definitions ANY|MAJORITY: of the organisations must endorse the definition of a chaincode
  update org1,org2 ".channel_group.groups.Application.policies.LifecycleEndorsement.policy.value.rule = \"$1\""
  until_true 60 equal_chains $node $PEERS > /dev/null
}
define_as() { # define_as SEQUENCE POLICY: what approvals and commits name, to DEFINITION
  DEFINITION=(--channelID $CHANNEL --name $CC --version "$1" --sequence "$1" --signature-policy "$2"
    --collections-config "$INTEROP/network/collections/collections.json")
}
sequence_of_definition() { as_admin $partner lifecycle chaincode querycommitted -C $CHANNEL -n $CC -O json 2>> "$LOGS/cli.log" | jq .sequence; }
defined_by_partner() { # defined_by_partner POLICY
  define_as $(($(sequence_of_definition) + 1)) "$1"
  # shellcheck disable=SC2046
  as_admin $partner lifecycle chaincode approveformyorg $(ord_flags org2) "${DEFINITION[@]}" --package-id "$(cat "$ART/package-id")" > "$WORK/answer.log" 2>&1 &&
    as_admin $partner lifecycle chaincode commit $(ord_flags org2) "${DEFINITION[@]}" >> "$WORK/answer.log" 2>&1 || { tail -n 1 "$WORK/answer.log"; return 1; }
  until_true 30 equal_chains $node $PEERS > /dev/null
}
approved_by() { # approved_by NAME POLICY: the definition in force
  define_as "$(sequence_of_definition)" "$2"
  # shellcheck disable=SC2046
  as_admin "$1" lifecycle chaincode approveformyorg $(ord_flags org1) "${DEFINITION[@]}" --package-id "$(cat "$ART/package-id")" > "$WORK/answer.log" 2>&1 ||
    { tail -n 1 "$WORK/answer.log"; return 1; }
  until_true 20 answers "$1"
}

endorses_together() {
  local range
  report endorsing "with a peer of the other organisation: 200 transactions, 50 at a time" load 200 -c 50 -peers "$(addresses $node $partner)"
  report endorsing "public data" both together '{"Args":["put","both","1"]}' -- together '{"Args":["get","both"]}'
  for range in colpush colpull; do
    report endorsing "private data in $range" private_by_both $range
  done
  report endorsing "ranges of 0, 101 and 250 rows, 1 and 100 of 250, a page of 10" ranges
  report endorsing "the history of a key" histories
  report endorsing "a key-level policy: one organisation is enough, the other is not" key_policy
  report endorsing "reads and writes in batches, where peers and shim can" both together '{"Args":["batch","many","250"]}' -- together '{"Args":["batch","many","250"]}'
  report endorsing "a chaincode calls itself, and a system chaincode: both refused" \
    both together "{\"Args\":[\"call\",\"$CC\",\"get\",\"both\"]}" -- together "{\"Args\":[\"call\",\"qscc\",\"GetChainInfo\",\"$CHANNEL\"]}"
  report endorsing "equal states: codes and commit hashes" same_state $node $PEERS
}
addresses() { local name; for name in "$@"; do echo -n "127.0.0.1:$(port_of "$name") "; done; }
# invoked_at "NAME..." ARGUMENTS [OPTIONS...]: the peer CLI refuses unequal payloads, and tells if it is not valid at each of them.
invoked_at() {
  local names=$1 arguments=$2 name peers=() answer
  shift 2
  for name in $names; do peers+=(--peerAddresses "127.0.0.1:$(port_of "$name")" --tlsRootCertFiles "$(peer_dir "$name")/tls/ca.crt"); done
  # shellcheck disable=SC2046
  answer=$(CLI_LOGSPEC=info as_admin $node chaincode invoke $(ord_flags org1) -C $CHANNEL -n $CC -c "$arguments" --waitForEvent "${peers[@]}" "$@" 2>&1) ||
    { tail -n 1 <<< "$answer" | cut -c 1-900; return 1; }
  sed -n 's/.*invoke successful. result: //p' <<< "$answer"
}
together() { invoked_at "$node $partner" "$@"; } # together ARGUMENTS [OPTIONS...]
private_by_both() { # private_by_both COLLECTION
  local peer took value=secret-$1
  together "{\"Args\":[\"putpvt\",\"$1\",\"both\"]}" --transient "{\"value\":\"$(printf %s "$value" | base64 -w 0)\"}" || return 1
  for peer in $PEERS; do
    took=$(until_true 30 holds "$peer" "$1" both "$value") || { echo "$peer: $took"; return 1; }
  done
  echo "$PEERS hold it"
  together "{\"Args\":[\"getpvt\",\"$1\",\"both\"]}" && together "{\"Args\":[\"delpvt\",\"$1\",\"both\"]}"
}
holds() { answers "$1" "{\"Args\":[\"getpvt\",\"$2\",\"$3\"]}" | grep -qx "$4"; } # holds NAME COLLECTION KEY VALUE
ranges() {
  local prefix count rows answer
  together '{"Args":["putn","ra","101","10"]}' > /dev/null && together '{"Args":["putn","rb","250","10"]}' > /dev/null || return 1
  while read -r prefix count rows; do
    answer=$(together "{\"Args\":[\"rows\",\"$prefix-\",\"$prefix.\",\"$count\"]}") || { echo "$answer"; return 1; }
    grep -o "$rows rows" <<< "$answer" || { echo "$answer, not $rows rows"; return 1; }
  done <<< $'rz 0 0\nra 0 101\nrb 0 250\nrb 1 1\nrb 100 100'
  together '{"Args":["page","rb-","rb.","10",""]}'
}
histories() {
  local change answer
  for change in '"put","old","1"' '"put","old","2"' '"del","old"' '"put","old","3"'; do together "{\"Args\":[$change]}" > /dev/null || return 1; done
  answer=$(together '{"Args":["history","old"]}') || { echo "$answer"; return 1; }
  echo "$(grep -o '; ' <<< "$answer" | wc -l) changes"
  [ "$(grep -o '; ' <<< "$answer" | wc -l)" = 4 ]
}
key_policy() {
  together '{"Args":["put","locked","1"]}' > /dev/null && together "{\"Args\":[\"setpol\",\"locked\",\"OR('Org1MSP.peer')\"]}" > /dev/null &&
    invoked_at $node '{"Args":["put","locked","2"]}' || return 1
  not invoked_at $partner '{"Args":["put","locked","3"]}' | grep -o 'ENDORSEMENT_POLICY_FAILURE' || return 1
  together "{\"Args\":[\"setpol\",\"locked\",\"OR('Org2MSP.peer')\"]}" > /dev/null && invoked_at $partner '{"Args":["put","locked","4"]}'
}
same_state() { # same_state NAME... : a block's commit hash stands for all that was written until then
  until_true 30 same_newest "$@" && echo "the newest block of $* is the same"
}
same_newest() {
  local name
  for name in "$@"; do
    as_admin "$name" channel fetch newest "$WORK/state.$name" -c $CHANNEL > "$WORK/answer.log" 2>&1 || { tail -n 1 "$WORK/answer.log"; return 1; }
    cmp "$WORK/state.$1" "$WORK/state.$name" || return 1
  done
}

# --- many at once

is_flooded() {
  report endorsing "1,000 proposals at once, on one connection: each is answered" flood 1 1000
  report endorsing "on four connections" flood 4 250
  report endorsing "as much memory after five more such floods as before" keeps_memory
  report endorsing "3,000 that the chaincode answers after 10 s: as many as the limit allows are answered, the others refused with it; blocks and other calls do not wait" \
    both sleepers -- answers $node
}
flood() { # flood CONNECTIONS PROPOSALS: as many on each
  local i asked=() status=0
  for ((i = 0; i < $1; ++i)); do
    "$INTEROP/network/invoke.sh" "$2" -endorse -c "$2" -prefix "flood-$i" -peers "127.0.0.1:$(port_of $node)" > "$WORK/flood.$i" 2>&1 &
    asked+=($!)
  done
  for i in "${asked[@]}"; do wait "$i" || status=1; done
  for ((i = 0; i < $1; ++i)); do tail -n 1 "$WORK/flood.$i"; done
  return $status
}
resident_of() { awk '/VmRSS/ {print int($2 / 1024)}' "/proc/$(pid_of "$1")/status"; } # in MB
keeps_memory() {
  local before i
  before=$(resident_of $node)
  for i in 1 2 3 4 5; do flood 1 1000 > "$WORK/answer.log" || { cat "$WORK/answer.log"; return 1; }; done
  echo "$before MB, then $(resident_of $node) MB"
  [ "$(resident_of $node)" -le $((before + before / 4 + 10)) ]
}
sleepers() {
  local asked took
  "$INTEROP/network/invoke.sh" 3000 -endorse -pause 10s -c 3000 -peers "127.0.0.1:$(port_of $node)" > "$WORK/sleepers" 2>&1 &
  asked=$!
  until_true 9 grep -q "exceeding concurrency limit (2500)" "$WORK/sleepers" > /dev/null ||
    { echo "no refusal within 9 s"; wait $asked; cat "$WORK/sleepers"; return 1; }
  took=$(load 100 -c 20 -peers "$(addresses peer0.org1 $partner)" && until_true 5 equal_chains $node $PEERS && answers $node) || { echo "meanwhile: $took"; return 1; }
  kill -0 $asked || { echo "all were answered before the blocks came"; return 1; }
  wait $asked
  tail -n 1 "$WORK/sleepers"
  grep -Eq "^endorsed 2[0-9]{3}, failed [0-9]+," "$WORK/sleepers"
}

# --- ends and beginnings

comes_back() {
  report endorsing "the chaincode is killed: the node says so, as a Fabric peer does" chaincode_gone
  start_cc
  report endorsing "and started again" until_true 30 together '{"Args":["put","back","1"]}'
}
chaincode_gone() {
  stop_one $CC -KILL
  until_true 20 refuses peer0.org1 "could not launch chaincode" && until_true 20 refuses $node "could not launch chaincode" || return 1
  refusal peer0.org1; refusal $node
}

# Applications at a Fabric peer, without the node and with it: libraries that use discovery ask it, too.
is_felt() {
  install_clients endorsing || return
  disturb; stop_one $node
  report endorsing "the node is stopped: discovery does not name it" until_true 60 unnamed $node
  report endorsing "50 submits of each kind at peer0.org1, without the node" submits none
  restart $node
  report endorsing "the node is back: it endorses, and discovery names it" both until_true 30 together '{"Args":["put","back","2"]}' -- until_true 60 named $node
  report endorsing "the same submits beside it" submits beside
  report endorsing "as quick as without" as_quick beside
}
is_the_only_one() {
  local name fabric="peer0.org1 peer1.org1"
  [ -d "$WORK/clients" ] || return
  for name in $fabric; do disturb; stop_one "$name"; done
  for name in $fabric; do until_true 60 not_discovered $partner "127.0.0.1:$(port_of "$name")" > /dev/null; done
  report endorsing "it is its organisation's only peer: submits at its gateway, and by discovery" \
    submits only $node gateway-public gateway-colpush gateway-colpull legacy-public legacy-colpush legacy-colpull
  report endorsing "submits at the other organisation's peer, which needs the node's endorsement" \
    submits other $partner gateway-public gateway-colpush legacy-public legacy-colpush
  for name in $fabric; do start "$name"; done
}
