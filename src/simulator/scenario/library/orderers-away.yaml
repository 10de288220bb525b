question: The whole ordering service is away for five minutes. How soon do peers get blocks again?
answer: All had everything {catchUp} after the last block.
organizations: {org1: 4, org2: 4}
blocks: {count: 40, every: 10s}
events:
  - {at: 15s, stop: orderers, for: 5m}
expect: {catchUp: 1m}
