question: One orderer after the other dies and comes back. Do the peers notice?
answer: They got no block for {standStill} at most.
organizations: {org1: 4, org2: 4}
blocks: 90
events:
  - {at: 10s, crash: orderers, every: 25s, for: 20s}
expect: {standStill: 15s}
