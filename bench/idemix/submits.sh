#!/usr/bin/env bash
# Measures a peer's CPU for a submit by Fabric's command line: the endorsement, the commit and its event, with their TLS
# handshakes. An anonymous submit has a new pseudonym. Fabric's peer is measured first, and then Grapevine takes it over.
#   bench/idemix/submits.sh GRAPEVINE [SUBMITS]        (30)
# Needs what tests/interop/network/README.md says in $FABRIC_BIN and $FABRIC_CFG, labcc and labload included.
set -uo pipefail
GRAPEVINE=$(realpath "${1:?name the program}") SUBMITS=${2:-30}
INTEROP=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../tests/interop" && pwd)
MEMBER=$(realpath "$INTEROP/../data/idemix/member")
WORK=$(mktemp -d)
export FABRIC_NET_DIR=$WORK FABRIC_NET_PORTS=${PORTS:-21000} FABRIC_NET_IDS=1 FABRIC_NET_PEERS="peer0.org1 peer0.org2" LEADER=static
# shellcheck source=tests/interop/network/common.sh
. "$INTEROP/network/common.sh"
# shellcheck source=tests/interop/checks.sh
. "$INTEROP/checks.sh"
finish() {
  local status=$?
  "$INTEROP/network/down.sh" > /dev/null
  if [ $status = 0 ]; then rm -rf "$WORK"; else echo "logs are in $WORK/logs" >&2; fi
}
trap finish EXIT
fail() { echo "$*" >&2; exit 1; }
have_cc || fail "FABRIC_BIN (${FABRIC_BIN:-unset}) has no labcc and labload"

peer=peer0.org1
add_idemix_organisation() {
  cat > "$WORK/configtx.yaml" <<END
Organizations:
- Name: Org3MSP
  ID: Org3MSP
  MSPType: idemix
  MSPDir: $MEMBER
  Policies:
    Readers: {Type: Signature, Rule: "OR('Org3MSP.member')"}
    Writers: {Type: Signature, Rule: "OR('Org3MSP.client')"}
    Admins: {Type: Signature, Rule: "OR('Org3MSP.admin')"}
END
  update org1,org2 ".channel_group.groups.Application.groups.Org3MSP =
    $("$BIN/configtxgen" -configPath "$WORK" -printOrg Org3MSP 2>> "$LOGS/cli.log")"
}

submit() ( # submit anonymous|X.509
  local flags
  read -r -d '' -a flags < <(ord_flags org1)
  cli_env org1 "127.0.0.1:$(port_of $peer)" "$(peer_dir $peer)/tls/ca.crt"
  [ "$1" != anonymous ] || export CORE_PEER_LOCALMSPTYPE=idemix CORE_PEER_LOCALMSPID=Org3MSP CORE_PEER_MSPCONFIGPATH=$MEMBER
  "$BIN/peer" chaincode invoke "${flags[@]}" -C "$CHANNEL" -n "$CC" -c '{"Args":["put","key","value"]}' --waitForEvent >> "$LOGS/cli.log" 2>&1
)

measure() { # measure NAME: prints a row
  local kind before i row="| $1 |"
  until_true 120 submit anonymous > /dev/null || fail "$1 takes no anonymous submit"
  for kind in anonymous X.509; do
    before=$(cpu_of "$(pid_of $peer)")
    for ((i = 0; i < SUBMITS; i++)); do submit $kind || fail "a submit has failed"; done
    row+=$(awk -v ticks=$(($(cpu_of "$(pid_of $peer)") - before)) -v hz="$(getconf CLK_TCK)" -v n="$SUBMITS" \
      'BEGIN {printf " %.1f |", ticks / hz / n * 1000}')
  done
  echo "$row"
}

fresh_network || exit 1
add_idemix_organisation || exit 1
cut_blocks 1 > /dev/null || exit 1
stop_one peer0.org2
echo "| Peer | CPU for an anonymous submit, ms | With X.509, ms |"
echo "|---|---|---|"
measure "Fabric $("$FABRIC_BIN/peer" version | sed -n 's/^ *Version: //p')"
stop_one $peer
start_peer $peer env CORE_GRAPEVINE_SHAREDDATAFOLDER=true "$GRAPEVINE" node start
measure "$("$GRAPEVINE" version | head -1)"
