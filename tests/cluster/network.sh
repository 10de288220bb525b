# shellcheck shell=bash
# Sourced by trial.sh: the images, the orderer and the identities of its network, and ways to drive it.
: "${work:?}" "${grapevine:?}" "${source:?}" "${version:?}"
crypto=$work/net/crypto
orderer=$crypto/ordererOrganizations/example.com/orderers/orderer.example.com

describe_failure() {
  local pod
  [ -e "$KUBECONFIG" ] || { tail -n 15 "$work/logs/containerd.log"; return; }
  kubectl get pods -o wide
  kubectl get events --field-selector type=Warning | tail -n 15
  for pod in $(kubectl get pods -o name); do echo "--- $pod" && kubectl logs --all-containers --ignore-errors "$pod" | tee "$work/logs/${pod#*/}.log" | tail -n 15; done
  tail -n 8 "$work"/logs/{kubelet,orderer,load}.log
}

# make_peer_image PROGRAM NAME:TAG CORE_YAML: the image has the files, user and command of packaging/Containerfile, without the rest of Debian.
make_peer_image() {
  local name
  add_program "$work/root" "$1" grapevine
  add_program "$work/root" "$(command -v busybox)" sleep
  for name in sh mkdir mv cp; do add_program "$work/root" "$(command -v "$name")" "$name"; done
  mkdir -p "$work/root"/{etc/grapevine,var/lib/grapevine}
  echo 'hosts: files dns' >"$work/root/etc/nsswitch.conf"
  sed /externalEndpoint/d "$3" >"$work/root/etc/grapevine/core.yaml"
  import_image "$work/root" "$2" '{"User": "705:705", "WorkingDir": "/var/lib/grapevine", "Cmd": ["grapevine", "node", "start"],
    "Env": ["PATH=/usr/local/bin", "FABRIC_CFG_PATH=/etc/grapevine", "CORE_OPERATIONS_LISTENADDRESS=0.0.0.0:9443"]}'
}

make_images() {
  make_peer_image "$grapevine" "grapevine:$version" "$source/packaging/core.yaml"
  make_peer_image "$GRAPEVINE_PREVIOUS" previous:0.7.0 "$source/tests/releases/configurations/debian-0.2.yaml"
  jlink -J-XX:TieredStopAtLevel=1 --add-modules java.logging,java.management,java.naming,jdk.unsupported --output "$work/root/java"
  add_libraries "$work/root" "$work"/root/java/{bin/java,lib/server/libjvm.so}
  install -d -m 1777 "$work/root/tmp"
  cp "$work/java/target/chaincode.jar" "$work/root"
  import_image "$work/root" basic-java:latest '{"Env": ["CORE_CHAINCODE_LOGGING_LEVEL=ERROR"],
    "Cmd": ["/java/bin/java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", "/chaincode.jar", "Service"]}'
  add_program "$work/root" "$(node -p process.execPath)" node
  cp -al "$work/app" "$work/root/app"
  import_image "$work/root" basic:latest '{"Cmd": ["/usr/local/bin/node", "/app/chaincode.js"], "Env": ["CORE_CHAINCODE_LOGGING_LEVEL=error"]}'
}

