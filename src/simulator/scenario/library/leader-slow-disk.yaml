question: Does a slow disk of the leader slow down its whole organisation?
answer: With half a second for each access to the leader's disk all peers, the leader among them, have a block after {block}.
organizations: {org1: 8}
events:
  - {at: 0s, slowDisk: leader.org1, by: 500ms}
expect: {standStill: 5s, presumedDead: 0}
