// A chaincode with a function for each mistake that `grapevine dev --check` finds in another way than in Go.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const { Contract } = require('fabric-contract-api');

let calls = 0;

const put = (ctx, key, value) => ctx.stub.putState(key, Buffer.from(String(value)));
const hide = (ctx, value, collection = '_implicit_org_Org1MSP') => ctx.stub.putPrivateData(collection, 'clerk', Buffer.from(value));
// The chaincode has its own web service, so that the test needs no other.
const service = require('node:http').createServer((_, answer) => answer.end('2')).listen(0, '127.0.0.1');

// These mistakes change no result. A new process takes long to start, so one transaction calls several functions.
const faulty = {
  warranty: (ctx) => put(ctx, 'covered', new Date() < new Date('2100-01-01')),
  draw: (ctx) => put(ctx, 'winner', Math.floor(Math.random())),
  exchange: async (ctx) => put(ctx, 'euro', await (await fetch(`http://127.0.0.1:${service.address().port}`)).text()),
  tariff: (ctx) => put(ctx, 'vat', fs.readFileSync('../go/tariff.txt')),
  ignore: (ctx) => hide(ctx, 'late', 'misspelt').catch(() => {}),
  hire: (ctx) => hide(ctx, '{"id":3,"salary":74650}').then(() => put(ctx, 'hired', '{"id":3,"salary":74650,"on":1}')),
  encode: (ctx) => hide(ctx, 'broken left arm').then(() => put(ctx, 'case', Buffer.from('broken left arm').toString('hex'))),
};
const sound = {
  async warranty(ctx) {
    const start = Date.now();
    await put(ctx, 'covered', ctx.stub.getDateTimestamp() < new Date('2100-01-01'));
    console.log(`${new Date().toISOString()} took ${Date.now() - start}`);
    ctx.logging.getLogger().error('Fabric\'s logger reads the clock');
  },
  draw: (ctx) => put(ctx, 'winner', ctx.stub.getTxID()[0]),
  exchange: async (ctx) => put(ctx, 'euro', `${await ctx.stub.getState('rate')}%`),
  tariff: (ctx) => put(ctx, 'vat', fs.readFileSync('package.json').length),
  ignore: (ctx) => hide(ctx, 'late').catch(() => {}),
  hire: (ctx) => hide(ctx, '{"id":3,"salary":74650}').then(() => put(ctx, 'hired', '{"id":3}')),
  encode: (ctx) => hide(ctx, 'broken left arm').then(() => put(ctx, 'case', Buffer.from('clerk').toString('hex'))),
  peer: (ctx) => ctx.stub.getMspID() === ctx.clientIdentity.getMSPID() ? put(ctx, 'by', ctx.stub.getMspID()) : Promise.reject(new Error('another peer')),
};

class Unsteady extends Contract {
  // This one does the jobs of the others without their mistakes.
  async Stamp(ctx, key) {
    await ctx.stub.getState(key);
    await put(ctx, key, ctx.stub.getDateTimestamp().toISOString());
    await put(ctx, 'names', ['\u00c5sa', 'Bo'].sort((a, b) => a.localeCompare(b, 'en')));
    ctx.stub.setEvent('stamped', Buffer.from(key));
  }

  async Year(ctx) {
    await put(ctx, 'year', new Date().getUTCFullYear());
  }

  async LocalDay(ctx) {
    await put(ctx, 'day', ctx.stub.getDateTimestamp().getDate());
  }

  async Names(ctx) {
    await put(ctx, 'names', ['\u00c5sa', 'Bo'].sort((a, b) => a.localeCompare(b)));
  }

  async Peer(ctx) {
    await put(ctx, 'by', ctx.stub.getMspID());
  }

  async Faulty(ctx, names) {
    for (const name of names.split(',')) await faulty[name](ctx);
  }

  async Sound(ctx) {
    for (const one of Object.values(sound)) await one(ctx);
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
