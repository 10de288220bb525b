question: The same network as consortium, with Fabric's rules for gossip. Is a peer taken for dead?
answer: In two minutes that happened {fabricDeaths} times. The busiest peer sent {peerBytes}.
organizations:
  org1: {peers: 1, gossip: fabric}
  org2: {peers: 1, gossip: fabric}
  org3: {peers: 1, gossip: fabric}
  org4: {peers: 1, gossip: fabric}
  org5: {peers: 1, gossip: fabric}
  org6: {peers: 1, gossip: fabric}
  org7: {peers: 1, gossip: fabric}
  org8: {peers: 1, gossip: fabric}
  org9: {peers: 1, gossip: fabric}
  org10: {peers: 1, gossip: fabric}
  org11: {peers: 1, gossip: fabric}
  org12: {peers: 1, gossip: fabric}
  org13: {peers: 1, gossip: fabric}
  org14: {peers: 1, gossip: fabric}
  org15: {peers: 1, gossip: fabric}
  org16: {peers: 1, gossip: fabric}
  org17: {peers: 1, gossip: fabric}
  org18: {peers: 1, gossip: fabric}
  org19: {peers: 1, gossip: fabric}
  org20: {peers: 1, gossip: fabric}
blocks: 0
duration: 2m
