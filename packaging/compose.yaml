# A Grapevine peer of Org1 for Compose: docker compose -f packaging/compose.yaml up
# msp/ and tls/ beside this file are as for any peer; user 705 reads them: chown -R 705 msp tls
# To join a channel, declare it below, or run:
# docker compose -f packaging/compose.yaml exec -T grapevine grapevine channel join -b /dev/stdin < mychannel.block
services:
  grapevine:
    image: grapevine
    pull_policy: never  # built here if it is missing
    build:
      context: ..
      dockerfile: packaging/Containerfile
    hostname: grapevine0.org1.example.com
    restart: unless-stopped
    stop_grace_period: 45s
    environment:
      CORE_PEER_ID: grapevine0.org1.example.com
      CORE_PEER_LOCALMSPID: Org1MSP
      CORE_PEER_ADDRESS: grapevine0.org1.example.com:7051
      CORE_PEER_GOSSIP_EXTERNALENDPOINT: grapevine0.org1.example.com:7051
      CORE_PEER_GOSSIP_BOOTSTRAP: peer0.org1.example.com:7051
      # The peer pulls its own blocks and pushes none, which is safe beside Fabric 3 (docs/operate/beside-fabric.md#gossip-settings).
      CORE_PEER_GOSSIP_USELEADERELECTION: "false"
      CORE_PEER_GOSSIP_ORGLEADER: "true"
      CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED: "false"
      # CORE_GRAPEVINE_CHANNELS: "[{name: mychannel, orderers: ['orderer.example.com:7050'], caCertsFile: tls/orderer-ca.pem}]"
    volumes:
      - ./msp:/etc/grapevine/msp:ro
      - ./tls:/etc/grapevine/tls:ro
      - ledgers:/var/lib/grapevine
    ports:
      - "7051:7051"
    healthcheck:
      test: [CMD, grapevine, node, status]  # add --ready for services that wait until it has joined and caught up

volumes:
  ledgers:
