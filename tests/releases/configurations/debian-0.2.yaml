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
    useLeaderElection: true                             # the same as on the organisation's other peers
    orgLeader: false
    sendBuffSize: 200
    state: {enabled: true}
    pvtData: {pullRetryThreshold: 60s, pushAckTimeout: 3s, reconciliationEnabled: true}

operations:
  listenAddress: 127.0.0.1:9443                         # /healthz, /troubles, /metrics
metrics:
  provider: prometheus
