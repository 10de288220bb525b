question: How fast do all peers of one site have a block?
answer: All have it after {block}, and 99 of 100 blocks after {block99}. The orderers send each block {ordererCopies} times.
organizations: {org1: 10, org2: 10}
expect: {block99: 1s}
