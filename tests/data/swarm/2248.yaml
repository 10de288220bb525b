question: Is everything well again after any faults?
answer: All was well {recovery} after the last one.
strict: true
organizations:
  org1: {peers: 2, supply: orderers, core: {peer.gossip.publishStateInfoInterval: 8s}}
  org2: {peers: 1, supply: leader, core: {peer.gossip.aliveTimeInterval: 2s, peer.gossip.state.checkInterval: 2s}}
  org3: {peers: 2, supply: leader, core: {peer.gossip.aliveTimeInterval: 2s, grapevine.gossip.rescue: true}}
orderers: 3
consensus: raft
channels:
  mychannel: [org1, org2, org3]
  other: org1
applications:
  calls: [transfer, privateTransfer, transfer, list, privateTransfer, privateBalance, privateList, purge]
  every: 3s
  collection: [org2, org3]
  blockToLive: 0
  maxPeerCount: 3
  requiredPeerCount: 1
  slow: 50%
  hasty: 5%
blocks: 0
events:
  - {at: 32.7s, damage: peer1.org3, for: 2s}
  - {at: 29.8s, losePrivate: mychannel}
  - {at: 7.5s, withhold: orderer2, for: 500ms}
expect: {recovery: 2m, unprovokedDeaths: 0}
