#!/usr/bin/env bash
# Makes the files of the peer's image, and starts a node with their `sh` as hlf-operator's chart does: by a script that
# ends with `peer node start` and a line break, without `exec`. SIGTERM to the shell's process must stop the node.
#   image_test.sh GRAPEVINE SOURCE_FOLDER
# GRAPEVINE is the target grapevine_for_image.
set -euo pipefail
grapevine=$1 source=$2
work=$(mktemp -d)
trap '[ ! -s "$work/pids" ] || xargs kill < "$work/pids" 2> /dev/null || true; wait; rm -rf "$work"' EXIT
# shellcheck source=tests/processes/common.sh
. "$source/tests/processes/common.sh"
for variable in $(compgen -e); do [[ $variable != @(CORE|FABRIC)_* ]] || unset "$variable"; done

"$source/packaging/peer/make_root.sh" "$grapevine" "$work/root"
for file in etc/os-release etc/debian_version var/lib/dpkg/status.d/{base-files,libc6,libprotobuf-dev} usr/share/doc/grapevine/sbom.cdx.json; do
  [ -s "$work/root/$file" ] || { echo "scanners need /$file" >&2; exit 1; }
done
[ -s "$work/root/usr/lib/$(uname -m)-linux-gnu/libstdc++.so.6" ] || { echo "modules of tokens need libstdc++" >&2; exit 1; }
openssl x509 -noout -in "$work/root/etc/ssl/certs/ca-certificates.crt"
sed -i /bootstrap:/d "$work/root/etc/hyperledger/fabric/core.yaml" # The node must not dial a peer of this machine.
make_network "$grapevine" 1
mkfifo "$work/out"
FABRIC_CFG_PATH=$work/root/etc/hyperledger/fabric PATH=$work/root/usr/local/bin:$work/root/bin \
  CORE_PEER_LOCALMSPID=Org1MSP CORE_PEER_MSPCONFIGPATH=$peer_folder/msp CORE_PEER_FILESYSTEMPATH=$work/data \
  CORE_PEER_LISTENADDRESS=127.0.0.1:0 CORE_PEER_ADDRESS=127.0.0.1:0 \
  CORE_OPERATIONS_LISTENADDRESS=127.0.0.1:0 CORE_LEDGER_SNAPSHOTS_ROOTDIR=$work/snapshots CORE_VM_ENDPOINT=unix://$work/none \
  "$work/root/bin/sh" -c $'env > /dev/null\nif true; then :; fi\npeer node start\n' > "$work/out" 2> "$work/log" &
shell=$!
echo "$shell" > "$work/pids"
read -r _ < "$work/out" || { cat "$work/log" >&2; exit 1; }
cat "/proc/$shell/task/$shell/children" >> "$work/pids" 2> /dev/null || true # A shell that stays would leave the node behind.
kill "$shell"
wait "$shell" || { echo "the shell has ended with status $?, and has not passed SIGTERM on" >&2; exit 1; }
rm "$work/pids"
grep 'Received signal: 15' "$work/log"
