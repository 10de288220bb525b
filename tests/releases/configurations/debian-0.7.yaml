# A Grapevine peer. Set the values marked with (!), and put these folders beside this file:
#   msp/   the peer's MSP folder: signcerts, keystore, cacerts, ...
#   tls/   server.crt, server.key, and ca.crt: the CAs of its organisation's TLS certificates
# The user grapevine must be able to read them. `grapevine node check` says what is missing.
# All keys of Fabric's core.yaml may be added.

# The release that these settings were written for. Omitted keys have its defaults: see docs/reference/levels.md.
grapevine.compatibility: "0.7"

peer:
  id: grapevine0.org1.example.com                       # (!)
  localMspId: Org1MSP                                   # (!)
  address: grapevine0.org1.example.com:7051             # (!) where peers of its own organisation reach it
  listenAddress: 0.0.0.0:7051                           # (!) the same port as in address
  mspConfigPath: msp
  fileSystemPath: /var/lib/grapevine
  tls:
    enabled: true
    cert: {file: tls/server.crt}
    key: {file: tls/server.key}
    rootcert: {file: tls/ca.crt}
    clientAuthRequired: false                           # (!) the same as on the organisation's other peers; true if orderers demand client certificates
  gossip:
    bootstrap: [peer0.org1.example.com:7051]            # (!) a few peers of its own organisation
    externalEndpoint: grapevine0.org1.example.com:7051  # (!) where other organisations and applications reach it
    useLeaderElection: false                            # With these two, the peer pulls its own blocks from the orderers.
    orgLeader: true
    sendBuffSize: 200
    state: {enabled: true}
    pvtData: {pullRetryThreshold: 60s, pushAckTimeout: 3s, reconciliationEnabled: true}
  deliveryclient:
    blockGossipEnabled: false                           # Followers and elections need true: see docs/operate/beside-fabric.md#gossip-settings

# The level has these limits, as Fabric's sample file does. All peers of a channel need the same query limit.
#ledger.state.totalQueryLimit: 100000
#peer.gateway.endorsementTimeout: 30s
#peer.gateway.broadcastTimeout: 30s
#chaincode.startuptimeout: 300s

grapevine:
  leaderVariables: true                                 # One variable or key is enough to choose elections.

operations:
  listenAddress: 127.0.0.1:9443                         # /healthz, /troubles, /metrics
metrics:
  provider: prometheus
