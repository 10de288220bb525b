#!/usr/bin/env bash
# load.sh GRAPEVINE [KEYS [COLLECTION]]: times `state load` of KEYS keys and of ten times as many, in a network of two peers.
# It then loads the list of the first keys into another chaincode, and fails unless that lists the same keys and values.
# A COLLECTION such as _implicit_org_Org1MSP makes the keys private.
set -euo pipefail
if [ "${1:-}" != --inside ]; then
  SCRIPT=$(realpath "$0") WORK=$(mktemp -d) program=$(realpath "${1:?the program}")
  export SCRIPT KEYS=${2:-10000} COLLECTION=${3:-}
  trap 'rm -rf "$WORK"' EXIT
  cd "$WORK"
  "$program" dev --port 0 --chaincode small= --chaincode large= --chaincode copy= --run "exec \"\$SCRIPT\" --inside" 2>terminal ||
    { tail -n 5 terminal >&2; exit 1; }
  exit
fi

state() { grapevine state "$@" ${COLLECTION:+--collection "$COLLECTION"}; }
network_milliseconds() { awk -v hertz="$(getconf CLK_TCK)" '{ print int(($14 + $15) * 1000 / hertz) }' "/proc/$PPID/stat"; }

# load CHAINCODE COUNT
load() {
  seq "$2" | awk '{ printf "%s\"asset%d\": {\"id\": %d, \"owner\": \"Org1MSP/alice\", \"colour\": \"blue\"}\n", NR == 1 ? "{" : ",", $1, $1 } END { print "}" }' >keys.json
  local used begin
  used=$(network_milliseconds) begin=${EPOCHREALTIME/[.,]/}
  state load "$1" keys.json >/dev/null
  echo "$2 keys: $(((${EPOCHREALTIME/[.,]/} - begin) / 1000)) ms; the network's CPU time: $(($(network_milliseconds) - used)) ms"
}
load small "$KEYS"
load large $((KEYS * 10))

state list small --json >small.json
state load copy small.json >/dev/null
state list copy --json >copy.json
[ "$(grep -c '"key":' copy.json)" = "$KEYS" ]
cmp <(grep -E '"(key|value)":' small.json) <(grep -E '"(key|value)":' copy.json)
echo "The copy has the same keys and values"
