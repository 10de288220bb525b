question: Three organisations run applications while peers drain, lag and hang. Which calls fail?
answer: Of {calls} calls, {failedCalls} failed, and {unprovokedFailures} failed or were late without needing a faulty machine.
organizations: {org1: 2, org2: 1, org3: 1}
applications: {every: 2s, collection: [org1, org2], blockToLive: 20}
blocks: 0
events:
  - {at: 5s, drain: peer0.org1, for: 15s}
  - {at: 10s, lag: org2, by: 2s, for: 15s}
  - {at: 20s, freeze: org3, for: 10s}
  - {at: 35s, crash: org3, for: 5s}
