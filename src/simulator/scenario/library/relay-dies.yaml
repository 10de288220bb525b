question: One of two relays dies. How long do the peers behind it wait for blocks?
answer: They got no block for {standStill}.
organizations:
  org1: {peers: 8, supply: relays, relays: 2}
events:
  - {at: 10s, crash: peer0.org1, for: 20s}
expect: {standStill: 1m}
