
  # up.sh appends this to configtx.yaml if RAFT_CLUSTER=1. Elections have Fabric's default timeouts.
  TwoOrgsRaftChannel:
    <<: *ChannelDefaults
    Application:
      <<: *ApplicationDefaults
      Organizations:
        - *Org1
        - *Org2
    Orderer:
      <<: *OrdererDefaults
      EtcdRaft:
        Consenters:
          - Host: 127.0.0.1
            Port: @ORDERER1_PORT@
            ClientTLSCert: &Tls1 ../crypto/ordererOrganizations/orderer1.example.com/orderers/orderer.orderer1.example.com/tls/server.crt
            ServerTLSCert: *Tls1
          - Host: 127.0.0.1
            Port: @ORDERER2_PORT@
            ClientTLSCert: &Tls2 ../crypto/ordererOrganizations/orderer2.example.com/orderers/orderer.orderer2.example.com/tls/server.crt
            ServerTLSCert: *Tls2
          - Host: 127.0.0.1
            Port: @ORDERER3_PORT@
            ClientTLSCert: &Tls3 ../crypto/ordererOrganizations/orderer3.example.com/orderers/orderer.orderer3.example.com/tls/server.crt
            ServerTLSCert: *Tls3
      Organizations:
        - Name: Orderer1MSP
          ID: Orderer1MSP
          MSPDir: ../crypto/ordererOrganizations/orderer1.example.com/msp
          Policies:
            Readers: {Type: Signature, Rule: "OR('Orderer1MSP.member')"}
            Writers: {Type: Signature, Rule: "OR('Orderer1MSP.member')"}
            Admins:  {Type: Signature, Rule: "OR('Orderer1MSP.admin')"}
          OrdererEndpoints:
            - 127.0.0.1:@ORDERER1_PORT@
        - Name: Orderer2MSP
          ID: Orderer2MSP
          MSPDir: ../crypto/ordererOrganizations/orderer2.example.com/msp
          Policies:
            Readers: {Type: Signature, Rule: "OR('Orderer2MSP.member')"}
            Writers: {Type: Signature, Rule: "OR('Orderer2MSP.member')"}
            Admins:  {Type: Signature, Rule: "OR('Orderer2MSP.admin')"}
          OrdererEndpoints:
            - 127.0.0.1:@ORDERER2_PORT@
        - Name: Orderer3MSP
          ID: Orderer3MSP
          MSPDir: ../crypto/ordererOrganizations/orderer3.example.com/msp
          Policies:
            Readers: {Type: Signature, Rule: "OR('Orderer3MSP.member')"}
            Writers: {Type: Signature, Rule: "OR('Orderer3MSP.member')"}
            Admins:  {Type: Signature, Rule: "OR('Orderer3MSP.admin')"}
          OrdererEndpoints:
            - 127.0.0.1:@ORDERER3_PORT@
