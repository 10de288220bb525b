// The chaincode of ../go in JavaScript.
const shim = require('fabric-shim');

shim.start({
  Init: async () => shim.success(),
  async Invoke(stub) {
    const {fcn, params} = stub.getFunctionAndParameters();
    if (fcn === 'get') return shim.success(await stub.getState(params[0]));
    await stub.putState(params[0], Buffer.from(params[1]));
    return shim.success();
  },
});
