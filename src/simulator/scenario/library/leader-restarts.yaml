question: How long is an organisation without new blocks when its leader is restarted in good order?
answer: Its peers got no block for {standStill}, and had no leader for {leaderless}.
organizations: {org1: 5}
events:
  - {at: 10s, restart: leader.org1, for: 10s}
expect: {standStill: 30s, leaderless: 25s}
