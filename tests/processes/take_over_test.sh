#!/usr/bin/env bash
# A node takes over the folder of a Fabric peer as under Kubernetes: it answers probes meanwhile, and heeds SIGTERM.
# Then the commands of docs/operate/backup.md back up and restore that shared folder, and a folder of the node alone.
#   take_over_test.sh GRAPEVINE SOURCE_FOLDER
set -euo pipefail
grapevine=$1 source=$2
work=$(mktemp -d)
node_pid='' orderer_pid='' prepare_pid=''
finish() {
  for pid in $node_pid $orderer_pid $prepare_pid; do kill -KILL "$pid" 2> /dev/null || true; done
  wait 2> /dev/null || true
  rm -rf "$work"
}
trap finish EXIT
. "$source/tests/processes/common.sh"
for name in $(compgen -e | grep -E '^(CORE|FABRIC)_'); do unset "$name"; done
fail() { echo "$*" >&2; cat "$work/log" >&2; exit 1; }

data=$work/var/lib/grapevine
mkdir -p "$work/var/lib"
make_network "$grapevine" 3
start_orderer "$grapevine"
write_core_yaml "$work/core.yaml" "$data"
export FABRIC_CFG_PATH=$work CORE_OPERATIONS_LISTENADDRESS=127.0.0.1:0

start_node() {
  rm -f "$work/ready"
  mkfifo "$work/ready"
  "$grapevine" node start --ready-fd 3 3> "$work/ready" > "$work/out" 2> "$work/log" &
  node_pid=$!
  grep -q ready "$work/ready" || fail "the node does not start"
}
stop_node() {
  [ -n "$node_pid" ] || return 0
  kill "$node_pid"
  wait "$node_pid" || fail "the node ends with status $?"
  node_pid=''
}

# --- The take-over waits at a named pipe among the Fabric peer's files, until the test opens it.

export CORE_GRAPEVINE_SHAREDDATAFOLDER=true
cp -r "$source/tests/data/fabric-folder" "$data"
gate=$data/ledgersData/pvtdataStore/LOG.old
mkfifo "$gate" "$work/lines"
"$grapevine" node start > "$work/out" 2> "$work/lines" &
node_pid=$!
exec 4< "$work/lines"
: > "$work/log"
address=''
while [ -z "$address" ] && read -r -t 60 line <&4; do address=$(sed -n 's|.*/healthz answers at ||p' <<< "$line"); done
status_of() { curl -s --noproxy '*' --max-time 60 -o "$work/log" -w '%{http_code}' "http://$address$1"; }
[ "$(status_of /healthz)" = 200 ] || fail "/healthz fails during the take-over"
[ "$(status_of /readyz)" = 503 ] || fail "/readyz succeeds during the take-over"
[ "$(status_of /troubles)" = 503 ] || fail "/troubles does not say that the node is starting"
kill "$node_pid"
exec 5<> "$gate"
cat <&4 > "$work/log"
wait "$node_pid" || fail "a stopped take-over ends with status $?"
exec 4<&- 5<&-
grep -q 'channel mychannel: copying block file 1 of 1' "$work/log" || fail "the log shows no progress"
[ ! -e "$data/grapevine-node/ledgersData/chains/chains/mychannel" ] || fail "the take-over went on after SIGTERM"
rm "$gate"

# --- A preparation fails for a channel that a start would leave out.

snapshot_info=$data/ledgersData/chains/chains/mychannel/bootstrappingSnapshot.info
echo damaged > "$snapshot_info"
if "$grapevine" node prepare > "$work/log" 2>&1; then fail "a preparation succeeds without the channel"; fi
grep -q 'a start would leave channel mychannel out' "$work/log" || fail "the preparation does not name the channel"
rm "$snapshot_info"

# --- It also fails if the declared package is not the approved one. The check warns, but lets the peer start.

mv "$data/lifecycle/chaincodes" "$work/packages"
export CORE_GRAPEVINE_CHAINCODES='[{label: labcc, address: "localhost:9999"}]'
"$grapevine" node check > "$work/log" 2>&1 || fail "the check fails for a package"
grep -q '^warning .*approved another package' "$work/log" || fail "the check does not name the package"
if "$grapevine" node prepare > "$work/log" 2>&1; then fail "a preparation succeeds with the wrong package"; fi
grep -q '^mychannel: .*approved another package' "$work/log" || fail "the preparation does not name the package"
CORE_GRAPEVINE_CHANNELS='[{name: second, block: second.block}]' "$grapevine" node prepare > "$work/log" 2>&1 ||
  fail "a preparation fails for a package that a declared channel may use"
grep -q '^only if no warning above applies' "$work/log" || fail "the next step ignores the warning"
unset CORE_GRAPEVINE_CHAINCODES
mv -T "$work/packages" "$data/lifecycle/chaincodes"

# --- Private values that the Fabric peer lacks are no reason to stay with it.

cp -r "$source/tests/data/fabric-folder" "$work/lacking"
: > "$work/lacking/ledgersData/pvtdataStore/000002.log"
CORE_PEER_FILESYSTEMPATH=$work/lacking "$grapevine" node prepare > "$work/log" 2>&1 || fail "a preparation fails for a missing value"
grep -q '^missing private values do not prevent the switch' "$work/log" || fail "the preparation does not allow the switch"
grep -q '^stop the Fabric peer' "$work/log" || fail "the next step depends on the missing values"

# --- A sidecar prepares it, and does not keep the node from starting.

