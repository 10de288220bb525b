# shellcheck shell=bash
# Looks for what a release of Fabric has changed: its Go, the names that its peer knows, and the codes that it gives.
# FABRIC_SOURCE is the release's source, of which only the lists of ACLs and metrics are read. COUCHDB is as in couchdb.sh.
# INPUTS is a regular expression that selects transactions by the names of their rows.
# shellcheck source=/dev/null
. "$INTEROP/release/names.sh"
# shellcheck source=/dev/null
. "$INTEROP/cases/couchdb.sh"

readonly RELEASE_PEER=peer0.org1 RELEASE_NODE=peer0.org2

case_release() {
  report go "the release was built by the Go of the oracle for certificates" has_oracles_go
  report keys "the keys of core.yaml, also those in comments" compare_keys
  report commands "the commands of \`peer\`" compare_commands
  report options "their options" compare_options
  report acls "the ACLs of configtx.yaml" compare_sample_acls
  if [ -n "${FABRIC_SOURCE:-}" ]; then
    report acls "the ACLs of the source" compare_source_acls
    report metrics "the peer's metrics in the source's manual" compare_documented_metrics
  else
    row acls "the ACLs of the source" "not checked" "FABRIC_SOURCE is not set, and no sample file has all ACLs"
    row metrics "the peer's metrics in the source's manual" "not checked" "FABRIC_SOURCE is not set, and a peer serves only those that it has used"
  fi

  export FABRIC_NET_PEERS=$RELEASE_PEER PEERS=$RELEASE_PEER FABRIC_NET_CC=0 LEADER=static
  report network "an orderer and a peer of the release, and a Grapevine peer" release_network
  if grep -qsx network "$WORK/failed"; then return; fi
  compare_codes || echo codes >> "$WORK/failed"
  report metrics "the metrics that the release's peer serves" compare_served_metrics $RELEASE_PEER
}

# Certificates are judged by Go's library, whose rules change with the language's version.
has_oracles_go() {
  local theirs ours
  theirs=$("$FABRIC_BIN/peer" version | sed -nE 's/^ *Go version: go([0-9]+\.[0-9]+).*/\1/p')
  ours=$(sed -nE 's/^go ([0-9]+\.[0-9]+).*/\1/p' "$INTEROP/../oracles/x509/go.mod")
  echo "Go ${theirs:-unknown} in the release, and ${ours:-unknown} in tests/oracles/x509/go.mod"
  [ -n "$theirs" ] && [ "$theirs" = "$ours" ]
}

release_network() {
  go build -C "$INTEROP/release" -trimpath -buildvcs=false -o "$WORK/sender" . && fresh_network || return
  if [ -n "${COUCHDB:-}" ]; then
    move_to_couchdb $RELEASE_PEER || return
    set_up $RELEASE_NODE CORE_LEDGER_STATE_STATEDATABASE=CouchDB
  fi
  start_node $RELEASE_NODE && same_chains 60 $RELEASE_PEER $RELEASE_NODE
}

compare_codes() {
  # shellcheck disable=SC2154 # run.sh sets it.
  local release=${fabric_version#v} options=()
  [[ $release != 2.* ]] || options+=(-older)
  "$WORK/sender" "${options[@]}" ${COUCHDB:+-couchdb} -only "${INPUTS:-}" -crypto "$CRYPTO" -idemix "$INTEROP/../data/idemix" \
    -channel "$CHANNEL" -orderer "$ORDERER" -fabric "127.0.0.1:$(port_of $RELEASE_PEER)" \
    -grapevine "127.0.0.1:$(port_of $RELEASE_NODE)" -operations "$(ops $RELEASE_NODE)" 2> "$LOGS/sender.log" ||
    { tail -n 1 "$LOGS/sender.log" >&2; return 1; }
}
