# shellcheck shell=bash
# Sourced by the benchmarks that run Fabric's orderer and two organisations' peers in the folder $WORK.
# FABRIC_BIN and FABRIC_CFG are those of tests/interop/network/README.md, with labload. WORK_BIN (FABRIC_BIN) has workcc and
# workload of bench/go, which use the same Go packages as labcc and labload. PORTS (21000) is the base of the ports.
INTEROP=$(cd "$(dirname "${BASH_SOURCE[0]}")/../tests/interop" && pwd)
FABRIC=$(realpath "${FABRIC_BIN:?}") WORK_BIN=$(realpath "${WORK_BIN:-$FABRIC_BIN}")
export FABRIC_BIN=$WORK/bin FABRIC_NET_DIR=$WORK FABRIC_NET_PORTS=${PORTS:-21000} FABRIC_NET_IDS=1
export FABRIC_NET_PEERS="peer0.org1 peer0.org2" LEADER=static LOGSPEC=warn

fail() { echo "$*" >&2; exit 1; }
for program in "$FABRIC/labload" "$WORK_BIN"/{workcc,workload}; do [ -x "$program" ] || fail "there is no $program"; done
if [ ! -d "$FABRIC_BIN" ]; then
  mkdir -p "$FABRIC_BIN"
  ln -s "$FABRIC"/* "$FABRIC_BIN"
  ln -sf "$WORK_BIN/workcc" "$FABRIC_BIN/labcc"
fi
# shellcheck source=tests/interop/network/common.sh
. "$INTEROP/network/common.sh"
# shellcheck source=tests/interop/checks.sh
. "$INTEROP/checks.sh"

peer=peer0.org1 # This peer is measured.
calls() {
  FABRIC_LOGGING_SPEC=warn "$WORK_BIN/workload" -peer "127.0.0.1:$(port_of $peer)" -ca "$ART/tlsca-bundle.pem" \
    -user "$(user_dir User1 org1)" "$@" 2>&1
}
commits() { calls -submit -n 1 | grep -q 'VALID:1'; }
await_commit() { until_true 180 commits > /dev/null || fail "the network commits nothing"; }

use_peers() { # use_peers PROGRAM: the network's `peer node start` runs that program
  rm "$FABRIC_BIN/peer"
  # shellcheck disable=SC2016  # The written script expands these.
  printf '#!/usr/bin/env bash\n[ "$1" != node ] || exec %q "$@"\nexec %q "$@"\n' "$(realpath "$1")" "$FABRIC/peer" > "$FABRIC_BIN/peer"
  chmod +x "$FABRIC_BIN/peer"
}

cut_blocks() { # cut_blocks TRANSACTIONS [TIMEOUT]
  update orderer ".channel_group.groups.Orderer.values |=
    (.BatchSize.value.max_message_count = $1 | .BatchTimeout.value.timeout = \"${2:-100ms}\")" >&2 || exit 1
}
