// The chaincode that calls.test.js calls from the browser.
'use strict';
const { Contract } = require('fabric-contract-api');

class Lots extends Contract {
  async Create(ctx, id, farm) {
    await ctx.stub.putState(id, Buffer.from(JSON.stringify({ farm })));
    ctx.stub.setEvent('Created', Buffer.from(id));
    return { id, farm, owner: ctx.clientIdentity.getID().match(/CN=([^:/]+)/)[1] };
  }

  async Count(ctx, query) {
    const keys = [];
    for await (const { key } of ctx.stub.getQueryResult(query)) keys.push(key);
    return keys.length;
  }

  // Returns all of its input in hexadecimal.
  Echo(ctx) {
    return [...ctx.stub.getBufferArgs(), ...[...ctx.stub.getTransient()].sort().flat()].map((bytes) => Buffer.from(bytes).toString('hex')).join('-');
  }

  '<img src=x>'() {}
}

// TypeScript's decorators record the same. Without them, the parameters are numbered as those of Create.
const text = (name) => ({ name, schema: { type: 'string' } });
Reflect.defineMetadata('fabric:transactions', [{ name: 'Create', tag: ['SUBMIT'], parameters: [text('arg0'), text('arg1')] },
  { name: 'Count', tag: ['EVALUATE'], parameters: [text('query')] }, { name: 'Echo' }, { name: '<img src=x>' }], Lots.prototype);

exports.contracts = [Lots];
