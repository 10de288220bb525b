question: A ship has a satellite link with a round trip of 1.2 s. Does its peer get blocks and private data?
answer: All peers have a block after {block}. The line carried {lineBytes} for 6 MB, and living peers were taken for dead {falseDeaths} times.
organizations: {shore: 3, ship: 1}
privateData: [shore, ship]
lines:
  - {site: ship, bandwidth: 5 Mbit/s, upload: 1 Mbit/s, latency: 600ms}
blocks: {count: 10, every: 5s, size: 500 kB, privateSize: 100 kB}
expect: {block99: 10s, falseDeaths: 0}
