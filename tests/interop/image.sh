#!/usr/bin/env bash
# image.sh IMAGE: fabric-samples' test network with IMAGE (packaging/peer/Containerfile) in the place of Fabric's peer image, for all
# peers; then Org2's is changed back, and forth again. Nothing but the lines `image:` of the compose files is touched.
#   FABRIC_SAMPLES, FABRIC_BIN, FABRIC_CFG   a checkout of fabric-samples; Fabric's programs and sample configuration
#   DOCKER_HOST   a daemon that has no test network, and has the images hyperledger/fabric-peer, -orderer and -nodeenv
# The scripts of the network call the image's own `peer`. Prints a line for each check, and ends with status 1 at the first that fails.
set -euo pipefail
image=${1:?the image}
: "${FABRIC_SAMPLES:?}" "${FABRIC_BIN:?}" "${FABRIC_CFG:?}" "${DOCKER_HOST:?}"
work=$(mktemp -d)
cp -r "$FABRIC_SAMPLES"/{test-network,asset-transfer-basic} "$work"
cp -r "$FABRIC_CFG" "$work/config"
mkdir "$work/bin"
ln -s "$FABRIC_BIN"/{cryptogen,configtxgen,configtxlator,osnadmin} "$work/bin"
cd "$work/test-network"
trap 'status=$?; [ $status = 0 ] || { tail -n 20 "$work/log"; for org in 1 2; do docker logs --tail 20 peer0.org$org.example.com; done; }
  ./network.sh down > /dev/null 2>&1 || true; rm -rf "$work"' EXIT
container=$(docker create "$image")
docker cp "$container:/usr/local/bin/grapevine" "$work/bin/peer"
docker rm "$container" > /dev/null

compose=(docker compose)
! command -v docker-compose > /dev/null || compose=(docker-compose)  # as network.sh chooses
files=(compose/compose-test-net.yaml compose/docker/docker-compose-test-net.yaml)
use() { # use IMAGE ORGANISATION
  sed -i "/container_name: peer0.org$2.example.com/{n;s|image: .*|image: $1|}" "${files[@]}"
}
change() { # change IMAGE ORGANISATION ; 10 s to stop are Docker's default, and podman 4.3 would give none
  use "$@"
  DOCKER_SOCK=${DOCKER_HOST#unix://} "${compose[@]}" -f "${files[0]}" -f "${files[1]}" up -d --timeout 10 --no-deps "peer0.org$2.example.com"
}
check() { # check WHAT COMMAND...
  local what=$1 since=$SECONDS
  shift
  "$@" >> "$work/log" 2>&1 || { echo "FAIL: $what"; exit 1; }
  echo "pass: $what ($((SECONDS - since)) s)"
}
has_started() { # has_started ORGANISATION: waits for the line with which Fabric's peer or a node says so
  local status=0
  # The braces make this shell start the reader, so that it knows its process id.
  { grep -m 1 -E 'Started peer with ID|^grapevine .* of Org.MSP at '; } < <(exec timeout 120 docker logs -f "peer0.org$1.example.com" 2>&1) || status=1
  kill $! 2> /dev/null || true
  return $status
}
as() ( # as ORGANISATION ARGUMENT...: its administrator's `peer`
  home=$PWD/organizations/peerOrganizations/org$1.example.com
  export FABRIC_CFG_PATH=$work/config CORE_PEER_TLS_ENABLED=true CORE_PEER_LOCALMSPID=Org$1MSP CORE_PEER_ADDRESS=localhost:$((5051 + 2000 * $1)) \
    CORE_PEER_TLS_ROOTCERT_FILE=$home/tlsca/tlsca.org$1.example.com-cert.pem CORE_PEER_MSPCONFIGPATH=$home/users/Admin@org$1.example.com/msp
  exec timeout 300 "$work/bin/peer" "${@:2}"
)
invoke() { # invoke FUNCTION ARGUMENT...: both organisations endorse, and commit
  local org endorsers=()
  for org in 1 2; do
    endorsers+=(--peerAddresses localhost:$((5051 + 2000 * org))
      --tlsRootCertFiles "$PWD/organizations/peerOrganizations/org$org.example.com/tlsca/tlsca.org$org.example.com-cert.pem")
  done
  as 1 chaincode invoke -o localhost:7050 --ordererTLSHostnameOverride orderer.example.com --tls -C mychannel -n basic --waitForEvent "${endorsers[@]}" \
    --cafile "$PWD/organizations/ordererOrganizations/example.com/tlsca/tlsca.example.com-cert.pem" -c "$(jq -cn '{Args: $ARGS.positional}' --args "$@")"
}
owner_is() { [ "$(as "$1" chaincode query -C mychannel -n basic -c '{"Args":["ReadAsset","asset1"]}' | jq -r .Owner)" = "$2" ]; }
has_approval() { as "$1" lifecycle chaincode queryapproved -C mychannel -n basic | grep 'package-id: basic_'; }
lists_channel() { docker exec "peer0.org$1.example.com" peer channel list | grep -x mychannel; }
is_node() { docker exec "peer0.org$1.example.com" grapevine node status; }
is_fabrics() { lists_channel "$1" && ! is_node "$1"; }
is_healthy() { docker exec "peer0.org$1.example.com" wget -q -O - "peer0.org$1.example.com:$((9443 + $1))/healthz"; }
has_caught_up() { # waits for Org2's peer to deliver the newest block of Org1's
  local height
  height=$(as 1 channel getinfo -c mychannel | grep -oP '"height":\K\d+') && as 2 channel fetch $((height - 1)) "$work/block" -c mychannel
}
same_chain() { [ "$(as 1 channel getinfo -c mychannel)" = "$(as 2 channel getinfo -c mychannel)" ]; }
chaincode_images() { docker images -q --filter 'reference=dev-peer*' | sort; }

use "$image" 1
use "$image" 2
check "network.sh up createChannel" ./network.sh up createChannel
check "network.sh deployCC: asset-transfer-basic" ./network.sh deployCC -ccn basic -ccp ../asset-transfer-basic/chaincode-javascript -ccl javascript
built=$(chaincode_images)
for org in 1 2; do
  check "Org$org's peer is a node" is_node $org
  check "docker exec peer channel list" lists_channel $org
  check "/healthz" is_healthy $org
done
check "InitLedger" invoke InitLedger
check "TransferAsset" invoke TransferAsset asset1 Ann

check "Org2's image is changed back" change hyperledger/fabric-peer:latest 2
check "its peer starts" has_started 2
check "it is Fabric's, and in the channel" is_fabrics 2
check "it has all blocks" has_caught_up
check "it has the asset" owner_is 2 Ann
check "it has the approval, which is private data of Org2 alone" has_approval 2
check "it endorses beside the node" invoke TransferAsset asset1 Bob

check "Org2's image is changed again" change "$image" 2
check "its peer starts" has_started 2
check "it is a node" is_node 2
check "it has all blocks" has_caught_up
check "it has the asset" owner_is 2 Bob
check "it endorses" invoke TransferAsset asset1 Eve
check "the chains are equal" same_chain
check "no chaincode was built again" test -n "$built" -a "$built" = "$(chaincode_images)"
