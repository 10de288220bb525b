question: What happens when an organisation of 50 peers joins at once?
answer: >-
  The last of the 50 had all blocks after {comeBack}. Meanwhile the others had a new block after {block}, and 99 of 100
  blocks after {block99}.
organizations: {org1: 5, org2: 5, org3: 50}
blocks: 60
events:
  - {at: 10s, join: org3}
expect: {comeBack: 1m, presumedDead: 0}
