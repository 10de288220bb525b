# A node whose keys are all in a SoftHSM token endorses beside Fabric's peers (docs/operate/hsm.md).
# FABRIC_PKCS11_PEER in the environment: a Fabric peer that was built with PKCS #11, which then uses the same token.
. "$INTEROP/cases/endorsing.sh"

case_token() {
  if ! have_cc || ! command -v softhsm2-util > /dev/null; then row token "" "not checked" "needs chaincode and softhsm2"; return; fi
  local node=peer2.org1 partner=peer0.org2 pin=pin-71811222 own keys=$WORK/token
  own=$(peer_dir $node)
  mkdir -p "$keys/tokens"
  echo "directories.tokendir = $keys/tokens" > "$keys/softhsm2.conf"
  mv "$own/msp/keystore/priv_sk" "$own/tls/server.key" "$keys"
  report token "the keys of MSP and TLS move into a token" fill_token "$keys/priv_sk" "$keys/server.key"
  # shellcheck disable=SC2086
  set_up $node $STATIC "SOFTHSM2_CONF=$keys/softhsm2.conf" CORE_PEER_BCCSP_DEFAULT=PKCS11 CORE_PEER_BCCSP_PKCS11_LABEL=ForFabric \
    CORE_PEER_BCCSP_PKCS11_LIBRARY=/usr/lib/softhsm/libsofthsm2.so CORE_PEER_BCCSP_PKCS11_PIN=$pin \
    CORE_PEER_BCCSP_PKCS11_HASH=SHA2 CORE_PEER_BCCSP_PKCS11_SECURITY=256
  start_node $node
  report token "it gets the chain, and knows the other peers" both same_chains 60 $node $PEERS -- until_true 30 knows $node $PEERS
  until_true 120 judged $node > /dev/null # Until then it endorses with an earlier definition of the chaincode.
  report token "it endorses" both installed $node -- until_true 30 answers $node
  report token "with a peer of the other organisation: 200 transactions, 50 at a time" load 200 -c 50 -peers "$(addresses $node $partner)"
  report token "the same endorsements, valid at both: public and private data" both together '{"Args":["put","both","1"]}' -- private_by_both colpush
  mv "$keys/tokens" "$keys/away" && mkdir "$keys/tokens"
  report token "pulled out: /troubles names the cause" both until_true 20 misses_token -- misses_token
  rmdir "$keys/tokens" && mv "$keys/away" "$keys/tokens"
  report token "put back: it endorses without a restart" both until_true 20 answers $node -- together '{"Args":["put","both","2"]}'
  report token "equal chains and states" both same_chains 60 $node $PEERS -- same_state $node $PEERS
  report token "the PIN is not in its log" not grep -q $pin "$LOGS/$node.log"
  mv "$keys/server.key" "$own/tls"
  fabric_uses_token
  mv "$keys/priv_sk" "$own/msp/keystore"
}

fill_token() { # fill_token KEY...: each with its SKI as CKA_ID
  local key ski
  export SOFTHSM2_CONF=$keys/softhsm2.conf
  softhsm2-util --init-token --free --label ForFabric --so-pin 1234 --pin "$pin" > /dev/null || return 1
  for key in "$@"; do
    ski=$(openssl pkey -in "$key" -pubout -outform DER | tail -c 65 | sha256sum | cut -d ' ' -f 1)
    softhsm2-util --import "$key" --token ForFabric --label "$ski" --id "$ski" --pin "$pin" > /dev/null || return 1
  done
  echo "$# keys"
}
misses_token() { curl -s "http://$(ops "$node")/troubles" | grep -o "no token with the label 'ForFabric'"; }
fabric_uses_token() {
  local what="a Fabric peer takes its place, with the same token and variables"
  if [ ! -x "${FABRIC_PKCS11_PEER:-}" ]; then row token "$what" "not checked" "needs FABRIC_PKCS11_PEER"; return; fi
  disturb
  stop_one "$node"
  rm -rf "${DATA:?}/$node"
  start_peer "$node" "$FABRIC_PKCS11_PEER" node start
  wait_port "127.0.0.1:$(port_of "$node")" 30
  until_true 20 as_admin "$node" channel list > /dev/null && as_admin "$node" channel join -b "$ART/$CHANNEL.block" > /dev/null
  installed "$node" > /dev/null
  report token "$what" until_true 90 together '{"Args":["put","both","3"]}'
}
