// A chaincode as a service: each transaction reads and writes its argument as a key, and emits it as an event.
'use strict';
const { Shim } = require('fabric-shim');

const chaincode = {
  Init: async () => Shim.success(),
  async Invoke(stub) {
    const [key] = stub.getFunctionAndParameters().params;
    await stub.getState(key);
    await stub.putState(key, Buffer.from('written'));
    stub.setEvent('Written', Buffer.from(key));
    return Shim.success();
  },
};

Shim.server(chaincode, { ccid: process.env.CHAINCODE_ID, address: process.env.CHAINCODE_SERVER_ADDRESS }).start();
