question: All peers are restarted one after the other. Does any running peer wait for blocks?
answer: The longest that a running peer waited for a block was {standStill}; a restarted one had caught up after {comeBack} at most.
organizations: {org1: 4, org2: 4}
blocks: 180
events:
  - {at: 5s, restart: all, every: 20s, for: 10s}
expect: {standStill: 30s, comeBack: 30s}
