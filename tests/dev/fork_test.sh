#!/usr/bin/env bash
# fork_test.sh GRAPEVINE STORE_CHAINCODE: reads and forks the channel of a development network, which stands for a real one.
set -euo pipefail
if [ "${3:-}" != inside ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/bin" "$work/real" "$work/project"
  ln -s "$(realpath "$1")" "$work/bin/grapevine"
  store=$(realpath "$2")
  run=$(printf '%q ' "$(realpath "$0")" "$1" "$store" inside)
  cd "$work/real"
  terms="\"policy\": \"OR('Org1MSP.member')\", \"endorsementPolicy\": {\"signaturePolicy\": \"OR('Org1MSP.peer')\"},
    \"requiredPeerCount\": 0, \"maxPeerCount\": 1, \"memberOnlyRead\": false, \"memberOnlyWrite\": false"
  echo "[{\"name\": \"prices\", $terms}, {\"name\": \"brief\", \"blockToLive\": 2, $terms}]" > ../collections.json
  PATH=$work/bin:$PATH TMPDIR=$work grapevine dev --port 0 -c trade --chaincode "store=$store" --collections ../collections.json \
    --run "$run" 2> terminal || { tail -n 30 terminal; exit 1; }
  exit
fi
exec 2>&1 < /dev/null
cd ../project
# From here on, the shell has only what a member of the real network has.
export REAL=$GRAPEVINE_DEV REAL_ADDRESS=$CORE_PEER_ADDRESS REAL_ROOT=$CORE_PEER_TLS_ROOTCERT_FILE REAL_MSP=${CORE_PEER_MSPCONFIGPATH/Admin@/User1@}
export CORE_PEER_MSPCONFIGPATH=$REAL_MSP
unset GRAPEVINE_DEV FABRIC_CFG_PATH
chaincode=(--chaincode "store=$2" --collections ../collections.json)

fail() { echo "FAILED: $*"; exit 1; }
# expect STATUS PATTERN ARGUMENT...: runs the program.
expect() {
  local status=0 said
  said=$(grapevine "${@:3}" 2>&1) || status=$?
  [[ $status = "$1" && $said =~ $2 ]] || fail "status $status of ${*:3}: $said"
}
invoke() { expect 0 'is valid' chaincode invoke store "$@"; }
hide() { invoke putpvt "$1" "$2" --transient "value=$3" --endorser Org1MSP; }
height() { grapevine channel getinfo --folder "$REAL" | sed 's/.*"height":\([0-9]*\).*/\1/'; }
# keys OPTION...: prints all keys with their values, versions and policies.
keys() {
  grapevine state list store --json "$@"
  grapevine state list store --json --collection prices "$@"
  grapevine state list store --json --collection brief "$@"
  grapevine state get store guarded "$@" | grep '^policy'
  grapevine state get store guarded --collection prices "$@" | grep '^policy'
}
# fork FUNCTION OPTION...: runs the function in a fork. Its terminal is then in the file `said`.
fork() {
  { declare -f; echo "$1"; } > step.sh
  grapevine dev --port 0 --run 'bash -eu step.sh' "${@:2}" > said 2>&1 || fail "$1: $(cat said)"
}

invoke put kept 1
invoke put gone 2
invoke put guarded 3
invoke guard guarded
hide brief expired e
for key in kept gone purged; do hide prices $key "price of $key"; done
hide brief due d # It expires with the block after `earlier`.
hide prices guarded "price of guarded"
invoke guardpvt prices guarded
earlier=$(($(height) - 1))
keys --folder "$REAL" > earlier.json
invoke del gone
invoke put guarded 4 --endorser Org1MSP
invoke delpvt prices gone
expect 1 ENDORSEMENT_POLICY_FAILURE chaincode invoke store put kept invalid --endorser Org1MSP
expect 1 ENDORSEMENT_POLICY_FAILURE chaincode invoke store putpvt prices kept --transient value=invalid --endorser Org2MSP
invoke purgepvt prices purged
hide brief fresh f
keys --folder "$REAL" > newest.json
before=$(height)

echo "The reading commands give the same answers over the network as at the admin socket"
remote=(--address "$REAL_ADDRESS")
for command in list getinfo 'tail --no-wait' 'tail --no-wait --from 5 --chaincode store' 'tail --no-wait --from newest'; do
  read -ra words <<< "$command"
  grapevine channel "${words[@]}" --folder "$REAL" > local.txt
  grapevine channel "${words[@]}" "${remote[@]}" > remote.txt
  diff local.txt remote.txt
done
for position in oldest newest config 3; do
  grapevine channel fetch $position local.block --folder "$REAL" > /dev/null
  expect 0 "block $position of channel trade is in" channel fetch $position remote.block "${remote[@]}"
  cmp local.block remote.block
done
expect 1 "has $before blocks" channel fetch "$before" "${remote[@]}"
expect 1 'is not a block' channel fetch last "${remote[@]}"

echo "A fork has the peer's keys, with their versions and policies"
is_newest() {
  keys | diff newest.json -
  expect 1 'began with a snapshot' dev --fork --port 0
}
fork is_newest --fork --private --folder kept
grep -q 'later purges' said
grep -rqa 'price of kept' kept/grapevine-dev/nodes/peer0.org1*
if grep -rqa 'price of' kept/grapevine-dev/nodes/peer0.org2*; then fail "a peer that is no member has a value"; fi
if grep -rqa 'price of \(purged\|gone\)' kept; then fail "the fork has a removed value"; fi

echo "An earlier block has the earlier keys, but no value that was purged since"
is_earlier() {
  diff <(grapevine state list store --json) <(sed -n "1,$(grapevine state list store --json | wc -l)p" earlier.json)
  expect 0 '^price of gone$' chaincode query store getpvt prices gone
  expect 1 'not available' chaincode query store getpvt prices purged
  # The start adds no block, even for a new chaincode and collection, so the value lives as long as in the real channel.
  expect 0 "\"height\":$((FORKED_AT + 1))," channel getinfo
  expect 1 'not available' chaincode query store getpvt brief due # Only its hash is left to copy.
  expect 0 'is valid' chaincode invoke added putpvt brief new --transient value=n --endorser Org1MSP
  expect 0 '^$' chaincode query store getpvt brief due
  expect 0 '^n$' chaincode query added getpvt brief new
}
FORKED_AT=$earlier fork is_earlier --fork --private --at "$earlier" --chaincode "store=$2" --chaincode "added=$2" \
  --collections added=../collections.json
grep -q 'lacks 1 of 4 values of collection prices' said

echo "A value expires with the same block as in the real channel"
expires_in_time() {
  keys | diff newest.json -
  for key in first second; do
    invoke put $key 1
    expect 0 '^f$' chaincode query store getpvt brief fresh
  done
  invoke put third 1
  expect 0 '^$' chaincode query store getpvt brief fresh
}
fork expires_in_time --fork --private "${chaincode[@]}" --policy "store=OR('Org1MSP.peer')"
fork "invoke put first 1" --fork --at 0 "${chaincode[@]}"

echo "Without --private no value seems absent, and commands that write do not follow the variables to the real network"
is_guarded() {
  [ -z "$CORE_PEER_TLS_SERVERHOSTOVERRIDE" ] || fail "the fork's clients expect the real peer's name"
  expect 1 --private chaincode query store getpvt prices kept
  expect 1 --private peer chaincode query -C trade -n store -c '{"Args": ["getpvt", "prices", "kept"]}'
  expect 1 --private peer chaincode query -C trade -n store -c '{"Args": ["rangepvt", "prices", "z"]}'
  expect 1 --private state list store --collection prices
  invoke put kept forked
  local own=$GRAPEVINE_DEV
  unset GRAPEVINE_DEV
  export CORE_PEER_ADDRESS=$REAL_ADDRESS CORE_PEER_TLS_ROOTCERT_FILE=$REAL_ROOT CORE_PEER_MSPCONFIGPATH=$REAL_MSP
  expect 1 "--folder .?$own.*--address $REAL_ADDRESS" chaincode invoke store put kept slip
  expect 1 'a fork runs' chaincode deploy store=. --yes
  expect 0 'dry run' chaincode deploy "cache=$REAL_ADDRESS" --dry-run --msp "${REAL_MSP/User1@/Admin@}"
  expect 1 'a fork runs' channel change batch-timeout 1s --yes
  expect 0 Org2MSP channel config
  GRAPEVINE_DEV=$REAL expect 1 'a fork runs' chaincode invoke store put kept slip
  expect 0 '^1$' chaincode query store get kept
  expect 0 '^forked$' chaincode query store get kept --folder "$own"
  invoke put kept again --folder "$own"
  expect 1 'needs 2 arguments' chaincode invoke store put kept --address "$REAL_ADDRESS"
  (cd / && expect 1 'needs 2 arguments' chaincode invoke store put kept)
}
CORE_PEER_TLS_SERVERHOSTOVERRIDE=peer0.org1.example.com fork is_guarded --fork "${chaincode[@]}"

echo "A kept fork needs no peer, and refuses to be another one"
CORE_PEER_MSPCONFIGPATH=/nowhere fork is_newest --fork -c trade --folder kept
for other in '--at 3' '-c other'; do
  read -ra words <<< "$other"
  expect 1 "is a fork of channel trade after block $((before - 1)).*--fresh" dev --fork --folder kept "${words[@]}"
done
expect 1 "has $before blocks" dev --fork --folder kept --fresh --at "$before"
expect 1 "'other'" dev --fork -c other
expect 1 'is not the number of a block' dev --fork --at -1
[ -f kept/grapevine-dev/network.json ]

echo "A start that fails after the blocks are read leaves no private value"
mkdir broken
touch broken/channel-artifacts
expect 1 'Read .*channel-artifacts' dev --fork --private --port 0 --folder broken
[ ! -e broken/grapevine-dev/nodes ] || fail "a failed fork has left its nodes' data"
[ "$(height)" = "$before" ] || fail "the real network got a transaction"

echo "A position is not recorded for a pipe, whose reader may lose lines"
expect 1 'Append to a file.*--from' channel tail "${remote[@]}" --no-wait --resume position
expect 1 'Append to a file.*--from' channel tail --folder "$REAL" --no-wait --resume position
[ ! -e position ] || fail "the position was recorded"

echo "A remote tail waits for new blocks, and ends at a signal"
touch lines
grapevine channel tail "${remote[@]}" --from newest --resume position >> lines &
tail=$!
exec 3< <(exec tail -n +1 -f --pid=$tail lines)
read -r line <&3
invoke put late 1
read -r line <&3
[[ $line = *'"key":"late"'* ]] || fail "$line"
kill -TERM $tail
wait $tail
grep -q "\"$((before + 1)):0\"" position
