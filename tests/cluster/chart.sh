#!/usr/bin/env bash
# chart.sh FOLDER: checks what the Helm chart makes of its values, without a cluster. It writes into FOLDER.
set -euo pipefail
fail() { echo "FAIL: $*" >&2; exit 1; }
source=$(dirname "$0")/../..
[ -z "$(find "$source/packaging/chart" -type l)" ] || fail "the chart has a symbolic link, which Flux drops"
version=$(sed -n 's/^appVersion: //p' "$source/packaging/chart/Chart.yaml")
"$source/scripts/release.sh" check "v$version"
helm package "$source/packaging/chart" --destination "$1" >/dev/null 2>&1 || fail "the chart cannot be packaged"
chart=$(ls "$1"/grapevine-*.tgz)
render() { helm template org1 "$chart" --set 'mspId=Org1MSP,peers[0].secret=a,peers[1].secret=b' --set "$1" 2>&1; }

refuses() { # refuses VALUE TEXT
  local answer
  if answer=$(render "$1"); then fail "the chart accepts $1"; fi
  [[ $answer == *"$2"* ]] || fail "$1 gets: $answer"
}
refuses mspId= /mspId
refuses replicas=2 "'replicas' not allowed"
refuses 'peers[1].secret=a' "two peers have the secret 'a'"
refuses 'peers[0].externalEndpoint=peer0.example.com' /peers/0/externalEndpoint
refuses drain.delaySeconds=5s /drain/delaySeconds
refuses 'chaincodes[0].name=basic' "missing property 'image'"
refuses 'channels[0].name=a' "'a' needs a block, a snapshot or orderers.addresses"
refuses 'channels[0].name=a,channels[0].block=b,channels[0].snapshot=c' /channels/0
refuses orderers.ca=ca.pem /orderers/ca
refuses monitoring.serviceMonitor=true,config.operations.tls.enabled=true 'needs a client certificate'
refuses config.operations.tls.enabled=true,config.operations.tls.clientAuthRequired=true "refuse Kubernetes' probes"
refuses 'env[0].name=CORE_OPERATIONS_TLS_ENABLED,env[0].value=yes' 'cannot follow CORE_OPERATIONS_TLS_ENABLED'
refuses config.grapevine.drain.timeout=120s 'set drain.delaySeconds'
basic="chaincodes[0].name=basic,chaincodes[0].image=basic,chaincodes[0].packageId=basic:$(printf %064d 0)"
refuses "$basic,${basic//'[0]'/[1]}" "two have the name 'basic'"

budgets() { render "$1" | grep -c 'kind: PodDisruptionBudget'; }
[ "$(budgets "$basic") $(budgets "$basic,chaincodes[0].replicas=2")" = '1 2' ] ||
  fail "a chaincode must have a disruption budget exactly if it has several pods"

objects=$(render monitoring.serviceMonitor=true,monitoring.alerts=true,monitoring.dashboard=true)
for text in 'kind: ServiceMonitor' 'kind: PodDisruptionBudget' 'alert: GrapevinePeerDown' '"title": "Time to endorse'; do
  [[ $objects == *"$text"* ]] || fail "the chart's objects lack: $text"
done
[[ $(render monitoring.dashboard=false) != *monitoring.coreos.com* ]] || fail "the defaults need the Prometheus operator"

has() { # has VALUES TEXT...
  local objects text
  objects=$(render "$1") || fail "$1 gets: $objects"
  for text in "${@:2}"; do [[ $objects == *"$text"* ]] || fail "with $1, the objects lack: $text"; done
}
has monitoring.serviceMonitor=true,monitoring.alerts=true 'count(grapevine_ready{namespace="default",job="org1-peers"})' \
  'job="org1-peers",state!="serving"}'
has 'chaincodes[0].name=a,chaincodes[0].image=a,chaincodes[0].package=a.tgz,channels[0].name=b,channels[0].snapshot=/b' \
  'package: /etc/grapevine/files/a.tgz' 'snapshot: /b'
has 'extraVolumes[0].name=v,extraVolumeMounts[0].mountPath=/v,extraContainers[0].name=c,commonLabels.team=t,serviceAccount.name=s' \
  'name: v' 'mountPath: /v' 'name: c' 'team: t' 'serviceAccountName: s'
has 'securityContext.readOnlyRootFilesystem=false,secretKeys.msp/admincerts/a=admin' 'readOnlyRootFilesystem: false' org1-1/msp/admincerts/a
has config.peer.deliveryclient.blockGossipEnabled=false 'blockGossipEnabled: false'
has image.tag= 'blockGossipEnabled: false' "image: grapevine:$version"
has config.peer.gossip.useLeaderElection=true,config.peer.gossip.orgLeader=false 'blockGossipEnabled: true'
election='env[0].name=CORE_PEER_GOSSIP_USELEADERELECTION,env[0]'
has "$election.value=T" 'blockGossipEnabled: true'
has "$election.value=F" 'blockGossipEnabled: false'
has "$election.valueFrom.configMapKeyRef.key=elects" 'blockGossipEnabled: true'
objects=$(render config.peer.deliveryClient.blockGossipEnabled=true)
[[ $objects != *'blockGossipEnabled: false'* ]] || fail "the chart repeats a key that the values spell differently"
objects=$(render 'assignedUser=true,chaincodes[0].name=a,chaincodes[0].image=a')
[[ $objects != *runAsUser* ]] || fail "a user is set although the cluster assigns it"

