question: What does it cost the orderers if gossip is off and every peer gets its blocks from them?
answer: They send each block {ordererCopies} times. All peers have it after {block}.
organizations:
  org1: {peers: 20, supply: orderers}
  org2: {peers: 20, supply: orderers}
expect: {block99: 1s}
