# Private data of every collection reaches whom it belongs to, and nobody else, while members are killed; a Fabric peer that
# joins late has it from the nodes alone; an organisation that is admitted later gets what is older; what is purged leaves the
# disk.

case_collections() {
  if ! have_cc; then row collections "" "not checked" "no chaincode"; return; fi
  local one=peer2.org1 two=peer2.org2 late=peer4.org1 node name
  for node in $one $two; do
    # shellcheck disable=SC2086
    set_up $node $STATIC
    start_node $node
  done
  until_true 60 equal_chains $one $two peer0.org1 > /dev/null
  mark
  report collections "${PRIVATE:-1000} private transactions in four collections; every few seconds a peer or a node is killed" written_privately $one $two
  report collections "every member is back: all have the same chain" same_chains 90 $one $two $PEERS
  report collections "the node of Org1MSP has everything" holds_all $one colpush colpull colorg1 _implicit_org_Org1MSP
  report collections "the node of Org2MSP has what it may have" holds_all $two colpush colpull
  report collections "and nothing else" holds_none $two colorg1 _implicit_org_Org1MSP
  report collections "so do the peers: a sample of keys" peers_have "peer0.org1 peer1.org1" colpush colpull colorg1 _implicit_org_Org1MSP
  report collections "Org2MSP is admitted to colorg1: its node gets what is older" admitted_later $two
  case $fabric_version in
    2.4.*) row collections "a key is purged" "not checked" "Fabric 2.4 cannot" ;;
    *)
      report collections "a key is purged: no file of a node has its value" purged $one $two
      report collections "a fork at a Fabric peer lacks a purged key, with and without --private" forks_after_purge ;;
  esac
  report collections "500 sets of 10 kB that only the endorser has: time from missing to there" pulled $one peer1.org1
  report collections "CPU of the node for a transaction without and with private data that it gets by push" costs $one peer1.org1
  report collections "the node has compared its state with that of another peer: equal" agrees $one
  for name in $one peer1.org1; do
    report collections "$(kind $name): ${MISSED:-1000} private transactions while it is away, with data that only the endorser has" missed $name
  done
  for name in $PEERS; do disturb; stop_one "$name"; done
  report collections "a Fabric peer joins; the nodes are the only other members" joins_late $late $one
  disturb; stop_one $late; rm -rf "${DATA:?}/$late"; rm -f "$WORK/settings/$late"
  for name in $PEERS; do restart "$name"; done
  report collections "all are back" same_chains 90 $one $two $PEERS
}

