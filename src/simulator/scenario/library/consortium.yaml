question: Twenty organisations have one peer each, and nothing fails. Is a peer taken for dead? Compare consortium-fabric.
answer: In two minutes that happened {falseDeaths} times. The busiest peer sent {peerBytes}.
organizations:
  org1: 1
  org2: 1
  org3: 1
  org4: 1
  org5: 1
  org6: 1
  org7: 1
  org8: 1
  org9: 1
  org10: 1
  org11: 1
  org12: 1
  org13: 1
  org14: 1
  org15: 1
  org16: 1
  org17: 1
  org18: 1
  org19: 1
  org20: 1
blocks: 0
duration: 2m
expect: {falseDeaths: 0, settled: 30s}
