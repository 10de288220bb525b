# A false height stayed in force after its peer had gone.
question: Is everything well again after any faults?
answer: All was well {recovery} after the last one.
strict: true
organizations:
  org1: {peers: 1, supply: orderers, core: {peer.gossip.state.checkInterval: 2s, grapevine.gossip.rescue: true, peer.gossip.aliveTimeInterval: 1s, peer.gossip.aliveExpirationTimeout: 10s}}
orderers: 3
consensus: raft
channels:
  mychannel: [org1]
links: [{loss: 2%}]
blocks: {count: 40, every: 1s, size: 20 kB}
events:
  - {at: 2.4s, forget: peer0.org1}
  - {at: 11.3s, reset: orderers, every: 2.1s}
  - {at: 34.9s, forget: all}
  - {at: 11.7s, cut: leaders, for: 500ms}
  - {at: 8.2s, cut: leader.org1, from: org1, for: 800ms}
  - {at: 28.9s, forget: peer0.org1}
  - {at: 6.2s, hostile: 1, for: 1.8s}
  - {at: 16.4s, forget: peer0.org1}
  - {at: 1.7s, cut: 2, for: 2.5s}
expect: {recovery: 2m, unprovokedDeaths: 0}
