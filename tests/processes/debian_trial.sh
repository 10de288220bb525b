#!/usr/bin/env bash
# What debian_test.sh lets an operator do on the system that it has made; there is no network but loopback.
set -euo pipefail
fail() { echo "$*" >&2; journalctl --no-pager -n 30 -u grapevine >&2; exit 1; }
height() { grapevine channel getinfo -c mychannel | sed -n 's/.*"height":\([0-9]*\).*/\1/p'; }
await_start() { # of the run of the service that began last
  journalctl -f -n all "_SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID grapevine)" | grep -q -m 1 ' of Org1MSP at ' || true
}

grapevine demo --peers 4 --rate 0 | tail -n 2

grapevine testnet --out net --orgs 1 --peers 1 --blocks 50
orderer=net/crypto/ordererOrganizations/example.com/orderers/orderer.example.com/tls
grapevine replay-orderer --blocks net/chain --genesis net/mychannel.block --listen 127.0.0.1:17050 \
  --tls-cert $orderer/server.crt --tls-key $orderer/server.key &

# What core.yaml asks for, and variables of the environment, which commands must heed, too.
cp -r net/crypto/peerOrganizations/org1.example.com/peers/peer0.org1.example.com/{msp,tls} /etc/grapevine
chown -R grapevine: /etc/grapevine/{msp,tls}
sed -i -e 's/grapevine0.org1.example.com:7051/127.0.0.1:17060/' -e 's/\[peer0.org1.example.com:7051\]/[]/' \
  -e 's/0.0.0.0:7051/127.0.0.1:17060/' /etc/grapevine/core.yaml
printf 'CORE_%s\n' PEER_ID=named-by-the-environment GRAPEVINE_ADMIN_SOCKET=/var/lib/grapevine/admin.sock >> /etc/default/grapevine
runuser -u grapevine -- grapevine node check
systemctl enable --now grapevine
await_start
grapevine channel join -b net/mychannel.block
grapevine channel tail -c mychannel | head -n 51 > /dev/null
[ "$(height)" = 51 ] || fail "the height is $(height)"
runtimes=$(grep -o '/.*libstdc++.*' "/proc/$(systemctl show -P MainPID grapevine)/maps" | sort -u)
[ "$runtimes" = /usr/lib/grapevine/libstdc++.so.6 ] || fail "the peer has loaded these C++ runtimes: $runtimes"
systemctl reload grapevine
journalctl -u grapevine | grep -q 'named-by-the-environment of Org1MSP' || fail "the environment file is not read"

# An upgrade restarts it, and everything is there.
before=$(systemctl show -P MainPID grapevine)
dpkg -i newer.deb
await_start
[ "$(systemctl show -P MainPID grapevine)" != "$before" ] || fail "the upgrade does not restart the service"
[ "$(height)" = 51 ] || fail "after the upgrade the height is $(height)"
grep -q named-by-the-environment /etc/default/grapevine || fail "the upgrade replaces configuration"
systemctl stop grapevine
grapevine ledger verify /var/lib/grapevine/ledgersData

# Nor does anything remove ledgers and keys.
dpkg --purge grapevine
[ -s /var/lib/grapevine/ledgersData/chains/chains/mychannel/blockfile_000000 ] || fail "purge removes the ledger"
[ -s /etc/grapevine/msp/keystore/priv_sk ] || fail "purge removes keys"
[ ! -e /etc/grapevine/core.yaml ] || fail "purge leaves core.yaml"
echo "all is well"
