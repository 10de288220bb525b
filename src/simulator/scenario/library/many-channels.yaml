question: What do ten channels with the same peers cost instead of one?
answer: All peers have a block after {block}; the network sent {bytes} in {messages} messages.
organizations: {org1: 5, org2: 5}
channels:
  channel0: [org1, org2]
  channel1: [org1, org2]
  channel2: [org1, org2]
  channel3: [org1, org2]
  channel4: [org1, org2]
  channel5: [org1, org2]
  channel6: [org1, org2]
  channel7: [org1, org2]
  channel8: [org1, org2]
  channel9: [org1, org2]
expect: {block99: 2s}
