// A chaincode with one function for each mistake that `grapevine dev --check` finds.
'use strict';
const { Contract } = require('fabric-contract-api');

let calls = 0;

const put = (ctx, key, value) => ctx.stub.putState(key, Buffer.from(String(value)));

class Unsteady extends Contract {
  // This one is deterministic.
  async Stamp(ctx, key) {
    await ctx.stub.getState(key);
    await put(ctx, key, ctx.stub.getDateTimestamp().toISOString());
    ctx.stub.setEvent('stamped', Buffer.from(key));
  }

  async Year(ctx) {
    await put(ctx, 'year', new Date().getUTCFullYear());
  }

  async LocalDay(ctx) {
    await put(ctx, 'day', ctx.stub.getDateTimestamp().getDate());
  }

  async Random(ctx) {
    await put(ctx, 'ticket', require('node:crypto').randomUUID());
  }

  async Count(ctx) {
    await put(ctx, 'calls', ++calls);
  }

  async Search(ctx) {
    const rows = await ctx.stub.getQueryResult('{"selector":{"owner":"Tom"}}');
    await rows.close();
    await put(ctx, 'searched', 'yes');
  }

  async Call(ctx, chaincode, name) {
    const response = await ctx.stub.invokeChaincode(chaincode, [name], '');
    if (response.status !== 200) throw new Error(response.message);
  }
}

module.exports.contracts = [Unsteady];
