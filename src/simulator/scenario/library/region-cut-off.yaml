question: A region is cut off for two minutes. Do the others notice, and how long does it need to catch up?
answer: The region had caught up {comeBack} after it was back. The others had a new block after {block}, 99 of 100 after {block99}.
organizations: {org1: 6, org2: 6}
regions: {europe: [org1, orderers], asia: org2}
links:
  - {between: [europe, asia], latency: 80ms}
blocks: 150
events:
  - {at: 10s, cut: asia, for: 2m}
expect: {comeBack: 1m, block99: 2s}
