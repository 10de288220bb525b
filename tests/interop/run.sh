#!/bin/bash
# run.sh [GRAPEVINE] [--cases "CASE..."] [--soak MINUTES] [--keep]: Grapevine nodes as members of a real Fabric network.
#
# Starts an orderer and peers of two organisations from the programs in $FABRIC_BIN (network/README.md says which) with
# the sample configuration in $FABRIC_CFG, joins nodes (`grapevine node start`, in place of a peer and with a peer's
# environment) and checks what a mixed network must show. Prints a table: number of the check, what was done,
# pass | FAIL | not applicable | not checked, evidence; after all cases also who checks the other items (elsewhere.md).
# Without the programs: says so and ends with status 77.
#
#   GRAPEVINE   the program                                         (src/grapevine in build/optimised, build/release or build)
#   --cases     the cases that share one network. Without this option, each group of DEFAULT_GROUPS below gets its own.
#               Further cases are orderers and behind_nodes, which need BFT=1 in the environment and Fabric 3; and dev_orderer, alone, where Grapevine orders;
#               and command_line, alone, which starts the network anew for Fabric's `peer` and for Grapevine's;
#               and development, which needs the ports of Fabric's test network, and a checkout of fabric-samples in FABRIC_SAMPLES;
#               and authorities, which needs the same, and fabric-ca-client in FABRIC_BIN or on the PATH;
#               and docker, which needs root, podman and Fabric's images (cases/docker.sh)
#               and wan, alone, which needs OWN_NETWORK=1
#               and consortium, alone, which starts twenty peers
#               and deploy, alone, which needs npm, and starts three organisations
#               and changes, alone, which starts three Raft orderers, or those of BFT=1
#               and mixed, alone, which starts ten peers of one organisation
#               and departed, alone, which stops all Fabric peers
#               and gossip_alone, alone, which needs the target gossip_member
#               and migration, alone, which needs Go and Fabric 2.5 or later
#               and couchdb, alone, which needs Fabric 2.5 or later, and the folder of a CouchDB release in COUCHDB
#               and release, alone, which needs Go and Fabric 2.5 or later, and looks for what that release has changed
#   --soak      instead: load and faults for that many minutes; soak.sh adds slow lines and keeps the plots
#   --keep      keep logs and ledgers of a run that passed, too
#   BLOCKS      environment: blocks of 1 kB that a latecomer finds (300; time limits grow with it)
#   KILLS       environment: kills of the node under load (10)
#   LISTEN      environment: minutes that the application of the case checkpoints listens (3)
#   PLAIN       environment: 1: the case endorsing has a Fabric peer in the place of the node
#   OWN_NETWORK environment: 1: runs in a new network namespace, where cases can have slow lines; needs root
#   PORTS       environment: base of the ports on 127.0.0.1 (21000)
#   FABRIC_NEXT_BIN, FABRIC_NEXT_CFG
#               environment: programs and sample configuration of a later release (2.5 or newer), for the case upgrade, which
#               is "not checked" without them, and needs Go
#   GRAPEVINE_PREVIOUS
#               environment: an earlier Grapevine, from which the case upgrade starts
#
# Everything lies in a temporary folder, which stays on failure. Exit status 1: an item failed.
set -uo pipefail
# Fabric's peer refuses to start on a host that has only loopback addresses.
[ "${OWN_NETWORK:-}" != 1 ] || OWN_NETWORK=entered exec unshare --net sh -c 'ip link set lo up && ip address add 192.0.2.1 dev lo && exec bash "$@"' - "$0" "$@"
INTEROP=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# Each group begins with its value of LEADER. The case config removes an organisation, so no case can follow it.
DEFAULT_GROUPS=("election join transfer election storage traps config" "static judgement latecomers snapshots"
  "static privatedata collections" "static applications queries listeners gateway discovery" "static endorsing token"
  "static replacement" "static turns" "static checkpoints" "static relay" "static explore" "election upgrade")
