question: Is everything well again after any faults?
answer: All was well {recovery} after the last one.
strict: true
organizations:
  org1: {peers: 2, supply: packaged, fabric: 1, peerCore: {peer0: {peer.gossip.useLeaderElection: false, peer.gossip.orgLeader: true, peer.gossip.state.enabled: false, peer.deliveryclient.blockGossipEnabled: false}}}
orderers: 3
consensus: raft
channels:
  mychannel: [org1]
applications:
  calls: [open, transfer, balance, privateList]
  every: 1s
  collection: [org1]
  blockToLive: 0
  maxPeerCount: 1
  requiredPeerCount: 1
  slow: 10%
  hasty: 30%
blocks: {count: 100, every: 300ms, size: 100 B}
events:
  - {at: 2.8s, reset: peer1.org1}
  - {at: 19.1s, lag: leaders, by: 100ms, for: 20.3s}
  - {at: 24s, damage: leader.org1, for: 300ms}
  - {at: 16s, losePrivate: mychannel}
  - {at: 800ms, readOnlyStart: peer0.org1, for: 17.1s}
  - {at: 9.4s, failingStores: peer1.org1, for: 11s}
expect: {recovery: 2m, unprovokedDeaths: 0, pullerWait: 15s, followerWait: 40s}
