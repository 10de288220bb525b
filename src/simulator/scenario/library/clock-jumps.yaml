question: The clock of one peer is an hour ahead for a minute. Is it shut out?
answer: The longest that a peer got no block was {standStill}; {presumedDead} peers were taken for dead.
organizations: {org1: 5, org2: 5}
blocks: 90
events:
  - {at: 10s, clock: peer1.org1, by: 1h, for: 1m}
expect: {standStill: 30s, presumedDead: 0}
