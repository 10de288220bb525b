// A chaincode that tells what it sees. It finds its libraries further up.
'use strict';
const { Contract } = require('fabric-contract-api');

class Probe extends Contract {
  async Create(ctx, key) {
    await ctx.stub.putState(key, Buffer.from('stored'));
  }

  async Has(ctx, key) {
    return (await ctx.stub.getState(key)).length > 0;
  }

  async Caller({ clientIdentity, stub }) {
    const attributes = Object.entries(clientIdentity.attrs).filter(([name]) => !name.startsWith('hf.'));
    return { mspId: clientIdentity.getMSPID(), channel: stub.getChannelID(), ...Object.fromEntries(attributes) };
  }

  async Toggle(ctx, key) {
    await ctx.stub.putState(key, Buffer.from(String(await this.Has(ctx, key))));
  }

  async Increment(ctx, key) {
    const value = String(Number(await ctx.stub.getState(key)) + 1);
    await ctx.stub.putState(key, Buffer.from(value));
    return value;
  }

  async Find(ctx) {
    await ctx.stub.getQueryResult('{"selector":{}}');
  }

  async Time(ctx) {
    return ctx.stub.getDateTimestamp().getTime();
  }

  async StoreYear(ctx) {
    await ctx.stub.putState('year', Buffer.from(String(new Date().getFullYear())));
  }

  async Say(ctx, line) {
    console.error(line);
  }
}

module.exports.contracts = [Probe];
