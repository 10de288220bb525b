#!/usr/bin/env bash
# Opens shared folders that releases 0.3 and 0.8 have taken over from a Fabric peer (tests/data/README.md).
# Their channels name fixed ports, so the test has a network namespace of its own.
#   taken_over_test.sh GRAPEVINE
set -euo pipefail
if [ "${2:-}" != inside ]; then
  unshare -rn busybox ip link set lo up || { echo "skipped: no network namespace can be made"; exit 77; }
  exec unshare -rn "$0" "$1" inside
fi
busybox ip link set lo up
grapevine=$1 tests=$(dirname "$0")/..
work=$(mktemp -d)
node_pid='' orderer_address=127.0.0.1:1
trap '[ -z "$node_pid" ] || kill "$node_pid"; wait; rm -rf "$work"' EXIT
# shellcheck source=tests/processes/common.sh
. "$tests/processes/common.sh"
for name in $(compgen -e | grep -E '^(CORE|FABRIC)_'); do unset "$name"; done
fail() { echo "$*" >&2; cat "$work/log" >&2; exit 1; }
has() { grep -qE -- "$1" <<< "$2" || fail "'$1' is not in: $2"; }

make_network "$grapevine" 1
write_core_yaml "$work/core.yaml" "$work/data"
export FABRIC_CFG_PATH=$work CORE_GRAPEVINE_SHAREDDATAFOLDER=true

# serves_everything LAST_BLOCK KEYS PRIVATE_DATA: the last two are patterns for the public keys and the collection's status.
serves_everything() {
  local tail_pid
  rm -f "$work/ready"
  mkfifo "$work/ready"
  "$grapevine" node start --ready-fd 3 3> "$work/ready" > "$work/log" 2>&1 &
  node_pid=$!
  grep -q ready "$work/ready" || fail "the peer does not start"
  exec 6< <(exec "$grapevine" channel tail -c mychannel)
  tail_pid=$!
  timeout 60 grep -q "\"block\":$1[,}]" <&6 || fail "the last block is not validated"
  kill "$tail_pid" 2> /dev/null || true
  has "$2" "$("$grapevine" state list labcc | cut -f 1 | xargs)"
  has "$3" "$("$grapevine" privatedata status)"
  kill "$node_pid"
  wait "$node_pid" || fail "the peer ends with status $?"
  node_pid=''
  has 'a Fabric peer can go on with this folder, and finds all its private data' "$(< "$work/log")"
}

# opens FORMAT COMMIT_HASH LAST_BLOCK KEYS PRIVATE_DATA
opens() {
  rm -rf "$work/data"
  mkdir "$work/data"
  tar -C "$work/data" -xf "$tests/data/taken-over-$1.tar.gz"
  serves_everything "${@:3}"
  if grep 'Committed block' "$work/log"; then fail "the stored world state was not used"; fi

  # A rebuild still trusts the Fabric peer's blocks, and reaches the commit hash of the channel's other Fabric peer.
  "$grapevine" node rebuild-dbs > "$work/log" 2>&1 || fail "the world state is not removed"
  serves_everything "${@:3}"
  has "the Fabric peer's validation codes" "$(< "$work/log")"
  has "Committed block .$3.*$2" "$(< "$work/log")"
}

opens 7 23032c885b955c53e7e1905ab396c79fd2d9be02e6df9be93d4ab359426990dc 9 \
  '^copied-0 k1798591281-0 own-0 prepared-0$' '^labcc +colorg1 +3 +67 +0 '
opens 12 1f5d3206831630ef461b9f487f600a28507b35861b57a6ac5f1c2abef8566140 10 \
  '^a00000000 a9e3779b1 k1799558581-0$' '^labcc +colpush +4 +789 +0 +0 +1 +complete'
