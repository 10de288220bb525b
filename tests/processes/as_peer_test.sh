#!/usr/bin/env bash
# The program runs as `peer` on a shared volume without Unix sockets and symbolic links, and shows Fabric's tools what
# they expect in its log, its metrics and /version.
#   as_peer_test.sh GRAPEVINE SOURCE_FOLDER REFUSE_SOCKETS
set -euo pipefail
grapevine=$1 source=$2
work=$(mktemp -d)
node_pid='' orderer_pid='' tail_pid=''
finish() {
  for pid in $node_pid $orderer_pid $tail_pid; do kill "$pid" || true; done
  wait
  rm -rf "$work"
}
trap finish EXIT
# shellcheck source=tests/processes/common.sh
. "$source/tests/processes/common.sh"
for name in $(compgen -e | grep -E '^(CORE|FABRIC)_'); do unset "$name"; done
fail() { echo "$*" >&2; cat "$work/log" >&2; exit 1; }
has() { grep -qE -- "$1" "$2" || fail "$2 lacks $1"; }

ln -s "$3" "$work/refuse_sockets.so" # LD_PRELOAD cannot name a path with a space, which the build folder may have.
data=$work/windows-drive/share/data preload=$work/refuse_sockets.so${LD_PRELOAD:+ $LD_PRELOAD}
mkdir -p "$data"
ln -s "$grapevine" "$work/peer"
make_network "$grapevine" 3
start_orderer "$grapevine"
write_core_yaml "$work/core.yaml" "$data"
export FABRIC_CFG_PATH=$work CORE_GRAPEVINE_SHAREDDATAFOLDER=true CORE_OPERATIONS_LISTENADDRESS=127.0.0.1:0 \
  CORE_METRICS_PROVIDER=prometheus CORE_PEER_TLS_CLIENTAUTHREQUIRED=true

start_node() {
  rm -f "$work/ready"
  mkfifo "$work/ready"
  LD_PRELOAD=$preload FABRIC_LOGGING_FORMAT=json FABRIC_LOGGING_SPEC=gossip=error:comm.grpc.server=info:info \
    "$work/peer" node start --ready-fd 3 3> "$work/ready" > "$work/log" 2>&1 &
  node_pid=$!
  grep -q ready "$work/ready" || fail "the node does not start"
}
as_admin() {
  local admin=$peer_folder/../../users/Admin@org1.example.com
  CORE_PEER_ADDRESS=$(sed -n 's/.* of Org1MSP at \([0-9.:]*\),.*/\1/p' "$work/log") CORE_PEER_MSPCONFIGPATH=$admin/msp \
    CORE_PEER_TLS_CLIENTCERT_FILE=$peer_folder/tls/server.crt CORE_PEER_TLS_CLIENTKEY_FILE=$peer_folder/tls/server.key \
    CORE_PEER_CLIENT_CONNTIMEOUT=60s "$work/peer" "$@"
}
get() { curl -sf --noproxy '*' --max-time 60 "http://$(sed -n 's/.*operations endpoint at \([0-9.:]*\).*/\1/p' "$work/log")$1"; }

# The second start removes the socket that a kill has left, and a copy of the folder does not lead to the running peer.
start_node
left=$(< "$data/grapevine-node/grapevine/admin.sock.moved")
kill -KILL "$node_pid"
wait "$node_pid" || true
start_node
[ ! -e "${left%/*}" ] || fail "the folder of the killed peer's socket is left"
socket=$(< "$data/grapevine-node/grapevine/admin.sock.moved")
mkdir "$work/copy"
cp "$data/grapevine-node/grapevine/admin.sock.moved" "$work/copy"
if "$grapevine" node status --wait 0 --socket "$work/copy/admin.sock" > /dev/null 2>&1; then fail "a copy leads to the peer"; fi

"$grapevine" channel join -b "$genesis" > /dev/null
exec 6< <(exec "$grapevine" channel tail -c mychannel)
tail_pid=$!
timeout 60 grep -q '"block":3[,}]' <&6 || fail "the blocks are not committed"
kill "$tail_pid" 2> /dev/null || true
tail_pid=''

# A package is installed where the Fabric peer finds it.
echo '{"address": "127.0.0.1:1", "dial_timeout": "1s"}' > "$work/connection.json"
echo '{"type": "ccaas", "label": "basic"}' > "$work/metadata.json"
tar -C "$work" -czf "$work/code.tar.gz" connection.json
tar -C "$work" -czf "$work/basic.tgz" metadata.json code.tar.gz
as_admin lifecycle chaincode install "$work/basic.tgz" 2> "$work/said" || fail "no package is installed: $(< "$work/said")"
compgen -G "$data/lifecycle/chaincodes/basic.*" > /dev/null || fail "the package is not in the shared folder"
[ ! -e "$data/grapevine-node/lifecycle" ] || fail "the volume has taken a link, or the packages are copied"

if as_admin chaincode query -C mychannel -n absent -c '{"Args":["x"]}' 2> /dev/null; then fail "an absent chaincode answers"; fi
get /version > "$work/version"
has '"Version":"3\.[0-9.]+","GrapevineVersion":"[0-9]' "$work/version"
get /metrics > "$work/metrics"
has '^fabric_version\{version="3\.' "$work/metrics"
has '^grapevine_version\{version="[0-9]' "$work/metrics"
for name in block_processing blockstorage_commit blockstorage_and_pvtdata_commit statedb_commit; do
  bounds=$(sed -n "s/^ledger_${name}_time_bucket.*le=\"\([^\"]*\)\".*/\1/p" "$work/metrics" | xargs)
  [ "$bounds" = '0.005 0.01 0.015 0.05 0.1 1 10 +Inf' ] || fail "the buckets of $name are $bounds"
done

kill "$node_pid"
wait "$node_pid" || fail "the node ends with status $?"
node_pid=''
[ ! -e "${socket%/*}" ] || fail "the folder of the socket is left"
has '"name":"kvledger","msg":".mychannel. Committed block .3.*"channel":"mychannel"' "$work/log"
has '"name":"endorser".*absent.*"channel":"mychannel","txID":"[0-9a-f]{64}"' "$work/log"
has '"unary call completed".*"grpc.method":"ProcessProposal","grpc.peer_address":"127.*"grpc.peer_subject":"CN=peer0' "$work/log"
[ "$(grep -c 'not optimised' "$work/log")" = "$("$grapevine" version 2>&1 | grep -c 'not optimised')" ] ||
  fail "the peer and the command 'version' disagree on whether the program is optimised"
if grep '"name":"gossip' "$work/log" | grep -v '"level":"error"'; then fail "gossip is not quiet"; fi
if FABRIC_LOGGING_FORMAT=json "$work/peer" node start --config "$work/absent.yaml" >> "$work/log" 2>&1; then fail "it starts"; fi
has '"level":"error".*absent.yaml' "$work/log"
if grep -v '^{"level":.*}$' "$work/log"; then fail "these lines are not JSON"; fi
