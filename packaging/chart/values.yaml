# The values of a release called org1 (docs/operate/kubernetes.md). Only mspId and peers are required.

mspId: ""

# One entry for each peer; the first one is the pod and Service org1-0. Add and remove entries at the end only, because
# the volumes are numbered in the same way.
peers: []
#  - secret: peer0                                  # has cert.pem, key.pem, ca.pem, server.crt, server.key and ca.crt
#    externalEndpoint: peer0.org1.example.com:7051  # where other organisations reach the Service org1-0
#    address: org1-0:7051                           # where the organisation's own peers do; this is the default
#    annotations: {}                                # of that Service

# The Secrets also have intermediate.pem, the certificate of the CA that has issued cert.pem.
intermediateCa: false

# The organisation's peers outside of this release.
bootstrap: []

# Keys of core.yaml, which replace the chart's. For example: {ledger: {state: {stateDatabase: CouchDB}}}
config: {}
# Further variables of the peers, as in a container's `env`.
env: []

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
  repository: grapevine
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# The Service org1-gateway leads applications to the ready peers.
gateway:
  type: ClusterIP
  annotations: {}
# The type of the Service of each peer. With ClusterIP, other organisations need a proxy that passes TLS through.
peerServiceType: ClusterIP

drain:
  delaySeconds: 10    # must exceed the time that the cluster and its load balancers take to remove an endpoint
  timeoutSeconds: 30  # for running calls
# An update waits so long after a peer is ready, so that other organisations know it before the next one stops.
minReadySeconds: 10
maxUnavailable: 1  # of the disruption budget

storage:
  size: 100Gi
  className: ""  # empty: the cluster's default
resources:
  requests: {cpu: 500m, memory: 512Mi}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}  # empty: peers prefer different nodes

# Chaincodes as services. The connection.json of this one has the address org1-basic:9999.
# A service runs one package, so an upgrade without a gap needs a second entry until its definition is committed.
chaincodes: []
#  - name: basic
#    image: basic:1.0
#    packageId: basic_1.0:9ff02d...  # from `peer lifecycle chaincode calculatepackageid`
#    replicas: 1                     # with one, draining its node interrupts the chaincode for all peers
#    env: []
#    resources: {}

monitoring:
  serviceMonitor: false  # These two need the Prometheus operator.
  alerts: false
  dashboard: false       # a ConfigMap with the label that Grafana's sidecar looks for
  labels: {}             # of all three, for the selectors of your Prometheus
