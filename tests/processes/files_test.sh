#!/usr/bin/env bash
# Files and variables as Kubernetes, containers, editors and scripts leave them. `grapevine node check` and `grapevine
# node start` see the same situations side by side and must agree; a running node must take renewed files up.
#   files_test.sh GRAPEVINE SOURCE_FOLDER
set -Eeuo pipefail
grapevine=$1 source=$2
work=$(mktemp -d)
node_pid='' failures=0
finish() {
  [ -z "$node_pid" ] || kill "$node_pid" 2> /dev/null || true
  wait 2> /dev/null || true
  rm -rf "$work"
}
trap finish EXIT
trap 'echo "$0: \`$BASH_COMMAND\` failed with status $? at line $LINENO${name:+, in the situation: $name}" >&2' ERR
. "$source/tests/processes/common.sh"
for variable in $(compgen -e); do [[ $variable != @(CORE|FABRIC)_* ]] || unset "$variable"; done

make_network "$grapevine" 2
organization=$work/net/crypto/peerOrganizations/org1.example.com
peer=$work/peer
export FABRIC_CFG_PATH=$work CORE_PEER_ID=peer0 CORE_PEER_LOCALMSPID=Org1MSP CORE_PEER_MSPCONFIGPATH=$peer/msp \
  CORE_PEER_FILESYSTEMPATH=$peer/data CORE_PEER_LISTENADDRESS=127.0.0.1:0 CORE_PEER_ADDRESS=127.0.0.1:0 \
  CORE_PEER_GOSSIP_ORGLEADER=true CORE_PEER_TLS_ENABLED=true CORE_PEER_TLS_CERT_FILE=$peer/tls/server.crt \
  CORE_PEER_TLS_KEY_FILE=$peer/tls/server.key CORE_PEER_TLS_ROOTCERT_FILE=$peer/tls/ca.crt
echo 'peer: {gossip: {sendBuffSize: 200}}' > "$work/core.yaml"

# OpenSSL also writes to standard error when all is well, so its words are shown only after a failure.
openssl() { command openssl "$@" 2> "$work/openssl.$1" || { cat "$work/openssl.$1" >&2; return 1; }; }
new_peer() { rm -rf "$peer"; cp -r "$peer_folder" "$peer"; cd "$peer"; }

# Starts the node with the variables in $@; status 0 once it takes part, 1 if it ends instead.
start_node() {
  rm -f "$work/ready"
  mkfifo "$work/ready"
  env "$@" "$grapevine" node start --ready-fd 3 3> "$work/ready" > "$work/out" 2> "$work/log" &
  node_pid=$!
  grep -q ready "$work/ready"
}
stop_node() {
  kill "$node_pid" 2> /dev/null || true
  wait "$node_pid" 2> /dev/null || true
  node_pid=''
}

# situation EXPECTED NAME COMMANDS [VARIABLE=VALUE]...: 0 if the node must start after the commands in the peer's folder,
# else 1. Both programs must say so.
situation() {
  local expected=$1 name=$2 commands=$3 checked=0 started=0
  shift 3
  new_peer
  eval "$commands" > /dev/null
  env "$@" "$grapevine" node check > "$work/check" 2>&1 || checked=1
  start_node "$@" || started=1
  stop_node
  [ "$checked$started" = "$expected$expected" ] && return
  echo "$name: expected $expected, node check gave $checked, node start $started" >&2
  cat "$work/check" "$work/log" >&2
  failures=$((failures + 1))
}

situation 0 'as made' ':'
free_address=$(sed -n 's/.* at \([0-9.]*:[0-9]*\),.*/\1/p' "$work/out")
filter='echo "peer: {handlers: {authFilters: [{name: Own, library: own.so}]}}" > core.yaml'
situation 1 'a filter in a Go plugin' "$filter" FABRIC_CFG_PATH="$peer"
situation 0 'a filter whose absence is accepted' "$filter" FABRIC_CFG_PATH="$peer" CORE_GRAPEVINE_IGNOREPLUGINS=true
situation 1 'a validator in a Go plugin' ':' CORE_PEER_HANDLERS_VALIDATORS_VSCC_LIBRARY=own.so
situation 0 'folders that are links to a secret' '
  mkdir msp/..v1; for d in signcerts keystore cacerts; do mv msp/$d msp/..v1; ln -s ..data/$d msp/$d; done
  ln -s ..v1 msp/..data'
