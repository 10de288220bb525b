question: Can hostile peers, 30% of all, stop the others or deceive them?
answer: >-
  All honest peers have a block after {block}, 99 of 100 blocks after {block99}. {wrongChains} have a forged block,
  {presumedDead} were taken for dead.
organizations: {org1: 7, org2: 7}
events:
  - {at: 0s, hostile: 30%}
expect: {block99: 5s, presumedDead: 0}
