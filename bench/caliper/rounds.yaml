# Caliper's benchmark file for docs/operate/caliper.md. The modules are those of caliper-benchmarks.
test:
  name: fixed-rate
  workers: {number: 1}
  rounds:
    - label: create
      txNumber: 200
      rateControl: {type: fixed-rate, opts: {tps: 5}}
      workload:
        module: benchmarks/api/fabric/workloads/create-asset.js
        arguments: {byteSize: 100}
    - label: read
      txNumber: 200
      rateControl: {type: fixed-rate, opts: {tps: 5}}
      workload:
        module: benchmarks/api/fabric/workloads/get-asset.js
        arguments: {byteSize: 100, assets: 200, noSetup: true}
