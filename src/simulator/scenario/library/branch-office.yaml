question: A branch office shares one line of 2 Mbit/s. Do its two peers keep up, and catch up after a shutdown?
answer: All peers have a block after {block}, and the branch caught up in {comeBack}. The line carried {lineBytes} for 6 MB of blocks.
organizations: {head: 3, branch: 2}
lines:
  - {site: branch, bandwidth: 2 Mbit/s, latency: 20ms, idleTimeout: 30s}
blocks: {count: 20, every: 4s, size: 300 kB}
events:
  - {at: 10s, stop: branch, for: 50s}
expect: {comeBack: 1m30s, presumedDead: 0}
