question: What do the orderers send if two relays of each organisation stand between them and its peers?
answer: They send each block {ordererCopies} times. All peers have it after {block}.
organizations:
  org1: {peers: 20, supply: relays, relays: 2}
  org2: {peers: 20, supply: relays, relays: 2}
expect: {block99: 1s, ordererCopies: 4}
