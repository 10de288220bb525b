# A repair from an orderer cannot restore the commit hash of a block that came from another peer.
question: Do applications notice the fault of a machine that has a spare?
answer: All was well {recovery} after it.
strict: true
blocks: 0
orderers: 3
consensus: raft
organizations:
  org1: {peers: 2, supply: orderers}
  org2: {peers: 2, supply: leader}
applications:
  calls: [open, open, transfer, list, privateTransfer, privateList]
  collection: [org1, org2]
  requiredPeerCount: 1
  maxPeerCount: 2
  every: 3s
  for: 28821ms
events:
  - {at: 8386ms, powerLoss: peer1.org2, for: 10435ms}
expect: {recovery: 2m}
