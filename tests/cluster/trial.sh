#!/usr/bin/env bash
# trial.sh GRAPEVINE WORK: the part of run.sh that runs within isolated.sh. Org1 follows docs/operate/kubernetes.md, Org2
# begins with the chart of 0.7, and every transaction needs both. The orderer and the clients run on the node.
set -euo pipefail
grapevine=$1 work=$2 source=$PWD
version=$(sed -n 's/^appVersion: //p' packaging/chart/Chart.yaml)
fail() { echo "FAIL: $*" >&2; exit 1; }
# shellcheck source=tests/cluster/kubernetes.sh
. tests/cluster/kubernetes.sh
# shellcheck source=tests/cluster/network.sh
. tests/cluster/network.sh
trap '[ $? = 0 ] || describe_failure >&2 || true' EXIT

# The user `deployer` may manage the chart's objects, but not read pods.
make_deployer() {
  quietly kubectl create role deployer --verb '*' --resource secrets,configmaps,services,serviceaccounts,statefulsets,deployments,poddisruptionbudgets,networkpolicies
  quietly kubectl create rolebinding deployer --role deployer --user deployer
  quietly kubectl wait --timeout 5m --for create configmap/kube-root-ca.crt
}

# The pull policy is changed, so that a missing image is an error.
try_manifest() {
  make_secret grapevine org1 peer3 grapevine-0.grapevine grapevine0.org1.example.com
  sed "s/imagePullPolicy: IfNotPresent/imagePullPolicy: Never/; s/image: grapevine/image: grapevine:$version/" packaging/kubernetes.yaml |
    quietly kubectl apply -f -
  join grapevine-0
  await_ready grapevine-0
  has_setting grapevine-0 'ledger.state.totalQueryLimit = 100000 (default)'
  quietly kubectl delete statefulset/grapevine --cascade=foreground
  echo "pass: the peer of kubernetes.yaml becomes ready when it has joined"
}

# await_program RELEASE PROGRAM
await_program() {
  quietly kubectl rollout status --timeout 10m "statefulset/$1"
  await_ready "$1-0"
  [ "$(kubectl exec "$1-0" -- grapevine version 2>/dev/null)" = "$("$2" version 2>/dev/null)" ] || fail "$1-0 does not run $2"
}

# has_setting POD LINE
has_setting() {
  local settings
  settings=$(kubectl exec "$1" -- grapevine node check --settings) || true # The running peer has the ports.
  grep -qxF "$2" <<<"$settings" || fail "$1 lacks '$2': $settings"
}

# Neither release declares a channel, so the second one is ready only with the volume of the first.
adopt_claim() {
  make_secret earlier org2 peer1 earlier-0
  cat >earlier.yaml <<END
mspId: Org2MSP
peers: [{secret: earlier}]
image: {pullPolicy: Never}
drain: {delaySeconds: 0}
END
  quietly helm install earlier packaging/chart --values earlier.yaml
  join earlier-0
  await_ready earlier-0
  diff -B <(helm get manifest earlier) <(helm template earlier packaging/chart --values earlier.yaml) || fail "helm template gives other objects"
  quietly helm uninstall earlier
  quietly kubectl wait --timeout 5m --for delete pod/earlier-0
  quietly helm install adopted packaging/chart --values earlier.yaml \
    --set 'storage.existingClaim=ledgers-earlier-0,peerServiceType=NodePort,peers[0].nodePort=30051,startupProbe.failureThreshold=30'
  await_ready adopted-0
  quietly helm upgrade adopted packaging/chart --reuse-values
  quietly helm uninstall adopted
  echo "pass: a new release serves the channel of an existing claim"
}

# Org2 declares nothing, so it can endorse later only if its volume has survived.
upgrade_from_0_7() {
  local id notes
  echo '{"address": "org2-basic:9999", "dial_timeout": "30s"}' >connection.json
  echo '{"type": "ccaas", "label": "basic"}' >metadata.json
  tar czf code.tar.gz connection.json
  tar czf org2.tgz metadata.json code.tar.gz
  id=basic:$(sha256sum org2.tgz | cut -c-64)
  make_peer_secret org2-peer0 org2 0
  quietly helm install org2 "$work/0.7/packaging/chart" --values - <<END
mspId: Org2MSP
peers: [{secret: org2-peer0, externalEndpoint: "peer0.org2.example.com:7051"}]
config: {grapevine: {compatibility: "0.7"}}
image: {repository: previous, pullPolicy: Never}
resources: {requests: {cpu: 100m}}
storage: {size: 10240Mi}
drain: {delaySeconds: 0}
chaincodes: [{name: basic, image: basic, packageId: "$id", resources: {requests: {cpu: 100m}}}]
monitoring: {dashboard: true}
END
  join org2-0
  await_ready org2-0  # The join goes to the pod, which its Service may not reach yet.
  act_as_administrator org2
  quietly grapevine peer lifecycle chaincode install org2.tgz
  quietly grapevine peer lifecycle chaincode approveformyorg -C mychannel -n basic -v 1 --sequence 1 --package-id "$id" \
    -o orderer.example.com:7050 --tls --cafile "$PWD/orderer-ca.pem"
  await_program org2 "$GRAPEVINE_PREVIOUS"
  notes=$(helm upgrade org2 packaging/chart --kube-as-user deployer --reuse-values --set image.repository=grapevine)
  [[ $notes != *WARNING* ]] || fail "org2 gets: $notes"
  await_program org2 "$grapevine"
  [[ $(grapevine peer lifecycle chaincode queryinstalled) == *"$id"* ]] || fail "org2 lacks its package"
  echo "pass: a release of 0.7's chart upgrades with its values, volume and package id, without the right to read pods"
}

