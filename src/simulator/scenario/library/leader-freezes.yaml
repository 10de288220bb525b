question: The virtual machine of the leader stands still for 20 seconds, as when it is moved. What do the others notice?
answer: They got no block for {standStill}. For {rivals} there were two leaders afterwards.
organizations: {org1: 5}
events:
  - {at: 10s, freeze: leader.org1, for: 20s}
expect: {standStill: 30s, rivals: 15s}
