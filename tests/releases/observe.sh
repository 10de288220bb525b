#!/usr/bin/env bash
# Writes into a folder what a program shows to operators and their tools, without what differs from run to run.
#   observe.sh GRAPEVINE FOLDER
set -euo pipefail
here=$(dirname "$(realpath "$0")") out=$2
work=$(mktemp -d)
node_pid='' orderer_pid=''
finish() {
  for pid in $node_pid $orderer_pid; do kill "$pid" || true; done
  wait
  rm -rf "$work"
}
trap finish EXIT
# shellcheck source=tests/processes/common.sh
. "$here/../processes/common.sh"
for name in $(compgen -e | grep -E '^(CORE|FABRIC)_' | grep -vx CORE_GRAPEVINE_COMPATIBILITY); do unset "$name"; done
fail() { echo "$*" >&2; cat "$work/log" >&2; exit 1; }

mkdir -p "$out"
for name in grapevine peer; do ln -s "$(realpath "$1")" "$work/$name"; done
grapevine=$work/grapevine
make_network "$grapevine" 3
start_orderer "$grapevine"
write_core_yaml "$work/core.yaml" "$work/data"
export FABRIC_CFG_PATH=$work LC_ALL=C

get() { curl -sf --noproxy '*' --max-time 60 "http://$(sed -n 's/.*operations endpoint at \([0-9.:]*\).*/\1/p' "$work/log")$1"; }

# run_peer NAME LOG_FORMAT LOG_SPEC: the peer commits three blocks and refuses a proposal.
run_peer() {
  local tail_pid
  rm -rf "$work/ready" "$work/data"
  mkfifo "$work/ready"
  CORE_OPERATIONS_LISTENADDRESS=127.0.0.1:0 CORE_METRICS_PROVIDER=prometheus FABRIC_LOGGING_FORMAT=$2 FABRIC_LOGGING_SPEC=$3 \
    "$work/$1" node start --ready-fd 3 3> "$work/ready" > "$work/log" 2>&1 &
  node_pid=$!
  grep -q ready "$work/ready" || fail "the peer does not start"
  "$grapevine" channel join -b "$genesis" > /dev/null
  exec 6< <(exec "$grapevine" channel tail -c mychannel)
  tail_pid=$!
  timeout 60 grep -q '"block":3[,}]' <&6 || fail "the blocks are not committed"
  kill "$tail_pid" 2> /dev/null || true
  CORE_PEER_ADDRESS=$(sed -n 's/.* of Org1MSP at \([0-9.:]*\),.*/\1/p' "$work/log") CORE_PEER_CLIENT_CONNTIMEOUT=60s \
    "$work/peer" chaincode query -C mychannel -n absent -c '{"Args":["x"]}' 2> /dev/null || true
}
stop_peer() {
  kill "$node_pid"
  wait "$node_pid" || fail "the peer ends with status $?"
  node_pid=''
}
# Keeps the lines that every run has, up to the client or the fields. Each number, hash and time becomes N.
log_lines() {
  grep -E "Committed block .3|'absent'|operations endpoint at|stopped\"?}?$|joined channel" "$work/log" |
    sed -E 's/,"channel":.*/}/; s/" channel=.*/"/; s/ by .\/C=.*//; s/[0-9a-f]{8,}/N/g; s/[0-9][-0-9.:TZ]*/N/g' | sort -u
}

for name in grapevine peer; do
  run_peer "$name" "$([ "$name" = grapevine ] || echo json)" info
  # The peer computes a channel's serving state each second, and for this probe. Before that, its metric is absent.
  get /readyz > /dev/null || true
  # A series keeps the names of its labels, and the bounds of its buckets.
  get /metrics | sed -E '/^# HELP/d; /^#/!s/ [^ ]*$//; s/([{,]le)="([^"]*)"/\1=\2/; s/="[^"]*"//g' | sort -u > "$out/$name.metrics"
  { get /version; echo; get /metrics | grep '^fabric_version'; } |
    sed -E '/^$/d; s/("CommitSHA":")[^"]*/\1/; s/"[01]\.[^"]*"/OWN/g; s/"3\.[^"]*"/FABRIC/g' > "$out/$name.version"
  stop_peer
  log_lines > "$out/$name.lines"
done

run_peer grapevine logfmt gossip=error:info
stop_peer
log_lines > "$out/quiet-gossip.lines"

while read -r setting; do
  if env "$setting" "$grapevine" node check > /dev/null 2>&1; then echo "$setting"; fi
done < "$here/settings.txt" > "$out/accepted.settings"

"$grapevine" dev --folder "$work/dev" --orgs 1 --port 0 --run true > "$work/log" 2>&1 || fail "no development network starts"
(cd "$work/dev" && find organizations -type f) | sed -E 's/localhost-[0-9]+/localhost-N/; s/[0-9a-f]{64}/N/' | sort > "$out/dev.files"
