question: The disk of the leader is full for a minute. What becomes of its organisation?
answer: The longest that a peer got no block was {standStill}; all had everything {catchUp} after the last block.
organizations: {org1: 5}
blocks: 90
events:
  - {at: 10s, fullDisk: leader.org1, for: 1m}
expect: {catchUp: 1m}
