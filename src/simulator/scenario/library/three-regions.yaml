question: How fast do all peers have a block if there are 80 ms between their three regions?
answer: All have it after {block}, and 99 of 100 blocks after {block99}.
organizations: {org1: 6, org2: 6, org3: 6}
regions: {europe: [org1, orderers], america: org2, asia: org3}
links:
  - {between: [europe, america, asia], latency: 80ms}
expect: {block99: 2s, presumedDead: 0}
