// A chaincode with a function for each mistake that `grapevine dev --check` finds in another way than in Go.
'use strict';
const os = require('node:os');
const { Contract } = require('fabric-contract-api');

let calls = 0;

const put = (ctx, key, value) => ctx.stub.putState(key, Buffer.from(String(value)));

class Unsteady extends Contract {
  // This one does the jobs of the others without their mistakes.
  async Stamp(ctx, key) {
    await ctx.stub.getState(key);
    await put(ctx, key, ctx.stub.getDateTimestamp().toISOString());
    await put(ctx, 'price', (1234.5).toLocaleString('en-GB'));
    ctx.stub.setEvent('stamped', Buffer.from(key));
  }

  async Year(ctx) {
    await put(ctx, 'year', new Date().getUTCFullYear());
  }

  async LocalDay(ctx) {
    await put(ctx, 'day', ctx.stub.getDateTimestamp().getDate());
  }

  async Price(ctx) {
    await put(ctx, 'price', (1234.5).toLocaleString());
  }

  async Host(ctx) {
    await put(ctx, 'by', os.hostname());
  }

  async Random(ctx) {
    await put(ctx, 'ticket', require('node:crypto').randomUUID());
  }

  async Count(ctx) {
    await put(ctx, 'calls', ++calls);
  }

  async Share(ctx, owner) {
    this.owner = owner;
    await ctx.stub.getState(owner);
    await put(ctx, 'owner', this.owner);
  }

  async TwoEvents(ctx) {
    for (const name of ['paid', 'shipped']) ctx.stub.setEvent(name, Buffer.from('order 7'));
  }

  async Forget(ctx) {
    put(ctx, 'first', 1).then(() => put(ctx, 'second', 2)).catch(() => {});
  }

  async Call(ctx, chaincode, name) {
    const response = await ctx.stub.invokeChaincode(chaincode, [name], '');
    if (response.status !== 200) throw new Error(response.message);
  }
}

module.exports.contracts = [Unsteady];
