question: Does an update of the channel's configuration hold up blocks?
answer: 99 of 100 blocks are at all peers after {block99}, the slowest after {blockSlowest}.
organizations: {org1: 5, org2: 5}
events:
  - {at: 10.5s, configure: mychannel}
  - {at: 20.5s, configure: mychannel}
expect: {blockSlowest: 5s, presumedDead: 0}