# The user and groups are such as OpenShift assigns.
first_transaction() {
  quietly kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
  make_peer_secret peer0 org1 0
  make_peer_secret peer1 org1 1
  page_block 'A first transaction' yaml | sed -e "/TLS CA/{r /dev/fd/4" -e 'd}' >org1.yaml 4< <(sed '/-----/d; s/^/    /' orderer-ca.pem)
  cat >>org1.yaml <<END
config: {peer: {gossip: {useLeaderElection: true, orgLeader: false}}}
image: {pullPolicy: Never}
resources: {requests: {cpu: 100m}}
podSecurityContext: {runAsUser: 1000680000, runAsGroup: 0, fsGroup: 1000680000}
serviceAccount: {create: true}
gateway: {maxConnectionAgeSeconds: 30}
$(page_block 'Backup and restore' yaml)
END
  quietly kubectl apply -f - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
  act_as_administrator org1
  run_page 'A first transaction'
  echo "pass: the page's $(grep -c '^[^ ]' "$work/page.sh") commands lead to a transaction, under Pod Security \"restricted\""
}

# From here on Org1 endorses in Java. The entry has another name, so only the fetched package has the approved id.
move_chaincode_into_pods() {
  run_page 'An approved package'
  sed -i '/^chaincodes:/,+1d' org1.yaml
  page_block "A chaincode in each peer's pod" yaml |
    sed "s/basic.example.com/org1-basic/; s/ID/basic:$(sha256sum basic.tgz | cut -c-64)/" >>org1.yaml
  replaces_pods upgrade --kube-as-user deployer
  [ "$(kubectl get deployments -o name)" = deployment.apps/org2-basic ] || fail "Org1 still has a shared chaincode"
}

start_load() {
  local pod
  for pod in org1-0 org1-1 org2-0; do
    daemon "$pod" kubectl logs --follow "$pod"
    await_line "$pod" "chaincode 'basic' .* is executed here"
  done
  exec 3> >(exec node "$work/app/load.js" "$crypto" 2000 "$(height org1-0 mychannel)" >"$work/logs/load.log" 2>&1)
  await_line load '^(running|FAIL)'
}

# load_says TEXT: waits for that result of the clients, and prints it.
load_says() {
  await_line load "^(pass: $1|FAIL)"
  ! grep -A 3 ^FAIL "$work/logs/load.log" || fail "the clients have failed"
  grep "^pass: $1" "$work/logs/load.log"
}

# ended SITUATION
ended() {
  (echo "$1" >&3) || true  # Clients that have failed no longer read.
  load_says "$1"
}

rolling_restart() {
  replaces_pods kubectl rollout restart statefulset/org1
  ended 'a rolling restart, with an elected leader and a Java chaincode'
}

add_channel() {
  quietly kubectl create configmap blocks --from-file second.block
  sed -i -e '/name: mychannel/a\  - {name: second, block: second.block}' -e '/useLeaderElection/d; s/^files: ./&{configMap: blocks}, /' org1.yaml
  replaces_pods upgrade
  [ "$(height org1-0 second)" -gt 300 ] || fail "org1-0 is ready without the second channel's history"
  ended 'a second channel with history is added, and leaders become static'
}

upgrade_beside_unready_peer() {
  local answer pod
  pod=$(uid pod/org1-1)
  quietly kubectl delete secret/peer0 pod/org1-0
  if answer=$(upgrade --set podLabels.changed=yes 2>&1); then fail "an upgrade stops the last ready peer"; fi
  [[ $answer == *'would stop org1-1'* ]] || fail "the upgrade says: $answer"
  quietly upgrade --set readPods=false --kube-as-user deployer --dry-run=server
  quietly upgrade --set podLabels.changed=yes,updateStrategy=OnDelete
  ended 'an upgrade begins while one of two peers is unready'
  [ "$(uid pod/org1-1)" = "$pod" ] || fail "the last ready peer was replaced"
}

