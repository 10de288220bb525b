#!/usr/bin/env bash
# Feeds a PostgreSQL server with the commands of docs/develop/off-chain.md, while the node, the feed, its database client and the
# server are killed at random moments: at the end the database has the chain, nothing lost and nothing twice.
#   off_chain_test.sh GRAPEVINE SOURCE_FOLDER [KILLS] [SEED]
# The server is one of its own in a temporary folder, and listens on a unix socket only.
set -euo pipefail
grapevine=$1 source=$2 kills=${3:-12} seed=${4:-$RANDOM}
server=$(find /usr/lib/postgresql/*/bin -name initdb -printf '%h\n' 2> /dev/null | sort -V | tail -n 1)
if [ -z "$server" ]; then
  echo "skipped: no PostgreSQL server is installed (apt-get install postgresql)"
  exit 77
fi
echo "seed $seed"
RANDOM=$seed
work=$(mktemp -d) database=$(mktemp -d)
orderer_pid='' node='' observer='' feed=''
finish() {
  for pid in $feed $observer $node $orderer_pid; do kill "$pid" 2> /dev/null || true; done
  stop_database 2> /dev/null || true
  rm -rf "$work" "$database"
}
trap finish EXIT
. "$source/tests/processes/common.sh"
fail() { echo "$*" >&2; tail -n 5 "$work"/*.err "$database/log" >&2; exit 1; }

# The server refuses to run as root.
as_server() {
  if [ "$(id -u)" = 0 ]; then
    (cd "$database" && setpriv --reuid=postgres --regid=postgres --clear-groups env LC_ALL=C "$@")
  else
    LC_ALL=C "$@"
  fi
}
start_database() {
  as_server "$server/pg_ctl" -D "$database/data" -l "$database/log" -w start \
    -o "-c listen_addresses= -c unix_socket_directories=$database -c fsync=off" > /dev/null 3<&-
}
stop_database() { as_server "$server/pg_ctl" -D "$database/data" -m immediate -w stop > /dev/null; }
query() { psql -XqAt -v ON_ERROR_STOP=1 "$@"; }

# document KIND NUMBER: what stands in that block of code.
document() {
  awk -v kind="$1" -v number="$2" '
    /^```/ { inside = !inside; wanted = inside && $0 == "```" kind && ++count == number; next }
    wanted' "$source/docs/develop/off-chain.md"
}

# The feed's own commands, but the test knows their processes, and can give lines of its own.
make_commands() {
  mkdir "$work/bin"
  mkfifo "$work/tail.pid" "$work/client.pid"
  cat > "$work/bin/grapevine" << SCRIPT
#!/bin/sh
[ -z "\$LINES_OF_TEST" ] || exec cat "\$LINES_OF_TEST"
[ -n "\$UNTIL_NOW" ] || echo \$\$ > "$work/tail.pid"
exec "$grapevine" "\$@" --config "$work/core.yaml" \$UNTIL_NOW
SCRIPT
  cat > "$work/bin/psql" << SCRIPT
#!/bin/sh
case "\$UNTIL_NOW\$LINES_OF_TEST\$*" in "-Xq -v ON_ERROR_STOP=1") echo \$\$ > "$work/client.pid" ;; esac
exec "$(command -v psql)" "\$@"
SCRIPT
  chmod +x "$work/bin/"*
  document sh 1 > "$work/feed.sh"
  document sh 2 > "$work/copy.sh"
}
run_feed() { PATH=$work/bin:$PATH UNTIL_NOW=${UNTIL_NOW-} LINES_OF_TEST=${LINES_OF_TEST-} sh "$@" 2>> "$work/feed.err" 3<&-; }
start_feed() {
  run_feed "$work/feed.sh" &
  feed=$!
  read -r tail_pid < "$work/tail.pid"
  read -r client_pid < "$work/client.pid"
}
# A pipe whose reader is gone ends with the next line; there may be none.
end_feed() {
  kill "$tail_pid" 2> /dev/null || true
  wait "$feed" || true
  feed=''
}

start_node() {
  "$grapevine" node start --config "$work/core.yaml" --ready-fd 4 4> "$work/ready" > /dev/null 2>> "$work/node.err" 3<&- &
  node=$!
  read -r _ < "$work/ready" || fail "the node does not start"
}
kill_node() {
  kill -KILL "$node"
  wait "$node" 2> /dev/null || true
}

# Own tables, filled by the trigger: quotes, composite keys, values that are replaced, and a line that comes again.
check_trigger() {
  query -c 'CREATE DATABASE assets'
  local PGDATABASE=assets
  query -c "$(document sql 1)" -c "$(document sql 2)"
  cat > "$work/lines" << 'LINES'
{"block":1,"transaction":0,"writes":[{"chaincode":"c","deleted":false,"key":"a","value":"it's \\ \"1\" & \u00e9"},{"chaincode":"c","deleted":false,"key":"\\0t\\0b\\0","valueBase64":"AA=="}]}
{"block":1,"transaction":1,"writes":[{"chaincode":"c","deleted":true,"key":"\\0t\\0b\\0"},{"chaincode":"d","deleted":false,"key":"a","value":"1"}]}
{"block":1,"transaction":1,"writes":[{"chaincode":"d","deleted":true,"key":"a"}]}
{"block":2,"transaction":0,"writes":[{"chaincode":"d","deleted":false,"key":"a","value":"2"}]}
LINES
  LINES_OF_TEST=$work/lines run_feed "$work/feed.sh" || fail "the trigger does not take the lines"
  local assets expected="c|a|it's \\ \"1\" & é"$'\n'"d|a|2"
  assets=$(query -c 'SELECT * FROM assets ORDER BY chaincode, key')
  [ "$assets" = "$expected" ] || fail "the trigger has made: $assets"
}

export PGHOST=$database PGUSER=test PGDATABASE=postgres PGCLIENTENCODING=UTF8
[ "$(id -u)" != 0 ] || chown postgres "$database"
as_server "$server/initdb" -D "$database/data" -U test -A trust -E UTF8 --locale=C > /dev/null
start_database
make_commands
check_trigger

# The node listens where its channel says, so that it dials nobody but this test.
blocks=150 transactions=20 port=$((20000 + $$ % 1200 * 10))
make_network "$grapevine" "$blocks" --transactions "$transactions" --config-every 0 --base-port "$port"
total=$((2 + (blocks - 1) * transactions))  # the first block defines the chaincode
start_orderer "$grapevine" --rate 25
write_core_yaml "$work/core.yaml" "$work/data"
sed -i "s/127.0.0.1:0$/127.0.0.1:$((port + 10))/" "$work/core.yaml"
mkfifo "$work/ready" "$work/seen"
start_node
"$grapevine" channel join -b "$genesis" --config "$work/core.yaml" > /dev/null
query -c "$(document sql 1)"
start_feed
"$grapevine" channel tail -c mychannel --config "$work/core.yaml" > "$work/seen" 2> "$work/observer.err" &
observer=$!
exec 3< "$work/seen"

seen=0
see() { # see COUNT: that many more transactions, or the last
  local count=$1
  for (( ; count > 0 && seen < total; --count)); do
    read -r _ <&3 || fail "the node's transactions end after $seen of $total"
    seen=$((seen + 1))
  done
}
killed=(0 0 0 0)
# A feed that begins while the node is down ends by itself.
for ((i = 0; i < kills; ++i)); do
  see $((1 + RANDOM % 200))
  victim=$((i < 4 ? i : RANDOM % 4))  # each of them at least once
  killed[victim]=$((killed[victim] + 1))
  case $victim in
    0) kill_node; start_node ;;
    1) kill -KILL "$tail_pid" || true; end_feed; start_feed ;;
    2) kill -KILL "$client_pid" || true; end_feed; start_feed ;;
    3) stop_database; end_feed; start_database; start_feed ;;
  esac
done
see "$total"
end_feed
UNTIL_NOW=--no-wait run_feed "$work/feed.sh" || fail "the feed does not come to the end"

# The same chain at once, into an empty database.
query -c 'CREATE DATABASE copy'
PGDATABASE=copy query -c "$(document sql 1)"
PGDATABASE=copy UNTIL_NOW=--no-wait run_feed "$work/copy.sh" || fail "COPY does not take the lines"
rows='COPY (SELECT block, transaction, content FROM transactions ORDER BY block, transaction) TO STDOUT'
query -c "$rows" > "$work/fed"
PGDATABASE=copy query -c "$rows" > "$work/copied"
cmp "$work/fed" "$work/copied" || fail "the database differs from the chain"
[ "$(wc -l < "$work/fed")" = "$total" ] || fail "$(wc -l < "$work/fed") rows of $total"
[ "$(query -c "SELECT count(DISTINCT content->>'id') FROM transactions")" = "$total" ] || fail "a transaction is there twice"
echo "$total transactions stored once each; killed: node ${killed[0]}, feed ${killed[1]}, client ${killed[2]}, server ${killed[3]} times"
