# The settings of the image; variables (CORE_PEER_ID=...) override them. They are the ones that Fabric's image has, and a Fabric peer
# runs with this file, too: it may find it in a volume when the image is changed back. docs/reference/configuration.md explains the keys.
peer:
  id: jdoe
  networkId: dev
  localMspId: SampleOrg
  localMspType: bccsp
  mspConfigPath: msp
  fileSystemPath: /var/hyperledger/production
  address: 0.0.0.0:7051
  listenAddress: 0.0.0.0:7051
  authentication: {timewindow: 15m}
  BCCSP:
    Default: SW
    SW: {Hash: SHA2, Security: 256}
  tls:
    enabled: false
    cert: {file: tls/server.crt}
    key: {file: tls/server.key}
    rootcert: {file: tls/ca.crt}
    clientRootCAs: {files: [tls/ca.crt]}
  client: {connTimeout: 3s}
  gateway: {enabled: true, endorsementTimeout: 30s, broadcastTimeout: 30s}
  discovery: {enabled: true, authCacheEnabled: true, authCacheMaxSize: 1000, authCachePurgeRetentionRatio: 0.75}
  deliveryclient: {blockGossipEnabled: false}
  limits:
    concurrency: {endorserService: 2500, deliverService: 2500, gatewayService: 500}
  gossip:
    bootstrap: 127.0.0.1:7051
    useLeaderElection: false
    orgLeader: true
    maxBlockCountToStore: 10
    sendBuffSize: 200
    state: {enabled: false}
    pvtData:
      pullRetryThreshold: 60s
      pushAckTimeout: 3s
      btlPullMargin: 10
      reconciliationEnabled: true
      transientstoreMaxBlockRetention: 20000
      implicitCollectionDisseminationPolicy: {requiredPeerCount: 0, maxPeerCount: 1}
  handlers:
    authFilters: [{name: DefaultAuth}, {name: ExpirationCheck}]  # Fabric 2.5 would not start with TimeWindowCheck; level 0.7 checks without it
    decorators: [{name: DefaultDecorator}]
    endorsers: {escc: {name: DefaultEndorsement}}
    validators: {vscc: {name: DefaultValidation}}

vm:
  endpoint: unix:///var/run/docker.sock
  docker:
    tls: {enabled: false, ca: {file: docker/ca.crt}, cert: {file: docker/tls.crt}, key: {file: docker/tls.key}}
    hostConfig:
      NetworkMode: host
      Memory: 2147483648
      LogConfig: {Type: json-file, Config: {max-size: 50m, max-file: "5"}}

chaincode:
  mode: net
  builder: $(DOCKER_NS)/fabric-ccenv:$(TWO_DIGIT_VERSION)
  golang: {runtime: "$(DOCKER_NS)/fabric-baseos:$(TWO_DIGIT_VERSION)"}
  java: {runtime: "$(DOCKER_NS)/fabric-javaenv:2.5"}
  node: {runtime: "$(DOCKER_NS)/fabric-nodeenv:2.5"}
  externalBuilders:
    - {name: ccaas_builder, path: /opt/hyperledger/ccaas_builder, propagateEnvironment: [CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG]}
  installTimeout: 300s
  startuptimeout: 300s
  executetimeout: 30s
  system: {_lifecycle: enable, cscc: enable, lscc: enable, qscc: enable}
  logging: {level: info, shim: warning}
  runtimeParams: {useWriteBatch: true, useGetMultipleKeys: true}

ledger:
  state:
    stateDatabase: goleveldb
    totalQueryLimit: 100000
    couchDBConfig: {couchDBAddress: "127.0.0.1:5984", maxRetries: 3, maxRetriesOnStartup: 10, requestTimeout: 35s, cacheSize: 64}
  history: {enableHistoryDatabase: true}
  snapshots: {rootDir: /var/hyperledger/production/snapshots}

operations:
  listenAddress: 127.0.0.1:9443
metrics:
  provider: disabled
  statsd: {network: udp, address: "127.0.0.1:8125", writeInterval: 10s}
