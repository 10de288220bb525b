// The function `read` of bench/go/workcc, as a chaincode service on the shim for Node.js.
// usage: node workcc.js PACKAGE_ID LISTEN_ADDRESS
'use strict';
const shim = require('fabric-shim');

const key = (i) => `a${(Math.imul(i, 2654435761) >>> 0).toString(16).padStart(8, '0')}`;

const chaincode = {
  Init: async () => shim.success(),
  async Invoke(stub) {
    const { fcn, params } = stub.getFunctionAndParameters();
    if (fcn !== 'read') return shim.error(`unknown function ${fcn}`);
    const [first, count] = params.map(Number);
    for (let i = first; i < first + count; i++) {
      if ((await stub.getState(key(i))).length === 0) return shim.error(`no asset ${i}`);
    }
    return shim.success();
  },
};

shim.server(chaincode, { ccid: process.argv[2], address: process.argv[3] }).start();