lacks() { # lacks VALUES TEXT
  local objects
  objects=$(render "$1") || fail "$1 gets: $objects"
  [[ $objects != *"$2"* ]] || fail "with $1, the objects have: $2"
}
has "$basic" 'kind: NetworkPolicy' '        matchLabels: {"app.kubernetes.io/instance":"org1","app.kubernetes.io/name":"grapevine"}'
lacks "$basic,chaincodes[0].networkPolicy=false" NetworkPolicy
lacks 'hostAliases[0].ip=127.0.0.1' hostnames
lacks monitoring.serviceMonitor=true,monitoring.alerts=true,monitoring.alertScope=all 'job="org1-peers"'
has 'peerServiceType=NodePort,peers[1].nodePort=30051,gateway.type=LoadBalancer,gateway.loadBalancerSourceRanges[0]=192.0.2.0/24' \
  'nodePort: 30051' 192.0.2.0/24
has 'envFrom[0].secretRef.name=variables,readinessProbe.periodSeconds=71,livenessProbe.failureThreshold=72,startupProbe.periodSeconds=73' \
  'name: variables' 'periodSeconds: 71' 'failureThreshold: 72' 'periodSeconds: 73'
refuses gateway.nodePort=30051 'nodePort needs'
refuses storage.existingClaim=old 'a release with one peer'
lacks 'chaincodes[0].name=a,chaincodes[0].package=a.tgz' 'kind: Deployment'
refuses 'chaincodes[0].name=a,chaincodes[0].package=a.tgz,chaincodes[0].inPeerPod=true' "missing property 'image'"
inside='chaincodes[0].name=a,chaincodes[0].image=a,chaincodes[0].inPeerPod=true'
two="$inside,${inside//'[0]'/[1]},chaincodes[1].name=b"
has "$two,chaincodes[1].port=9998,chaincodes[1].volumes[0].name=scratch,initContainers[0].name=own" \
  'address: org1-a:9999' 'address: org1-b:9998' 0.0.0.0:9998 '- org1-b' 'name: scratch' 'name: own' 'restartPolicy: Always'
has "$inside,chaincodes[0].replicas=1" 'kind: Deployment' 'name: chaincode-a'
refuses "$two" "'b' needs another port"
refuses "$inside,chaincodes[0].nodeSelector.a=b" 'remove its nodeSelector'

mkdir -p "$1/parent/charts"
cp "$chart" "$1/parent/charts"
printf 'apiVersion: v2\nname: parent\nversion: 1.0.0\ndependencies:\n' >"$1/parent/Chart.yaml"
for alias in one two; do
  echo "  - {name: grapevine, version: '*', alias: $alias, condition: $alias.enabled}" >>"$1/parent/Chart.yaml"
  echo "$alias: {enabled: true, fullnameOverride: $alias, mspId: M, peers: [{secret: s}], monitoring: {alerts: true}}" >>"$1/parent/values.yaml"
done
objects=$(helm template both "$1/parent")
[[ $objects == *one-gateway*two-gateway* && $objects != *': both'* ]] || fail "two aliases of the chart share names"

# This copy names a registry, as a released chart does. Each value replaces only its own part of the image.
chart=$1/released
cp -r "$source/packaging/chart" "$chart"
sed -i 's|^  repository: .*|  repository: registry.example.com/grapevine|' "$chart/Chart.yaml"
has image.tag= "image: registry.example.com/grapevine:$version"
has image.repository=own "image: own:$version"
has image.tag=mybuild 'image: registry.example.com/grapevine:mybuild'
has 'image.pullPolicy=Always,image.pullSecrets[0]=a' "image: registry.example.com/grapevine:$version"

# The tests of the configuration read the recorded file.
core_file() { render "$1" | sed -n '/org1-0.yaml: |/,/org1-1.yaml: |/s/^    //p'; }
recorded=$source/tests/releases/configurations/chart-0.8.yaml
core_file image.tag= | diff "$recorded" - || fail "the chart's file is not the recorded one"
# The peer only warns of a retired key, so the chart passes it on and changes nothing else.
for value in 0.3 0.7 9.9; do
  has "config.grapevine.compatibility=$value" "compatibility: \"$value\""
  core_file "config.grapevine.compatibility=$value" | grep -v compatibility | diff "$recorded" - ||
    fail "a retired key changes the other settings"
done

# A template of the test passes a StatefulSet with two ready pods to the chart's check.
echo 'allReady: "{{ include "grapevine.allReady" .Values.config }}"' >"$chart/templates/ready.yaml"
all_ready() { # all_ready UPDATE_REVISION CURRENT_PODS UPDATED_PODS ANSWER
  local status
  status=$(printf ',config.status.%s' {replicas,readyReplicas}=2 currentRevision=a "updateRevision=$1" "currentReplicas=$2" "updatedReplicas=$3")
  has "config.spec.replicas=2$status" "allReady: \"$4\""
}
all_ready a 2 2 true
all_ready a 1 1 ''
all_ready b 1 1 true
all_ready b 0 1 ''
echo "pass: the chart refuses wrong values, passes the others on, and works as a dependency"
