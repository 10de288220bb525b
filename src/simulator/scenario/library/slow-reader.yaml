question: One peer takes only two messages a second. Does it slow down the others?
answer: Half of the blocks were with all peers, the slow one too, within {block}. {catchUp} after the last one, all had everything.
organizations: {org1: 8}
events:
  - {at: 5s, slowReader: peer7.org1, by: 500ms, for: 30s}
expect: {catchUp: 1m}
