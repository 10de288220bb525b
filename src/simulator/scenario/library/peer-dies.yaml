question: One of ten idle peers is killed. How long do the others go on listing it?
answer: The first noticed after {firstDetection}, and the last after {detection}.
organizations: {org1: 10}
blocks: 0
duration: 1m
events:
  - {at: 30s, crash: peer3.org1}
expect: {detection: 4s, falseDeaths: 0}
