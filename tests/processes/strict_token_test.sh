#!/usr/bin/env bash
# The peer finds its key in a token that has only read-write sessions, and cannot search by a public key's point.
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
CORE_PEER_BCCSP_DEFAULT=PKCS11 CORE_PEER_BCCSP_PKCS11_LIBRARY=$3 CORE_PEER_BCCSP_PKCS11_LABEL=ForFabric \
  CORE_PEER_BCCSP_PKCS11_PIN=98765432 "$grapevine" node check --config "$work/core.yaml" > "$work/log" || fail "the keys are not found"
