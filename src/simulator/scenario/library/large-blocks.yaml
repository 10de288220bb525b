question: How long do blocks of 2 MB take to 12 peers over lines of 100 Mbit/s?
answer: All have a block after {block}. The busiest peer sent {peerBytes} for 10 blocks.
organizations: {org1: 6, org2: 6}
links:
  - {bandwidth: 100 Mbit/s}
blocks: {count: 10, every: 5s, size: 2 MB}
expect: {block99: 10s}
