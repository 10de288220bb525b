#!/usr/bin/env bash
# The peer finds its key in a token that has only read-write sessions, and cannot search by a public key's point.
# Restarts do not try a wrong PIN again.
#   strict_token_test.sh GRAPEVINE SOURCE_FOLDER STRICT_TOKEN
set -euo pipefail
grapevine=$1 source=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=tests/processes/common.sh
. "$source/tests/processes/common.sh"
for name in $(compgen -e | grep -E '^(CORE|FABRIC)_'); do unset "$name"; done
fail() { echo "$*" >&2; cat "$work/log" >&2; exit 1; }
command -v softhsm2-util > /dev/null || { echo "SoftHSM is not installed"; exit 77; }

make_network "$grapevine" 1
orderer_address=127.0.0.1:1
write_core_yaml "$work/core.yaml" "$work/data"
mkdir "$work/tokens"
echo "directories.tokendir = $work/tokens" > "$work/softhsm2.conf"
export SOFTHSM2_CONF=$work/softhsm2.conf
softhsm2-util --init-token --free --label ForFabric --so-pin 1234 --pin 98765432 > "$work/log"
id=0
for key in "$peer_folder/tls/server.key" "$peer_folder"/msp/keystore/*; do
  softhsm2-util --import "$key" --token ForFabric --pin 98765432 --label key --id "0$((++id))" > "$work/log"
  rm "$key"
done
export CORE_PEER_BCCSP_DEFAULT=PKCS11 CORE_PEER_BCCSP_PKCS11_LIBRARY=$3 CORE_PEER_BCCSP_PKCS11_LABEL=ForFabric
CORE_PEER_BCCSP_PKCS11_PIN=98765432 "$grapevine" node check --config "$work/core.yaml" > "$work/log" || fail "the keys are not found"

with_wrong_pin() {
  ! CORE_PEER_BCCSP_PKCS11_PIN=wrong "$grapevine" node "$1" --config "$work/core.yaml" > "$work/log" 2>&1 || fail "$1 accepts a wrong PIN"
}
with_wrong_pin check
[ ! -e "$work/data" ] || fail "the check has made the data folder"
grep -q 'each run tries it again' "$work/log" || fail "the check does not say that it has no note of the PIN"
touch "$work/data"
with_wrong_pin start
! grep -q 'refused the PIN' "$work/log" || fail "the PIN is tried although a refusal cannot be noted"
rm "$work/data"
with_wrong_pin start
[ -s "$work/data/refused-pin" ] || fail "the first start does not note the refused PIN"
grep -q 'not tried again' "$work/log" || fail "the start does not say that it has noted the PIN"