# Fabric's endorser goes on choosing a killed peer until its dial times out, so any number of the endorsements that need an
# acknowledgement can fail meanwhile, whichever program was killed. No other one may fail, and none once all are back.
written_privately() { # written_privately NODE...
  local collection share=$((${PRIVATE:-1000} / 4)) pids=() victims=("$@" peer1.org1) victim i=0 kills=0 count failed
  local later=$((share / 5))
  for collection in colpush colpull colorg1 _implicit_org_Org1MSP; do
    count=$share
    [ $collection != colpush ] || count=$((share - later))
    "$INTEROP/network/invoke.sh" $count -rate 12 -coll $collection -prefix "all-$collection" -peers "127.0.0.1:$(port_of peer0.org1)" \
      > "$WORK/written.$collection" 2>&1 &
    pids+=($!)
  done
  while kill -0 "${pids[@]}" 2> /dev/null; do
    victim=${victims[$((i++ % ${#victims[@]}))]}
    observe_for 2
    kill_hard "$victim"
    kills=$((kills + 1))
    keep_fault 1
    restart "$victim" || return 1
  done
  # A peer that has just started does not acknowledge private data yet, and the endorsements below must not fail.
  for victim in "${victims[@]}"; do until_true 60 lists_endorser "$victim" > /dev/null || return 1; done
  for collection in colpull colorg1 _implicit_org_Org1MSP; do
    grep -q "ordered $share, failed 0," "$WORK/written.$collection" || { cat "$WORK/written.$collection"; return 1; }
  done
  ! grep '^tx ' "$WORK/written.colpush" | grep -v 'Failed disseminating' || return 1
  failed=$(sed -n 's/.*ordered [0-9]*, failed \([0-9]*\),.*/\1/p' "$WORK/written.colpush")
  "$INTEROP/network/invoke.sh" $((later + failed)) -coll colpush -prefix again-colpush -peers "127.0.0.1:$(port_of peer0.org1)" 2>&1 || return 1
  echo "$((share * 4)) valid, $failed of them endorsed again, $kills kills"
}
agrees() { # agrees NODE: another peer has had the same commit hash
  local agreement
  agreement=$(gv "$1" channel getinfo -c $CHANNEL --json | jq -c .agreement)
  echo "$agreement"
  [ "$agreement" != null ]
}
holds_all() { # holds_all NODE COLLECTION...
  local node=$1 collection took start=$SECONDS evidence=''
  shift
  for collection in "$@"; do
    took=$(until_true 90 is_complete "$node" "$collection" $((${PRIVATE:-1000} / 4))) || { echo "$took"; use_of "$node" "$collection"; return 1; }
    evidence+=" $collection $(use_of "$node" "$collection" | jq .sets)"
  done
  echo "sets:$evidence; none missing after $((SECONDS - start)) s"
}
holds_none() { # holds_none NODE COLLECTION...
  local node=$1 collection
  shift
  for collection in "$@"; do
    [ "$(use_of "$node" "$collection" | jq '.sets == 0 and .bytes == 0 and .missing == 0')" = true ] || { use_of "$node" "$collection"; return 1; }
  done
  ! grep -rqsa "all-colorg1-" "$DATA/$node/grapevine" && echo "no set, and no such value in its folder"
}
has_set() { as_admin "$1" chaincode query -C $CHANNEL -n $CC -c "{\"Args\":[\"getpvt\",\"$2\",\"$3\"]}" | grep -q "^$3:"; } # has_set PEER COLLECTION KEY
peers_have() { # peers_have "PEER..." COLLECTION...
  local peers=$1 peer collection i count=0 share=$((${PRIVATE:-1000} / 4)) took hash
  shift
  for peer in $peers; do
    for collection in "$@"; do
      for ((i = 0; i < share; i += share / 7)); do
        # A key whose endorsement failed with a killed peer was never written.
        hash=$(as_admin "$peer" chaincode query -C $CHANNEL -n $CC -c "{\"Args\":[\"getpvthash\",\"$collection\",\"all-$collection-$i\"]}") || return 1
        [ -n "$hash" ] || continue
        took=$(until_true 90 has_set "$peer" "$collection" "all-$collection-$i") || { echo "$took"; return 1; }
        count=$((count + 1))
      done
    done
  done
  echo "$count keys"
  [ $count -gt 0 ]
}
admitted_later() { # admitted_later NODE
  jq "map(if .name == \"colorg1\" then .policy = \"OR('Org1MSP.member','Org2MSP.member')\" else . end)" \
    "$INTEROP/network/collections/collections.json" > "$WORK/collections.json"
  define "OR('Org1MSP.peer','Org2MSP.peer')" "$WORK/collections.json" || return 1
  holds_all "$1" colorg1
}
purged() { # purged NODE...
  local secret node
  secret=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  invoke '{"Args":["putpvt","colpush","doomed"]}' --transient "{\"value\":\"$(printf %s "$secret" | base64 -w 0)\"}"
  for node in "$@"; do until_true 30 grep -rqsa "$secret" "$DATA/$node" > /dev/null || { echo "$node does not get the value"; return 1; }; done
  allow_purges || return 1
  invoke '{"Args":["purgepvt","colpush","doomed"]}'
  for node in "$@"; do until_true 120 not grep -rqsa "$secret" "$DATA/$node" || return 1; done
}
in_fork() ( # in_fork SCRIPT OPTION...: prints the terminal of a fork at peer0.org1, in which the script runs
  cli_env org1 "127.0.0.1:$(port_of peer0.org1)" "$ORG1_CA"
  cd "$WORK" && "$GRAPEVINE" dev --fork -c "$CHANNEL" --port 0 --run "$1" "${@:2}" 2>&1 | tee -a "$LOGS/fork.log"
)
forks_after_purge() {
  local key height after get="${GRAPEVINE@Q} state get $CC --collection colpush"
  for key in forked purged; do
    invoke "{\"Args\":[\"putpvt\",\"colpush\",\"$key\"]}" --transient "{\"value\":\"$(printf 'value of %s' $key | base64)\"}" --waitForEvent || return
  done
  read -r height _ < <(chain_of peer0.org1)
  invoke '{"Args":["purgepvt","colpush","purged"]}' --waitForEvent || return
  [[ $(in_fork "$get forked; $get purged" --private) =~ 'value of forked'.*"no key 'purged'" ]] || return
  # Before the purge the key has a hash, but the peer no longer has its value. The warnings count the hashes.
  [[ $(in_fork true --private --at $((height - 1))) =~ \ of\ ([0-9]+)' values of collection colpush' ]] || return
  after=$((BASH_REMATCH[1] - 1))
  [[ $(in_fork "$get forked") =~ "lacks $after of $after values of collection colpush".*Error.*--private ]]
}
joins_late() { # joins_late PEER NODE
  local took
  set_up "$1" CORE_PEER_GOSSIP_BOOTSTRAP="127.0.0.1:$(port_of "$2")"
  start "$1" && join "$1" || return 1
  as_admin "$1" lifecycle chaincode install "$ART/$CC.tgz" >> "$LOGS/cli.log" 2>&1 || { tail -n 1 "$LOGS/cli.log"; return 1; }
  took=$(until_true 120 equal_chains "$1" "$2") || { echo "$took"; return 1; }
  echo "all blocks $took"
  peers_have "$1" colpush colpull colorg1 _implicit_org_Org1MSP
}
quantile() { # quantile HOST:PORT HISTOGRAM SHARE: the upper bound of the bucket in which it lies, in seconds
  http_get "$1" /metrics | awk -v n="$2" -v q="$3" '
    index($1, n "_bucket{") == 1 {match($0, /le="[^"]*"/); le[++k] = substr($0, RSTART + 4, RLENGTH - 5); c[k] = $2}
    END {for (i = 1; i <= k; ++i) if (c[i] >= q * c[k]) {print le[i]; exit}}'
}
lists_endorser() { discover "$1" peers | jq -e --arg e "127.0.0.1:$(port_of peer0.org1)" 'any(.Endpoint == $e)'; }
pulled() { # pulled NODE PEER
  local name
  for name in "$@"; do disturb; stop_one "$name"; start "$name" || return 1; done  # their histograms begin anew
  until_true 60 equal_chains "$@" peer0.org1 > /dev/null
  # A peer that has just started does not know yet whom to ask, and that wait is not what is measured here.
  for name in "$@"; do until_true 60 lists_endorser "$name" > /dev/null || return 1; done
  "$INTEROP/network/invoke.sh" 500 -rate 25 -size 10000 -coll colpull -prefix pulled -peers "127.0.0.1:$(port_of peer0.org1)" 2>&1 || return 1
  until_true 60 equal_chains "$@" peer0.org1 > /dev/null
  for name in "$@"; do
    echo "$(kind "$name"): half within $(quantile "$(ops "$name")" gossip_privdata_fetch_duration 0.5) s, 99 % within $(quantile "$(ops "$name")" gossip_privdata_fetch_duration 0.99) s"
  done
  awk -v p99="$(quantile "$(ops "$1")" gossip_privdata_fetch_duration 0.99)" 'BEGIN {exit !(p99 != "" && p99 <= 0.1)}'
}
missed() { # missed NAME
  local begin
  disturb; stop_one "$1"
  "$INTEROP/network/invoke.sh" "${MISSED:-1000}" -c 100 -limit 30m -coll colpull -prefix "missed-$1" -peers "127.0.0.1:$(port_of peer0.org1)" 2>&1 || return 1
  begin=$(date +%s%N)
  start "$1" || return 1
  until_true 600 equal_chains "$1" peer0.org1 > /dev/null || return 1
  if is_node "$1"; then
    until_true 600 has_gathered "$1" > /dev/null || { use_of "$1" colpull; return 1; }
  else
    until_true 600 has_set "$1" colpull "missed-$1-$((${MISSED:-1000} - 1))" > /dev/null || return 1
  fi
  awk -v t=$(($(date +%s%N) - begin)) 'BEGIN {printf "%.1f s after its start\n", t / 1e9}'
}
has_gathered() { # has_gathered NODE: looked at every block, and nothing is missing
  local height
  height=$(height_of "$1")
  gv "$1" privatedata status -c $CHANNEL --json |
    jq -e --argjson h "$height" '.channels[0] | .height == $h and (.collections | all(.missing == 0))'
}
costs() { # costs NODE PEER: both get the same pushes
  local name before count=${COSTS:-3000} options
  for options in "" "-coll colpush"; do
    until_true 60 has_gathered "$1" > /dev/null
    before=("$(cpu_of "$(pid_of "$1")")" "$(cpu_of "$(pid_of "$2")")")
    # shellcheck disable=SC2086
    "$INTEROP/network/invoke.sh" "$count" -rate 100 -c 50 $options -prefix "cost${#options}" -peers "127.0.0.1:$(port_of peer0.org1)" > "$WORK/cost" 2>&1 || { cat "$WORK/cost"; return 1; }
    until_true 60 has_gathered "$1" > /dev/null
    for name in "$@"; do
      awk -v n="$count" -v t=$(($(cpu_of "$(pid_of "$name")") - before[0])) -v hz="$(getconf CLK_TCK)" -v what="$(kind "$name"), ${options:-public}" \
        'BEGIN {printf "%s: %.2f ms\n", what, t / hz * 1000 / n}'
      before=("${before[@]:1}")
    done
  done
}
