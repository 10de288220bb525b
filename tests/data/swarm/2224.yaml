question: Is everything well again after any faults?
answer: All was well {recovery} after the last one.
strict: true
organizations:
  org1: {peers: 2, supply: relays, peerCore: {peer1: {peer.gossip.useLeaderElection: false, peer.gossip.orgLeader: true, peer.gossip.state.enabled: false, peer.deliveryclient.blockGossipEnabled: false}}, core: {peer.deliveryclient.reConnectBackoffThreshold: 5s}}
orderers: 2
consensus: raft
channels:
  mychannel: [org1]
  other: org1
applications:
  calls: [transfer, privateTransfer, transfer, list, privateList]
  every: 1s
  collection: [org1]
  blockToLive: 0
  maxPeerCount: 0
  slow: 10%
  hasty: 5%
blocks: 0
events:
  - {at: 35s, drain: peer0.org1, for: 3.2s}
  - {at: 14.8s, losePrivate: mychannel}
expect: {recovery: 2m, unprovokedDeaths: 0}
