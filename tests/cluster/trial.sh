#!/usr/bin/env bash
# trial.sh GRAPEVINE WORK: the part of run.sh that runs within isolated.sh. Org1 has two peers and Org2 one, both from the
# chart, and every transaction needs both organisations. The orderer and the clients run on the node.
set -euo pipefail
grapevine=$1 work=$2
fail() { echo "FAIL: $*" >&2; exit 1; }
# shellcheck source=tests/cluster/kubernetes.sh
. tests/cluster/kubernetes.sh
crypto=$work/net/crypto
orderer=$crypto/ordererOrganizations/example.com/orderers/orderer.example.com

describe_failure() {
  local pod
  [ -e "$KUBECONFIG" ] || { tail -n 15 "$work/logs/containerd.log"; return; }
  kubectl get pods -o wide
  kubectl get events --field-selector type=Warning | tail -n 15
  for pod in $(kubectl get pods -o name); do echo "--- $pod" && kubectl logs "$pod" | tee "$work/logs/${pod#*/}.log" | tail -n 15; done
  tail -n 8 "$work"/logs/{kubelet,orderer,load}.log
}
trap '[ $? = 0 ] || describe_failure >&2 || true' EXIT

# The peer's image has the files, user and command of packaging/Containerfile, without the rest of Debian.
make_images() {
  add_program "$work/root" "$grapevine" grapevine
  mkdir -p "$work/root"/{etc/grapevine,var/lib/grapevine}
  sed /externalEndpoint/d packaging/core.yaml >"$work/root/etc/grapevine/core.yaml"
  import_image "$work/root" grapevine '{"User": "705:705", "WorkingDir": "/var/lib/grapevine", "Cmd": ["grapevine", "node", "start"],
    "Env": ["PATH=/usr/local/bin", "FABRIC_CFG_PATH=/etc/grapevine", "CORE_OPERATIONS_LISTENADDRESS=0.0.0.0:9443"]}'
  add_program "$work/root" "$(node -p process.execPath)" node
  cp -al "$work/app" "$work/root/app"
  import_image "$work/root" events '{"Cmd": ["/usr/local/bin/node", "/app/chaincode.js"], "Env": ["CORE_CHAINCODE_LOGGING_LEVEL=error"]}'
}

start_orderer() {
  "$grapevine" testnet --out "$work/net" --orgs 2 --peers 3 >/dev/null
  node "$work/app/genesis.js" "$work/net/mychannel.block"
  daemon orderer "$grapevine" orderer start --msp-id OrdererMSP --msp "$orderer/msp" --data "$work/orderer" --host 10.244.0.1 \
    --tls --tls-cert "$orderer/tls/server.crt" --tls-key "$orderer/tls/server.key" --admin 127.0.0.1:7053 --block-time 200ms
  await_line orderer 127.0.0.1:7053
  curl -sSf -o /dev/null -F "config-block=@$work/net/mychannel.block" http://127.0.0.1:7053/participation/v1/channels
}

# make_secret NAME ORGANISATION PEER HOST...: the peer's TLS certificate is issued again, for these hosts.
make_secret() (
  home=$crypto/peerOrganizations/$2.example.com
  cd "$home/peers/$3.$2.example.com"
  openssl req -x509 -key tls/server.key -CA tls/ca.crt -CAkey "$home/tlsca/priv_sk" -subj "/CN=$1" -out tls/server.crt \
    -addext basicConstraints=CA:FALSE -addext "subjectAltName=$(printf 'DNS:%s,' "${@:4}")DNS:localhost"
  kubectl create secret generic "$1" --from-file=cert.pem="$(ls msp/signcerts/*)" --from-file=key.pem="$(ls msp/keystore/*)" \
    --from-file=ca.pem="$(ls msp/cacerts/*)" --from-file=tls/server.crt --from-file=tls/server.key --from-file=tls/ca.crt >/dev/null
)

# make_package ORGANISATION: prints the id of the package that leads to the organisation's chaincode service.
make_package() (
  cd "$work"
  echo "{\"address\": \"$1-events:9999\", \"dial_timeout\": \"30s\"}" >connection.json
  echo '{"type": "ccaas", "label": "events"}' >metadata.json
  tar czf code.tar.gz connection.json
  tar czf "$1.tgz" metadata.json code.tar.gz
  echo "events:$(sha256sum "$1.tgz" | cut -c-64)"
)

declare -A package_ids
# install_release ORGANISATION PEERS: its peers elect a leader.
install_release() {
  local index peers=""
  for ((index = 0; index < $2; ++index)); do
    make_secret "$1-peer$index" "$1" "peer$index" "$1-$index" "$1-gateway" "peer$index.$1.example.com"
    peers+="{secret: $1-peer$index, externalEndpoint: 'peer$index.$1.example.com:7051'}, "
  done
  package_ids[$1]=$(make_package "$1")
  helm install "$1" packaging/chart --values - >>"$work/logs/helm.log" 2>&1 <<END || fail "$(tail -n 5 "$work/logs/helm.log")"
mspId: ${1^}MSP
peers: [$peers]
image: {pullPolicy: Never}
resources: {requests: {cpu: 100m}}
config: {peer: {gossip: {useLeaderElection: true, orgLeader: false}}}
chaincodes: [{name: events, image: events, replicas: $2, packageId: "${package_ids[$1]}"}]
monitoring: {dashboard: true}
END
}

