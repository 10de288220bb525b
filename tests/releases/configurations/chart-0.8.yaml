grapevine:
  chaincodes: null
  channels: null
  drain:
    delay: 10s
    timeout: 30s
metrics:
  provider: prometheus
operations:
  listenAddress: 0.0.0.0:9443
peer:
  address: org1-0:7051
  deliveryclient:
    blockGossipEnabled: false
  fileSystemPath: /var/lib/grapevine
  gossip:
    bootstrap:
    - org1-1:7051
    externalEndpoint: ""
    orgLeader: true
    pvtData:
      pullRetryThreshold: 60s
      pushAckTimeout: 3s
      reconciliationEnabled: true
    sendBuffSize: 200
    state:
      enabled: true
    useLeaderElection: false
  id: org1-0
  listenAddress: 0.0.0.0:7051
  localMspId: Org1MSP
  mspConfigPath: msp
  tls:
    cert:
      file: tls/server.crt
    enabled: true
    key:
      file: tls/server.key
    rootcert:
      file: tls/ca.crt
