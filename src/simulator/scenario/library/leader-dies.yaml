question: How long is an organisation without new blocks when the machine of its leader dies?
answer: Its peers got no block for {standStill}, and had no leader for {leaderless}.
organizations: {org1: 5}
events:
  - {at: 10s, powerLoss: leader.org1}
expect: {standStill: 30s, leaderless: 25s}
