question: A middlebox resets the connections of one peer after the other. Is a block late?
answer: 99 of 100 blocks are at all peers after {block99}, the slowest after {blockSlowest}.
organizations: {org1: 5, org2: 5}
events:
  - {at: 5s, reset: all, every: 2s}
expect: {standStill: 10s, presumedDead: 0}
