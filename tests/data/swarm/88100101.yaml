# A join fails while the stores do, and is repeated some seconds after they work again.
question: Is everything well again after any faults?
answer: All was well {recovery} after the last one.
strict: true
organizations:
  org1: {peers: 2, supply: leader, fabric: 1, leader: grapevine, core: {peer.gossip.pvtData.pullRetryThreshold: 10s}}
orderers: 3
consensus: raft
channels:
  mychannel: [org1]
applications:
  calls: [transfer, list, protect, height, privateTransfer, privateBalance]
  every: 1s
  collection: [org1]
  blockToLive: 11
  maxPeerCount: 3
  slow: 10%
  hasty: 30%
blocks: 0
events:
  - {at: 24.9s, leave: 2, channel: mychannel, for: 19.9s}
  - {at: 2.4s, powerLoss: orderers, every: 3.7s, for: 1.8s}
  - {at: 18.3s, failingStores: all, for: 1m8.1s}
expect: {recovery: 2m, unprovokedDeaths: 0, pullerWait: 15s, followerWait: 40s}