GRAPEVINE='' CASES='' SOAK='' KEEP=''
while [ $# -gt 0 ]; do
  case $1 in
    --cases) CASES=$2; shift ;;
    --soak) SOAK=$2 CASES=soak; shift ;;
    --keep) KEEP=1 ;;
    -*) sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
    *) GRAPEVINE=$(realpath "$1") ;;
  esac
  shift
done
for program in peer orderer osnadmin configtxgen configtxlator cryptogen discover; do
  [ -x "${FABRIC_BIN:-}/$program" ] || { echo "skipped: no $program in FABRIC_BIN (${FABRIC_BIN:-unset})"; exit 77; }
done
[ -f "${FABRIC_CFG:-}/core.yaml" ] && [ -f "$FABRIC_CFG/orderer.yaml" ] ||
  { echo "skipped: FABRIC_CFG (${FABRIC_CFG:-unset}) has no core.yaml and orderer.yaml"; exit 77; }
for program in "$INTEROP"/../../build/{optimised/,release/,}src/grapevine; do
  [ -n "$GRAPEVINE" ] || [ ! -x "$program" ] || GRAPEVINE=$(realpath "$program")
done
[ -x "$GRAPEVINE" ] || { echo "no program '$GRAPEVINE': build it, or name it as the first argument" >&2; exit 2; }
if [ -z "$CASES" ]; then
  failed=''
  trap 'exit 1' INT TERM
  for group in "${DEFAULT_GROUPS[@]}"; do
    LEADER=${group%% *} bash "$0" "$GRAPEVINE" --cases "${group#* }" ${KEEP:+--keep} || failed+="${failed:+; }${group#* }"
    echo
  done
  cat "$INTEROP/elsewhere.md"
  [ -z "$failed" ] || { echo "groups that failed: $failed"; exit 1; }
  exit 0
fi
[ "$CASES" != changes ] || [ "${BFT:-0}" = 1 ] || export RAFT_CLUSTER=1
[ "$CASES" != dev_orderer ] || export DEV_ORDERER=$GRAPEVINE

WORK=$(mktemp -d)
export FABRIC_NET_DIR=$WORK FABRIC_NET_PORTS=${PORTS:-21000} FABRIC_NET_IDS=6 FABRIC_NET_PEERS="peer0.org1 peer1.org1 peer0.org2"
export npm_config_before=2027-01-08 # The sample applications have no lock files, so later releases of their libraries are left out.
. "$INTEROP/network/common.sh"
. "$INTEROP/network/line.sh"
. "$INTEROP/checks.sh"
for name in $CASES; do . "$INTEROP/cases/$name.sh" || exit 2; done

# shellcheck source=tests/interop/control_groups.sh
. "$INTEROP/control_groups.sh"
finish() {
  local status=0
  [ ! -s "$WORK/failed" ] || status=1
  "$INTEROP/network/down.sh" > /dev/null
  remove_groups
  mountpoint -q "$WORK/small" && umount "$WORK/small"
  if [ $status = 0 ] && [ -z "$KEEP" ]; then rm -rf "$WORK"; else echo "logs are in $WORK/logs" >&2; fi
  exit $status
}
trap finish EXIT
trap 'echo "interrupted" > "$WORK/failed"; exit 1' INT TERM

fabric_version=$("$FABRIC_BIN/peer" version 2>/dev/null | sed -n 's/^ *Version: //p')
echo "Fabric ${fabric_version:-of unknown version}, $("$GRAPEVINE" version | head -1), $(date -u +%F)"
echo
echo "| item | what | result | evidence |"
echo "|---|---|---|---|"
case $CASES in
  soak | upgrade | migration | consortium | deploy | mixed | couchdb | release) ;; # These start a network of their own.
  *) fresh_network || exit 1 ;;
esac
for name in $CASES; do
  case_$name
  stop_nodes
done
[ ! -s "$WORK/failed" ] || echo "failed: $(paste -sd ' ' "$WORK/failed")"
