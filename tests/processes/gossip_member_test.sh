#!/usr/bin/env bash
# Runs examples/gossip_member beside a Grapevine peer, and with bad arguments. install_test.sh builds it and calls this.
#   gossip_member_test.sh GRAPEVINE GOSSIP_MEMBER
set -euo pipefail
grapevine=$1 member=$2
work=$(mktemp -d)
orderer_pid='' peer_pid='' member_pid=''
trap 'kill $member_pid $peer_pid $orderer_pid 2> /dev/null || true; wait; rm -rf "$work"' EXIT
# shellcheck source=tests/processes/common.sh
. "$(dirname "$0")/common.sh"
fail() { echo "$*" >&2; exit 1; }
await() { # await PATTERN: waits until the member has written such a line, and fails if it ends first.
  grep -qE -m 1 -- "$1" <(tail -n +1 -f --pid="$member_pid" "$work/member.log") || fail "no line '$1' in: $(< "$work/member.log")"
}

# The chain is longer than gossip's bound for blocks that a ledger lacks.
TESTNET_PEERS=2 make_network "$grapevine" 120
folder=${peer_folder/peer0/peer1}
start_orderer "$grapevine"
write_core_yaml "$work/core.yaml" "$work/data"
mkfifo "$work/ready"
"$grapevine" node start --config "$work/core.yaml" --ready-fd 3 3> "$work/ready" &
peer_pid=$!
read -r _ < "$work/ready" || fail "the peer does not start"
"$grapevine" channel join --config "$work/core.yaml" -b "$genesis"
peer=$("$grapevine" node status --config "$work/core.yaml" --json | sed -nE 's/^  "endpoint": "(.*)",$/\1/p')

touch "$work/member.log"
"$member" Org1MSP "$folder" "$genesis" 127.0.0.1:0 "$peer" >> "$work/member.log" 2>&1 &
member_pid=$!
await "^members: $peer \(Org1MSP\)$"
await "^$peer: height 121, chaincodes:"
await '^block 120: [1-9][0-9]* transactions$'

refuses() { # refuses PATTERN ARGUMENT...
  local output status=0
  output=$("$member" "${@:2}" 2>&1) || status=$?
  [[ $status == [12] && $output =~ $1 ]] || fail "status $status, and no '$1' in: $output"
  echo "$output"
}
refuses PEER_FOLDER Org1MSP
refuses absent/msp Org1MSP "$work/absent" "$genesis" 127.0.0.1:0 "$peer"
refuses core.yaml Org1MSP "$folder" "$work/core.yaml" 127.0.0.1:0 "$peer"
refuses OtherMSP OtherMSP "$folder" "$genesis" 127.0.0.1:0 "$peer"
refuses "$peer" Org1MSP "$folder" "$genesis" "$peer" "$peer"