# The Secret of org1-0 is still missing, and the new peer's TLS files have cert-manager's names.
add_peer() {
  local tls=$crypto/peerOrganizations/org1.example.com/peers/peer2.org1.example.com/tls
  make_peer_secret peer2 org1 2
  quietly kubectl patch secret peer2 -p '{"data": {"server.crt": null, "server.key": null, "ca.crt": null}}'
  quietly kubectl create secret generic peer2-tls --from-file "tls.crt=$tls/server.crt,tls.key=$tls/server.key,$tls/ca.crt"
  sed -i '/secret: peer1/a\  - {secret: peer2, tlsSecret: peer2-tls, externalEndpoint: "peer2.org1.example.com:7051"}' org1.yaml
  quietly upgrade
  quietly kubectl wait --timeout 10m --for jsonpath=.status.updatedReplicas=3 statefulset/org1
  await_ready org1-2
  await_ready org1-1
  ended 'a peer is added, and another one restarts, while a Secret is missing'
}

lose_volume() {
  local claim
  claim=$(uid pvc/ledgers-org1-0)
  make_peer_secret peer0 org1 0
  run_page 'A lost volume'
  await_ready org1-0
  [ "$(uid pvc/ledgers-org1-0)" != "$claim" ] || fail "org1-0 has kept its volume"
  [ "$(height org1-0 second)" -gt 300 ] || fail "org1-0 is ready without the second channel's history"
  quietly grapevine peer chaincode query -C mychannel -n basic -c '{"Args": ["Write", "restored"]}'
  ended 'a peer that has lost its volume serves again'
}

stop_load() {
  exec 3>&-
  load_says 'none of'
}

# The second backup is refused if the restored peer lacks anything.
back_up_and_restore() {
  run_page 'Backup and restore'
  page_block 'Backup and restore' bash 2 >restore.part
  page_block 'Offline commands for one peer' bash | sed -e '/rebuild-dbs/{r restore.part' -e 'd}' >restore.sh
  quietly bash -euxo pipefail restore.sh
  await_ready org1-0
  quietly kubectl exec org1-0 -- sh -c 'test -d old/ledgersData'
  quietly grapevine peer chaincode query -C mychannel -n basic -c '{"Args": ["Write", "restored"]}'
  run_page 'Backup and restore'
  echo "pass: the page's procedures for a backup and a restore"
}

maintain_volumes() {
  local answer pod
  pod=$(uid pod/org1-2)
  echo 'storage: {size: 200Gi}' >>org1.yaml
  if answer=$(upgrade 2>&1); then fail "the size of a claim template has changed"; fi
  [[ $answer == *storage.size*--cascade=orphan* ]] || fail "a larger volume gets: $answer"
  run_page 'A larger volume'
  run_page 'Offline commands for one peer'
  quietly upgrade --wait
  await_ready org1-0
  [ "$(uid pod/org1-2)" = "$pod" ] || fail "the procedures have restarted another peer"
  echo "pass: the page's procedures for a larger volume and for offline commands"
}

# sync_as_gitops OPTION...
sync_as_gitops() {
  run_page GitOps
  helm template org1 packaging/chart -f org1.yaml "$@" | quietly kubectl apply -f -
}

revert_update() {
  local pod
  pod=$(uid pod/org1-1)
  sync_as_gitops --set image.tag=typo
  daemon failures kubectl get events --watch --field-selector involvedObject.name=org1-2
  await_line failures ErrImageNeverPull
  sync_as_gitops
  quietly kubectl rollout status --timeout 10m statefulset/org1
  [ "$(uid pod/org1-1)" = "$pod" ] || fail "a bad update or its revert has restarted another peer"
  echo "pass: with the page's procedure for GitOps, a revert replaces the broken pod"
}

mkdir -p "$work/operator/bin"
cd "$work/operator"
ln -s "$source/packaging" .
ln -s "$grapevine" bin/grapevine
PATH=$PWD/bin:$PATH
start_containerd
make_images
start_kubernetes
start_orderer
make_deployer
try_manifest
adopt_claim
upgrade_from_0_7
first_transaction
move_chaincode_into_pods
start_load
rolling_restart
add_channel
upgrade_beside_unready_peer
add_peer
lose_volume
stop_load
back_up_and_restore
maintain_volumes
revert_update
[ -z "$(kubectl get events --field-selector reason=Pulling -o name)" ] || fail "an image was pulled"
