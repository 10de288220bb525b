peer:
  id: peer2.org1.example.com
  networkId: lab
  address: 127.0.0.1:21071
  localMspId: Org1MSP
vm:
  docker:
    hostConfig:
      NetworkMode: host
      Dns: [10.0.0.53]
      DnsSearch: [example.com]
      ExtraHosts: ["db:10.0.0.5"]
      CapAdd: [CAP_NET_RAW]
      CapDrop: [CAP_CHOWN, CAP_MKNOD]
      SecurityOpt: [no-new-privileges]
      IpcMode: private
      PidMode: host
      UTSMode: host
      ReadonlyRootfs: true
      LogConfig:
        Type: json-file
        Config: {max-size: 50m, max-file: "5"}
      CgroupParent: chaincodes
      Memory: 2147483648
      MemorySwap: -1
      MemorySwappiness: 10
      OomKillDisable: true
      CpuShares: 512
      CpuPeriod: 100000
      CpuQuota: 50000
      CpusetCPUs: 0
      CpusetMEMs: 0
chaincode:
  java:
    runtime: lab-javaenv
  logging:
    format: "%{color}%{time:2006-01-02 15:04:05.000 MST} [%{module}] %{shortfunc} -> %{level:.4s} %{id:03x}%{color:reset} %{message}"