start_orderer() {
  local name
  "$grapevine" testnet --out "$work/net" --orgs 2 --peers 4 >/dev/null
  daemon orderer "$grapevine" orderer start --msp-id OrdererMSP --msp "$orderer/msp" --data "$work/orderer" --host 10.244.0.1 \
    --tls --tls-cert "$orderer/tls/server.crt" --tls-key "$orderer/tls/server.key" --admin 127.0.0.1:7053 --block-time 500ms
  await_line orderer 127.0.0.1:7053
  for name in mychannel second; do
    node "$work/app/genesis.js" "$work/net/mychannel.block" "$name" >"$name.block"
    curl -sSf -o /dev/null -F "config-block=@$name.block" http://127.0.0.1:7053/participation/v1/channels
  done
  node "$work/app/history.js" "$crypto" second 3000
  cp "$orderer/tls/ca.crt" orderer-ca.pem
  for name in org1 org2; do cp "$crypto/peerOrganizations/$name.example.com"/tlsca/*.pem "$name-ca.pem"; done
}

# make_secret NAME ORGANISATION PEER HOST...: the peer's TLS certificate is issued again, for these hosts.
make_secret() (
  home=$crypto/peerOrganizations/$2.example.com
  cd "$home/peers/$3.$2.example.com" || exit
  openssl req -x509 -key tls/server.key -CA tls/ca.crt -CAkey "$home/tlsca/priv_sk" -subj "/CN=$1" -out tls/server.crt \
    -addext basicConstraints=CA:FALSE -addext "subjectAltName=$(printf 'DNS:%s,' "${@:4}")DNS:localhost"
  kubectl create secret generic "$1" --from-file=cert.pem="$(ls msp/signcerts/*)" --from-file=key.pem="$(ls msp/keystore/*)" \
    --from-file=ca.pem="$(ls msp/cacerts/*)" --from-file=tls/server.crt --from-file=tls/server.key --from-file=tls/ca.crt >/dev/null
)

# make_peer_secret NAME ORGANISATION NUMBER: makes the Secret of a peer of the chart.
make_peer_secret() { make_secret "$1" "$2" "peer$3" "$2-$3" "$2-gateway" "peer$3.$2.example.com"; }

# join POD: the peer must say that it is not ready before.
join() {
  local answer
  kubectl wait --timeout 5m --for create "pod/$1" >/dev/null
  kubectl wait --timeout 5m --for jsonpath=.status.phase=Running "pod/$1" >/dev/null
  if answer=$(kubectl exec "$1" -- grapevine node status --ready --wait 120 2>&1); then fail "$1 is ready without a channel"; fi
  [[ $answer == *'no channel is joined'* ]] || fail "$1 says: $answer"
  [ "$(kubectl get "pod/$1" -o 'jsonpath={.status.containerStatuses[0].ready}')" = false ] || fail "the pod $1 is ready too early"
  kubectl exec -i "$1" -- grapevine channel join -b /dev/stdin <mychannel.block >/dev/null
}

# act_as_administrator ORGANISATION
act_as_administrator() {
  local admin=$crypto/peerOrganizations/$1.example.com/users/Admin@$1.example.com
  export FABRIC_CFG_PATH=$source/packaging/peer CORE_PEER_TLS_ENABLED=true CORE_PEER_LOCALMSPID=${1^}MSP CORE_PEER_ADDRESS=$1-0:7051 \
    CORE_PEER_TLS_ROOTCERT_FILE=$admin/tls/ca.crt CORE_PEER_MSPCONFIGPATH=$admin/msp CORE_PEER_CLIENT_CONNTIMEOUT=60s
}

quietly() { "$@" >>"$work/logs/commands.log" 2>&1 || fail "$*: $(tail -n 8 "$work/logs/commands.log")"; }

# page_block HEADING LANGUAGE [NUMBER]: prints that block of the manual's page.
page_block() {
  awk -v heading="### $1" -v fence="\`\`\`$2" -v number="${3:-1}" \
    '$0 == heading {found = 1} inside && /^```/ {exit} inside; found && $0 == fence && --number == 0 {inside = 1}' \
    "$source/docs/operate/kubernetes.md"
}

# run_page HEADING
run_page() {
  page_block "$1" bash | grep . >"$work/page.sh" || fail "the page has no commands under '$1'"
  quietly bash -euxo pipefail "$work/page.sh"
}

upgrade() { helm upgrade org1 packaging/chart -f org1.yaml "$@"; }
uid() { kubectl get "$1" -o 'jsonpath={.metadata.uid}'; }
await_ready() {
  quietly kubectl wait --timeout 5m --for create "pod/$1"
  quietly kubectl wait --timeout 10m --for condition=Ready "pod/$1"
}
height() { kubectl exec -q "$1" -- grapevine channel getinfo -c "$2" | grep -oP '"height":\K\d+'; }

# replaces_pods COMMAND...: runs a command that must replace both pods of Org1, and waits for the end of that.
replaces_pods() {
  local before uid
  before=$(kubectl get pods org1-0 org1-1 -o 'jsonpath={.items[*].metadata.uid}')
  quietly "$@"
  kubectl rollout status --timeout 10m statefulset/org1 >/dev/null
  for uid in $(kubectl get pods org1-0 org1-1 -o 'jsonpath={.items[*].metadata.uid}'); do
    [[ $before != *"$uid"* ]] || fail "'$*' has left a pod running"
  done
}
