question: With a BFT ordering service, one orderer keeps new blocks to itself. How long does it deceive the peers?
answer: They got no block for {standStill} at most.
organizations: {org1: 4}
orderers: 4
consensus: BFT
blocks: 90
events:
  - {at: 10s, withhold: orderer0}
expect: {standStill: 1m}
