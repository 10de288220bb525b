# The values of a release called org1 (docs/operate/kubernetes.md). Only mspId and peers are required.

mspId: ""
fullnameOverride: ""  # replaces org1 in all names, as a chart that depends on this one twice must

# One entry for each peer; the first one is the pod and Service org1-0. Add and remove entries at the end only, because
# the volumes are numbered in the same way.
peers: []
#  - secret: peer0                                  # has cert.pem, key.pem, ca.pem, server.crt, server.key and ca.crt
#    tlsSecret: peer0-tls                           # replaces the last three by cert-manager's tls.crt, tls.key and ca.crt
#    externalEndpoint: peer0.org1.example.com:7051  # where other organisations reach the Service org1-0
#    address: org1-0:7051                           # where the organisation's own peers do; this is the default
#    annotations: {}                                # of that Service, which also takes nodePort and loadBalancerSourceRanges

# The Secrets also have intermediate.pem, the certificate of the CA that has issued cert.pem.
intermediateCa: false
# Other or further keys of the Secrets, by their files. For example: {msp/admincerts/admin.pem: admin.pem}
secretKeys: {}

# The channels that each peer joins by itself. Removing an entry deletes nothing.
channels: []
#  - name: mychannel                                 # from orderers.addresses
#  - {name: second, orderers: ["other.example.com:7050"]}
#  - {name: third, block: third.block}               # a key of `files`, or an absolute path
#  - {name: fourth, snapshot: /snapshots/fourth/99}  # a folder of extraVolumeMounts
orderers:
  addresses: []  # These are asked for genesis blocks.
  ca: ""         # the TLS CAs of all orderers above, as PEM; empty: those of the image
# ConfigMaps and Secrets with blocks and packages. For example: [{configMap: blocks}, {secret: packages}]
files: []

# The organisation's peers outside of this release. If they depend on it for blocks, set
# config.peer.deliveryclient.blockGossipEnabled: true (docs/operate/beside-fabric.md#gossip-settings).
bootstrap: []

# Keys of core.yaml, which replace the chart's. For example: {ledger: {state: {stateDatabase: CouchDB}}}
config: {}
# Further variables of the peers, as in a container's `env`.
env: []
# The chart cannot read these variables, so set elections, draining and the TLS of operations in the other values.
envFrom: []

# The config.yaml of the organisation's MSP folders.
mspConfig:
  NodeOUs:
    Enable: true
    ClientOUIdentifier: {OrganizationalUnitIdentifier: client}
    PeerOUIdentifier: {OrganizationalUnitIdentifier: peer}
    AdminOUIdentifier: {OrganizationalUnitIdentifier: admin}
    OrdererOUIdentifier: {OrganizationalUnitIdentifier: orderer}

# The image of packaging/Containerfile. The pull policy applies to chaincodes, too.
image:
  repository: ""  # empty: the released image, or `grapevine` in a chart from the sources or a package
  tag: ""         # empty: the chart's version
  pullPolicy: IfNotPresent
  pullSecrets: []

# The Service org1-gateway leads applications to the ready peers. It also takes nodePort and loadBalancerSourceRanges.
gateway:
  type: ClusterIP
  annotations: {}
  maxConnectionAgeSeconds: 0  # Clients connect again after this time, and so spread over the peers. 0: never.
# The type of the Service of each peer. With ClusterIP, other organisations need a proxy that passes TLS through.
peerServiceType: ClusterIP

drain:
  delaySeconds: 10    # must exceed the time that the cluster and its load balancers take to remove an endpoint
  timeoutSeconds: 30  # for running calls
# An update waits so long after a peer is ready, so that other organisations know it before the next one stops.
minReadySeconds: 10
maxUnavailable: 1  # of the disruption budget
podManagementPolicy: Parallel  # or OrderedReady; see docs/operate/kubernetes.md#gitops
updateStrategy: RollingUpdate  # With OnDelete, only the pods that you delete are updated.
readPods: true  # With false, no upgrade needs the right to read pods, and one may stop the last ready peer.
# These replace the times and thresholds of the peers' probes. For example: {failureThreshold: 30}
readinessProbe: {}
livenessProbe: {}
startupProbe: {}  # empty: none

storage:
  size: 100Gi
  className: ""  # empty: the cluster's default
  existingClaim: ""  # for a release with one peer; several peers take existing claims called ledgers-org1-N
resources:
  requests: {cpu: 500m, memory: 512Mi}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}  # empty: peers prefer different nodes
topologySpreadConstraints: []
priorityClassName: ""
hostAliases: []
podLabels: {}
commonLabels: {}  # of all objects
initContainers: []
extraContainers: []
extraVolumes: []
extraVolumeMounts: []
serviceAccount: {create: false, name: "", annotations: {}, automount: false}

# Pods meet Pod Security "restricted", as user and group 705. These keys replace the chart's for the peers.
podSecurityContext: {}
securityContext: {}
assignedUser: false  # true: the cluster assigns all users and groups, as OpenShift does

# Chaincodes as services. The peers install a package with the label basic and the address org1-basic:9999.
# A service runs one package, so an upgrade without a gap needs a second entry until its definition is committed.
chaincodes: []
#  - name: basic
#    image: basic:1.0                # Omit it if the service of your own package runs elsewhere.
#    inPeerPod: false                # true: each peer's pod runs it, as Java needs; it has other pods only with `replicas`
#    port: 9999                      # part of the package; each chaincode in the peer's pod needs its own
#    package: basic.tgz              # optional: your own package from `files`, if it is approved already, or for indexes or TLS
#    packageId: basic_1.0:9ff02d...  # only if your own package has another label, or you install it by hand
#    podSecurityContext: {}          # With a packageId, the image's user is kept unless this has a key.
#    replicas: 1                     # with one, draining its node interrupts the chaincode for all peers
#    networkPolicy: true             # Only this release's peers reach its pods; your own NetworkPolicy can add others.
#    env: []
#    resources: {requests: {cpu: 100m}}  # the default, unless there is a packageId
# An entry also takes command, args, envFrom, securityContext, volumes, volumeMounts, podLabels, podAnnotations,
# serviceAccountName, nodeSelector, tolerations and affinity.

monitoring:
  serviceMonitor: false  # These two need the Prometheus operator.
  alerts: false
  alertScope: release    # With `all`, or without serviceMonitor, the alerts cover all peers that Prometheus scrapes.
  dashboard: false       # a ConfigMap with the label that Grafana's sidecar looks for
  labels: {}             # of all three, for the selectors of your Prometheus