# join POD: the peer must say that it is not ready before.
join() {
  local answer
  kubectl wait --timeout 5m --for create "pod/$1" >/dev/null
  kubectl wait --timeout 5m --for jsonpath=.status.phase=Running "pod/$1" >/dev/null
  if answer=$(kubectl exec "$1" -- grapevine node status --ready --wait 120 2>&1); then fail "$1 is ready without a channel"; fi
  [[ $answer == *'no channel is joined'* ]] || fail "$1 says: $answer"
  [ "$(kubectl get "pod/$1" -o 'jsonpath={.status.containerStatuses[0].ready}')" = false ] || fail "the pod $1 is ready too early"
  kubectl exec -i "$1" -- grapevine channel join -b /dev/stdin <"$work/net/mychannel.block" >/dev/null
}

# lifecycle POD ARGUMENT...: runs `peer lifecycle chaincode` as the administrator of the pod's organisation.
lifecycle() {
  local organisation=${1%-*}
  local admin=$crypto/peerOrganizations/$organisation.example.com/users/Admin@$organisation.example.com
  FABRIC_CFG_PATH=packaging/peer CORE_PEER_TLS_ENABLED=true CORE_PEER_LOCALMSPID=${organisation^}MSP CORE_PEER_ADDRESS=$1:7051 \
    CORE_PEER_TLS_ROOTCERT_FILE=$admin/tls/ca.crt CORE_PEER_MSPCONFIGPATH=$admin/msp CORE_PEER_CLIENT_CONNTIMEOUT=60s \
    "$grapevine" peer lifecycle chaincode "${@:2}" >>"$work/logs/lifecycle.log" 2>&1 || fail "$(tail -n 3 "$work/logs/lifecycle.log")"
}

# Each step waits until all three peers have committed it.
define_chaincode() {
  local pod endorsers=()
  local definition=(-C mychannel -n events -v 1 --sequence 1 -o orderer.example.com:7050 --tls --cafile "$orderer/tls/ca.crt")
  for pod in org1-0 org1-1 org2-0; do
    lifecycle "$pod" install "$work/${pod%-*}.tgz"
    endorsers+=(--peerAddresses "$pod:7051" --tlsRootCertFiles "$(ls "$crypto/peerOrganizations/${pod%-*}.example.com"/tlsca/*.pem)")
  done
  lifecycle org2-0 approveformyorg "${definition[@]}" --package-id "${package_ids[org2]}"
  lifecycle org1-0 approveformyorg "${definition[@]}" --package-id "${package_ids[org1]}" "${endorsers[@]:0:8}"
  lifecycle org1-0 commit "${definition[@]}" "${endorsers[@]}"
  for pod in org1-0 org1-1 org2-0; do
    daemon "$pod" kubectl logs --follow "$pod"
    await_line "$pod" "chaincode 'events' .* is executed here"
  done
}

# replaces_pods COMMAND...: runs a command that must replace both pods of Org1, and waits for the end of that.
replaces_pods() {
  local before uid
  before=$(kubectl get pods org1-0 org1-1 -o 'jsonpath={.items[*].metadata.uid}')
  "$@" >>"$work/logs/helm.log" 2>&1 || fail "$(tail -n 5 "$work/logs/helm.log")"
  kubectl rollout status --timeout 10m statefulset/org1 >/dev/null
  for uid in $(kubectl get pods org1-0 org1-1 -o 'jsonpath={.items[*].metadata.uid}'); do
    [[ $before != *"$uid"* ]] || fail "'$*' has left a pod running"
  done
}

start_containerd
make_images
start_kubernetes
start_orderer
install_release org1 2
install_release org2 1
# The manifest's peer is a third one of Org1. Only its pull policy is changed, so that a missing image is an error.
make_secret grapevine org1 peer2 grapevine-0.grapevine grapevine0.org1.example.com
sed 's/imagePullPolicy: IfNotPresent/imagePullPolicy: Never/' packaging/kubernetes.yaml | kubectl apply -f - >/dev/null
publish_names
for pod in org1-0 org1-1 org2-0 grapevine-0; do join "$pod"; done
kubectl wait --timeout 5m --for condition=Ready pods --all >/dev/null
kubectl exec grapevine-0 -- grapevine node status --ready >/dev/null
kubectl delete statefulset/grapevine --cascade=foreground >/dev/null
echo "pass: the peers of the chart and of kubernetes.yaml become ready when they have joined"

define_chaincode
mkfifo "$work/stop"
exec 3<>"$work/stop"
node "$work/app/load.js" "$crypto" 2000 <"$work/stop" >"$work/logs/load.log" 2>&1 3>&- &
load=$!
await_line load '^(running|FAIL)'
replaces_pods kubectl rollout restart statefulset/org1
echo "pass: a rolling restart, with an elected leader"
replaces_pods helm upgrade org1 packaging/chart --reuse-values --set config.peer.gossip.useLeaderElection=false,config.peer.gossip.orgLeader=true
echo "pass: helm upgrade, to static leaders"
echo >&3
wait "$load" || fail "$(cat "$work/logs/load.log")"
tail -n 1 "$work/logs/load.log"
[ -z "$(kubectl get events --field-selector reason=Pulling -o name)" ] || fail "an image was pulled"
