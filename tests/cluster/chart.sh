#!/usr/bin/env bash
# chart.sh FOLDER: checks what the Helm chart makes of its values, without a cluster. It writes into FOLDER.
set -euo pipefail
fail() { echo "FAIL: $*" >&2; exit 1; }
# The package must have the monitoring files, to which the chart's folder only links.
helm package "$(dirname "$0")/../../packaging/chart" --destination "$1" >/dev/null 2>&1 || fail "the chart cannot be packaged"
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
refuses 'chaincodes[0].name=basic,chaincodes[0].image=basic' "missing property 'packageId'"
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
echo "pass: the chart refuses wrong values, and has the alerts and the dashboard"
