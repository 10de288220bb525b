question: How long does a new peer need for a chain of 1,000 blocks?
answer: It had all of them after {comeBack}.
organizations: {org1: 5}
blocks: {count: 1000, every: 50ms}
events:
  - {at: 50s, join: peer4.org1}
expect: {comeBack: 1m}
