#!/usr/bin/env bash
# token.sh FOLDER: FOLDER/peer signs with the user's key in SoftHSM, and says so if the PIN is wrong. It runs in a development network.
set -euo pipefail
cd "$1"
mkdir tokens
cp -r "$CORE_PEER_MSPCONFIGPATH" msp
mv msp/keystore/* key.pem
echo "directories.tokendir = $1/tokens" > softhsm2.conf
echo "peer: {mspConfigPath: msp, BCCSP: {Default: PKCS11, PKCS11: {Library: /usr/lib/softhsm/libsofthsm2.so, Label: user, Pin: right-pin}}}" > core.yaml
export SOFTHSM2_CONF=$1/softhsm2.conf FABRIC_CFG_PATH=$1 CORE_PEER_CLIENT_CONNTIMEOUT=60s
unset CORE_PEER_MSPCONFIGPATH
ski=$(openssl pkey -in key.pem -pubout -outform DER | tail -c 65 | sha256sum | cut -d ' ' -f 1)
softhsm2-util --init-token --free --label user --so-pin 1234 --pin right-pin
softhsm2-util --import key.pem --token user --label key --id "$ski" --pin right-pin
rm key.pem
./peer channel list | grep -x mychannel
if CORE_PEER_BCCSP_PKCS11_PIN=wrong-pin ./peer channel list 2> refusal || grep wrong-pin refusal; then exit 1; fi
grep PIN refusal
