#!/usr/bin/env bash
# hosts_test.sh GRAPEVINE REFUSE_SOCKETS: runs the program with an unusable OpenSSL, and on a drive without Unix sockets.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }
export PATH=${1%/*}:$PATH TMPDIR=$work
cd "$work"

refuses() { # refuses MISSING LINE...: with these lines in openssl.cnf, commands end and name what is missing.
  local command status
  printf '%s\n' 'openssl_conf = main' '[main]' "${@:2}" >openssl.cnf
  for command in 'peer lifecycle chaincode calculatepackageid none.tgz' 'dev --port 0 --run true' 'node start'; do
    status=0
    # shellcheck disable=SC2086
    OPENSSL_CONF=$work/openssl.cnf grapevine $command >output 2>&1 || status=$?
    [[ $status = 1 && $(<output) == "Error: OpenSSL does not provide $1 "*OPENSSL_CONF* ]] || fail "$command: status $status, $(<output)"
  done
}
refuses SHA-256 'alg_section = algorithms' '[algorithms]' 'default_properties = provider=absent'
refuses SHA-256 'providers = providers' '[providers]' 'base = base' '[base]' 'activate = 1'
refuses 'random numbers' 'random = generator' '[generator]' 'random = absent'

mkdir windows-drive
sockets_in_folder() {
  grapevine dev --port 0 --folder windows-drive/network --run \
    'grapevine node status --org Org2 >status && find windows-drive -type s | wc -l'
  grep -q peer0.org2 status || fail "the status is not that of Org2's peer: $(<status)"
}
ln -s "$2" refuse_sockets.so # LD_PRELOAD cannot name a path with a space, which the build folder may have.
sockets=$(LD_PRELOAD=$work/refuse_sockets.so sockets_in_folder)
[ "$sockets" = 0 ] || fail "the sockets were not refused: $sockets"
sockets=$(sockets_in_folder)
[ "$sockets" = 2 ] || fail "an ordinary drive does not have the peers' sockets: $sockets"
