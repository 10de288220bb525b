question: A site loses power, and all peers come back a minute later. How long until every peer has every block?
answer: All had everything {comeBack} after the power was back, without a leader for {leaderless}.
organizations: {org1: 6, org2: 6}
blocks: 60
events:
  - {at: 20s, powerLoss: all, for: 1m}
expect: {comeBack: 1m}
