question: One region is behind a line with 300 ms, 2% loss and 5 Mbit/s, as over a satellite. Does it keep up?
answer: All peers have a block after {block}, 99 of 100 blocks after {block99}. {presumedDead} peers were taken for dead.
organizations: {org1: 4, org2: 4}
regions: {site: [org1, orderers], ship: org2}
links:
  - {between: [site, ship], latency: 300ms, loss: 2%, bandwidth: 5 Mbit/s}
expect: {block99: 10s, presumedDead: 0}
