question: Do applications notice the fault of a machine that has a spare?
answer: All was well {recovery} after it.
strict: true
blocks: 0
orderers: 3
consensus: raft
organizations:
  org1: {peers: 2, supply: leader}
  org2: {peers: 2, supply: packaged}
applications:
  calls: [transfer, privateList]
  collection: [org1, org2]
  requiredPeerCount: 1
  maxPeerCount: 1
  every: 2s
  for: 97954ms
events:
  - {at: 11618ms, cut: peer1.org1, for: 76336ms}
expect: {recovery: 2m, unprovokedDeaths: 0, pullerWait: 15s, followerWait: 40s}
