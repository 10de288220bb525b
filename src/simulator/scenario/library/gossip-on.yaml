question: What does gossip spare the orderers? The same network as gossip-off, with one leader for each organisation.
answer: They send each block {ordererCopies} times. All peers have it after {block}.
organizations: {org1: 20, org2: 20}
expect: {block99: 1s, ordererCopies: 2}
