# A sibling that had restarted during a wait gave the chaincode's error, which the gateway took as final.
question: Is everything well again after any faults?
answer: All was well {recovery} after the last one.
strict: true
organizations:
  org1: {peers: 2, supply: leader, core: {peer.gossip.useLeaderElection: false, peer.gossip.orgLeader: true, peer.gossip.state.enabled: false, peer.deliveryclient.blockGossipEnabled: false}}
orderers: 3
consensus: raft
channels:
  mychannel: [org1]
applications:
  calls: [privateTransfer, transfer, list, protect, open, height, privateTransfer, privateBalance]
  every: 1s
  collection: [org1]
  blockToLive: 11
  maxPeerCount: 1
  requiredPeerCount: 1
  slow: 0%
  hasty: 5%
blocks: 0
events:
  - {at: 21.4s, losePrivate: mychannel}
  - {at: 3.7s, losePrivate: mychannel}
  - {at: 7s, damage: peer0.org1, for: 24.6s}
expect: {recovery: 2m, unprovokedDeaths: 0, pullerWait: 15s, followerWait: 40s}
