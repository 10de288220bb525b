#!/usr/bin/env bash
# Runs Hyperledger Caliper with rounds.yaml against two peers of one program and Fabric's orderer. Prints Caliper's table,
# and the CPU time and peak memory of each peer. Fails unless all calls succeed, at nine tenths of the rate or more.
#   bench/caliper/run.sh PEER BENCHMARKS
# PEER is Grapevine or Fabric's peer. BENCHMARKS is caliper-benchmarks, prepared as in docs/operate/caliper.md.
# Needs what bench/network.sh needs. Runs at the same time need values of PORTS that are 2000 apart.
set -uo pipefail
[ $# = 2 ] || { echo "usage: $0 PEER BENCHMARKS" >&2; exit 2; }
OWN=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) BENCHMARKS=$(realpath "$2") WORK=$(mktemp -d)
export MTLS=0 FABRIC_NET_CC=0 # Caliper's gateway connector has no mutual TLS.
# shellcheck source=bench/network.sh
. "$OWN/../network.sh"
finish() {
  local status=$?
  "$INTEROP/network/down.sh" > /dev/null
  if [ $status = 0 ]; then rm -rf "$WORK"; else echo "logs are in $LOGS" >&2; fi
}
trap finish EXIT

# shellcheck disable=SC2046  # ord_flags and both_peers print several arguments.
deploy() {
  local name id definition=(--channelID "$CHANNEL" --name fixed-asset --version 1 --sequence 1)
  cd "$ART" || return
  echo "{\"address\": \"$CC_ADDR\", \"dial_timeout\": \"10s\"}" > connection.json
  echo '{"type": "ccaas", "label": "fixed-asset"}' > metadata.json
  tar -czf code.tar.gz connection.json && tar -czf package.tgz code.tar.gz metadata.json &&
    id=$(as_admin $peer lifecycle chaincode calculatepackageid package.tgz) &&
    cd "$BENCHMARKS/src/fabric/api/fixed-asset/node" || return
  launch fixed-asset node_modules/.bin/fabric-chaincode-node server --chaincode-address "$CC_ADDR" --chaincode-id "$id"
  wait_port "$CC_ADDR" 120 || return
  for name in $PEERS; do
    as_admin "$name" lifecycle chaincode install "$ART/package.tgz" &&
      as_admin "$name" lifecycle chaincode approveformyorg $(ord_flags "${name##*.}") "${definition[@]}" --package-id "$id" || return
  done
  until_true 60 is_approved "${definition[@]}" &&
    as_admin $peer lifecycle chaincode commit $(ord_flags org1) "${definition[@]}" $(both_peers) &&
    until_true 60 discover $peer endorsers --chaincode fixed-asset
}

describe_network() {
  local user
  user=$(user_dir User1 org1)
  cat << END
name: two-peers
version: "2.0.0"
caliper: {blockchain: fabric}
channels:
  - {channelName: $CHANNEL, contracts: [{id: fixed-asset}]}
organizations:
  - mspid: Org1MSP
    identities:
      certificates:
        - name: User1
          clientPrivateKey: {path: "$user/msp/keystore/priv_sk"}
          clientSignedCert: {path: "$user/msp/signcerts/User1@org1.example.com-cert.pem"}
    peers:
      - endpoint: localhost:$(port_of $peer)
        tlsCACerts: {path: "$ORG1_CA"}
END
}

use_peers "$1"
fresh_network || exit 1
(deploy) >> "$LOGS/cli.log" 2>&1 || fail "the chaincode was not deployed"
describe_network > "$WORK/network.yaml"
declare -A before
for name in $PEERS; do before[$name]=$(cpu_of "$(pid_of "$name")"); done
(cd "$BENCHMARKS" && npx --no caliper launch manager --caliper-workspace . --caliper-flow-only-test \
  --caliper-networkconfig "$WORK/network.yaml" --caliper-benchconfig "$OWN/rounds.yaml" \
  --caliper-report-path "$WORK/report.html") > "$LOGS/caliper.log" 2>&1 || fail "Caliper has failed"
sed -n '/All test results/,$p' "$LOGS/caliper.log" | grep '^| ' | tee "$WORK/table"
for name in $PEERS; do
  pid=$(pid_of "$name")
  echo "$name: $((($(cpu_of "$pid") - ${before[$name]}) * 1000 / $(getconf CLK_TCK))) ms of CPU," \
    "$(awk '$1 == "VmHWM:" {print int($2 / 1024)}' "/proc/$pid/status") MB at most"
done
awk -F '|' 'NR > 1 && $3 + 0 > 0 && $4 + 0 == 0 && $5 + 0 >= 0.9 * rate {++good} END {exit good != rounds}' \
  rounds="$(grep -c label: "$OWN/rounds.yaml")" rate="$(grep -m 1 -oP 'tps: \K\d+' "$OWN/rounds.yaml")" "$WORK/table" ||
  fail "calls have failed, or Caliper could not keep the rate"
