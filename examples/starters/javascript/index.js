// An asset's owner can transfer it, and so can a user with the attribute role=notary.
'use strict';
const { Contract } = require('fabric-contract-api');

const caller = (ctx) => /CN=([^/:]+)/.exec(ctx.clientIdentity.getID())[1];

class Assets extends Contract {
  async Create(ctx, id) {
    if ((await ctx.stub.getState(id)).length > 0) throw new Error(`${id} exists already`);
    await ctx.stub.putState(id, Buffer.from(caller(ctx)));
  }

  async Owner(ctx, id) {
    const owner = await ctx.stub.getState(id);
    if (owner.length === 0) throw new Error(`there is no ${id}`);
    return owner.toString();
  }

  async Transfer(ctx, id, newOwner) {
    const isOwner = (await this.Owner(ctx, id)) === caller(ctx);
    if (!isOwner && !ctx.clientIdentity.assertAttributeValue('role', 'notary')) {
      throw new Error(`${caller(ctx)} does not own ${id}`);
    }
    await ctx.stub.putState(id, Buffer.from(newOwner));
  }
}

module.exports.contracts = [Assets];
