question: The peers of one organisation cannot be dialled from outside. Do they get blocks, and does any peer take them for dead?
answer: All peers have a block after {block}; {presumedDead} were taken for dead.
organizations: {org1: 5, org2: 5}
links:
  - {from: org1, to: org2, connects: no}
expect: {block99: 1s, presumedDead: 0}