situation 0 'what is no part of an MSP' '
  mkdir msp/lost+found msp/signcerts/..2026; touch msp/.DS_Store msp/README msp/cacerts/.gitkeep msp/keystore/README
  for f in msp/signcerts/* msp/keystore/priv_sk; do [ -d "$f" ] || cp "$f" "$f~"; done; mkfifo msp/pipe'
situation 0 'line ends and marks of Windows' '
  sed -i "s/\$/\r/" msp/config.yaml msp/*/*.pem msp/keystore/* tls/*
  printf "\xef\xbb\xbf" | cat - tls/server.key > new; mv new tls/server.key'
situation 0 'a key as openssl ecparam and ec write it' '
  { openssl ecparam -name prime256v1; openssl ec -in tls/server.key; } > new; mv new tls/server.key'
situation 0 'an Ed25519 identity' '
  openssl genpkey -algorithm ed25519 -out msp/keystore/priv_sk
  openssl req -new -key msp/keystore/priv_sk -subj /OU=peer/CN=peer0 -out request
  openssl x509 -req -in request -CA "$organization"/ca/*.pem -CAkey "$organization/ca/priv_sk" -set_serial 7 -days 9 \
    -out msp/signcerts/*.pem'
# `openssl x509` takes dates only from release 3.4 on, and a negative -days only before it.
situation 0 'an expired TLS certificate' '
  openssl req -new -key tls/server.key -subj /CN=peer0 -out request
  printf "%s\n" "[ca]" database=issued serial=serial policy=names "[names]" CN=supplied > ca.conf; touch issued
  openssl ca -batch -notext -config ca.conf -name ca -md sha256 -rand_serial -outdir . -in request -out tls/server.crt \
    -cert "$organization"/tlsca/*.pem -keyfile "$organization/tlsca/priv_sk" -startdate 20200101000000Z -enddate 20200102000000Z'
situation 1 'a link to a revocation list that is missing' 'mkdir msp/crls; ln -s nowhere msp/crls/a.crl'
situation 0 'hidden files beside revocation lists' 'mkdir msp/crls; touch msp/crls/.gitkeep; ln -s nowhere msp/crls/.#a'
situation 1 'a revocation list that ends early' 'mkdir msp/crls; echo "-----BEGIN X509 CRL-----" > msp/crls/a.crl'
grep -q crls/a.crl "$work/check"
situation 1 'an empty MSP folder' 'rm -r msp/*'
situation 1 'an RSA identity' '
  openssl genpkey -algorithm rsa -out msp/keystore/priv_sk
  openssl req -new -key msp/keystore/priv_sk -subj /OU=peer/CN=peer0 -out request
  openssl x509 -req -in request -CA "$organization"/ca/*.pem -CAkey "$organization/ca/priv_sk" -set_serial 7 -days 9 \
    -out msp/signcerts/*.pem'
situation 1 'an encrypted key' 'openssl pkcs8 -topk8 -in tls/server.key -passout pass:x -out new; mv new tls/server.key'
situation 1 'DER instead of PEM' 'openssl x509 -in tls/server.crt -outform der -out new; mv new tls/server.crt'
situation 1 'the data folder of a Fabric peer' 'mkdir -p data/ledgersData/ledgerProvider'
situation 1 'one port for two services' ':' "CORE_PEER_LISTENADDRESS=$free_address" "CORE_OPERATIONS_LISTENADDRESS=$free_address"

# renewed NAME SERIAL [KEY]: a new TLS certificate for the key.
renewed() {
  openssl req -new -key "${3:-$peer/tls/server.key}" -subj /CN=peer0 -out "$work/request"
  openssl x509 -req -in "$work/request" -CA "$organization"/tlsca/*.pem -CAkey "$organization/tlsca/priv_sk" \
    -set_serial "$2" -days 90 -out "$1"
}
# renewal LINE COMMANDS: changes files and waits until the node has written such a line.
renewal() {
  local lines found=0
  lines=$(wc -l < "$work/log")
  eval "$2"
  grep -q -m 1 "$1" < <(echo "$BASHPID" > "$work/tail"; exec timeout 60 tail -n "+$((lines + 1))" -f "$work/log") || found=1
  kill "$(cat "$work/tail")" 2> /dev/null || true
  [ "$found" = 0 ] && return
  echo "no line with '$1' after: $2" >&2
  cat "$work/log" >&2
  exit 1
}
taken='certificates and keys are read again'
refused='are not loaded'
serves() {
  local serial
  serial=$(openssl s_client -connect "$address" < /dev/null 2> /dev/null | openssl x509 -noout -serial) || true
  [ "$serial" = "serial=$1" ] || { echo "the node serves $serial, not $1" >&2; exit 1; }
}
# files_not_in_use yes|no: checks whether the node's status says that it has refused files.
files_not_in_use() {
  local status said=no
  status=$("$grapevine" node status)
  [[ $status != *'not in use'* ]] || said=yes
  [ "$said" = "$1" ] || { echo "expected 'not in use': $1, but the status is: $status" >&2; exit 1; }
}

new_peer
mkdir tls/..1 tls/..2
mv tls/server.* tls/..1
ln -s ..1 tls/..data
ln -s ..data/server.crt ..data/server.key tls
start_node
address=$(sed -n 's/.* at \([0-9.]*:[0-9]*\),.*/\1/p' "$work/out")
renewed "$work/new.crt" 0x21
renewal "$refused" 'head -c 300 "$work/new.crt" > tls/server.crt'
files_not_in_use yes
renewal "$taken" 'cat "$work/new.crt" > tls/server.crt'
serves 21
files_not_in_use no
openssl ecparam -genkey -noout -name prime256v1 -out tls/..2/server.key
renewed tls/..2/server.crt 0x22 tls/..2/server.key
renewal "$taken" 'ln -s ..2 tls/..new; mv -T tls/..new tls/..data'
serves 22
renewal "$refused" 'openssl ecparam -genkey -noout -name prime256v1 > tls/server.key'
serves 22
renewed "$work/new.crt" 0x23
renewal "$taken" 'cat "$work/new.crt" > tls/server.crt'
serves 23
renewal "$refused" 'mkdir msp/crls; echo "-----BEGIN X509 CRL-----" > msp/crls/a.crl'
files_not_in_use yes
stop_node

[ "$failures" = 0 ] || { echo "$failures situations have failed" >&2; exit 1; }
echo "node check and node start agree; renewed files are taken up"
