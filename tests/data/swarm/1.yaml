question: Do private lists stay whole while awaited values expire?
answer: All was well {recovery} after the partition.
strict: true
organizations:
  org1: {peers: 1, supply: leader}
  org2: {peers: 1, supply: leader}
applications:
  calls: [privateTransfer, privateList]
  every: 1s
  collection: [org1, org2]
  blockToLive: 11
  maxPeerCount: 0
blocks: 0
events:
  - {at: 10s, cut: org1, from: org2, for: 40s}
expect: {recovery: 2m}