mkfifo "$work/prepared"
"$grapevine" node prepare --follow > "$work/prepared" 2> "$work/log" &
prepare_pid=$!
exec 4< "$work/prepared"
read -r -t 60 line <&4
[ "$line" = 'mychannel: prepared to height 8' ] || fail "the preparation says: $line"
start_node
grep -q 'channels mychannel' "$work/out" || fail "the next start does not finish the take-over"
if grep -q "the Fabric peer's validation codes" "$work/log"; then fail "the start does not use the prepared state"; fi
if "$grapevine" node prepare 2> "$work/refusal"; then fail "a preparation runs beside the node"; fi
grep -q 'a Grapevine peer uses' "$work/refusal" || fail "the preparation says: $(cat "$work/refusal")"
kill "$prepare_pid"
wait "$prepare_pid" || fail "the sidecar ends with status $?"
prepare_pid=''
exec 4<&-

# --- Backup

# manual NUMBER: runs that block of commands of the page on backups, below $work.
manual() {
  local commands data
  commands=$(awk -v number="$1" '
    /^```/ { inside = !inside; wanted = inside && ++count == number; next }
    wanted' "$source/docs/operate/backup.md" | sed -E "s#(/var/lib|/backup)#$work&#g")
  [ -n "$commands" ] || fail "the manual has no block $1"
  eval "$commands"
}
# shellcheck disable=SC2317  # the manual's commands call them
systemctl() { "$1_node"; }
# shellcheck disable=SC2317
chown() { :; }
# shellcheck disable=SC2317
grapevine() { command "$grapevine" "$@" > "$work/report" 2>&1 || fail "$(cat "$work/report")"; }
# has_chain LAST_BLOCK: waits until the node has validated that block.
has_chain() {
  local tail_pid found=0
  exec 6< <(exec "$grapevine" channel tail -c mychannel)
  tail_pid=$!
  timeout 60 grep -q "\"block\":$1[,}]" <&6 || found=1
  kill "$tail_pid" 2> /dev/null || true
  exec 6<&-
  [ "$found" = 0 ] || fail "block $1 is not there"
}
lose_folder() { stop_node; rm -rf "$data"; }

# backs_up LAST_BLOCK: no orderer or other peer gives the node any block.
backs_up() {
  local own=$data old=$work/old
  [ ! -d "$data/grapevine-node" ] || own=$data/grapevine-node
  rm -rf "$work/backup" "$old"
  mkdir "$old"
  for _ in first second; do
    manual 1
    # The manual of version 0.4 copied the blocks of a running peer, or hard links to all files of a stopped one.
    cp -r "$own/ledgersData/chains/chains" "$old/"
    stop_node
    manual 1
    cp -al "$data" "$old/links"
    start_node
    rm -rf "$old/all"
    cp -a "$old/links" "$old/all"
    rm -r "$old/links"
  done
  lose_folder
  manual 2
  has_chain "$1"
  [ -d "$own/grapevine" ] || fail "the restored folder has another layout"
  [ "$own" = "$data" ] || [ -d "$data/ledgersData/chains/chains/mychannel" ] || fail "the Fabric peer gets no channel"
  diff <(cd "$old/all" && find . -name '*.tar.gz') <(cd "$data" && find . -name '*.tar.gz') || fail "packages differ"
  manual 1 # It would refuse a peer that has less than its backup.
  lose_folder
  mkdir -p "$data/ledgersData/chains"
  cp -r "$old/chains" "$data/ledgersData/chains/"
  start_node
  has_chain "$1"
  lose_folder
  cp -a "$old/all" "$data"
  start_node
  has_chain "$1"
}

has_chain 7
backs_up 7
if grep -q 'importing the private data' "$work/log"; then fail "the node's private data store was not restored"; fi

# --- One `unjoin` also removes the private data of a channel whose blocks were removed by hand.
stop_node
cp -a "$data" "$work/left"
rm -r "$work/left/grapevine-node/ledgersData/chains/chains/mychannel"
CORE_PEER_FILESYSTEMPATH=$work/left "$grapevine" node unjoin -c mychannel > /dev/null
CORE_PEER_FILESYSTEMPATH=$work/left/grapevine-node CORE_GRAPEVINE_SHAREDDATAFOLDER=false \
  "$grapevine" node unjoin -c mychannel > "$work/log" 2>&1 || true
grep -q 'does not exist' "$work/log" || fail "unjoin has left private data"

# --- A stop ends with status 1 if the Fabric peer could not go on: here it is about to delete the channel.
"$grapevine" node unjoin -c mychannel > /dev/null
start_node
"$grapevine" channel join -b "$genesis" > /dev/null
kill "$node_pid"
if wait "$node_pid"; then fail "the stop reports success"; fi
node_pid=''
grep -q 'WARN.*channel mychannel: a Fabric peer cannot go on' "$work/log" || fail "no warning names the channel"

# Here the Fabric peer's part has only the genesis block.
for CORE_GRAPEVINE_SHAREDDATAFOLDER in true false; do
  lose_folder
  [ -n "$orderer_pid" ] || { rm "$work/orderer.out"; start_orderer "$grapevine"; write_core_yaml "$work/core.yaml" "$data"; }
  start_node
  "$grapevine" channel join -b "$genesis" > /dev/null
  has_chain 3
  kill "$orderer_pid"
  wait "$orderer_pid" || true
  orderer_pid=''
  stop_node
  start_node
  backs_up 3
done
stop_node
echo "the take-over answers probes and can be stopped; the manual's backups restore"
