// An asset's owner can transfer it, and so can a user of Org1MSP with the attribute role=notary.
'use strict';
const { X509Certificate } = require('node:crypto');
const { Contract } = require('fabric-contract-api');

const NOTARY_MSP = 'Org1MSP';

// Each organisation's CA can issue any name and any attribute, so both count only together with the MSP id.
function caller(ctx) {
  const { subject } = new X509Certificate(ctx.clientIdentity.getIDBytes()).toLegacyObject();
  return `${ctx.clientIdentity.getMSPID()}/${subject.CN}`;
}

function isNotary(ctx) {
  return ctx.clientIdentity.getMSPID() === NOTARY_MSP && ctx.clientIdentity.assertAttributeValue('role', 'notary');
}

async function read(ctx, id) {
  const json = await ctx.stub.getState(id);
  if (json.length === 0) throw new Error(`there is no ${id}`);
  return JSON.parse(json.toString());
}

async function write(ctx, asset, event) {
  const json = Buffer.from(JSON.stringify(asset));
  await ctx.stub.putState(asset.id, json);
  ctx.stub.setEvent(event, json);
}

class Assets extends Contract {
  async Create(ctx, id) {
    if ((await ctx.stub.getState(id)).length > 0) throw new Error(`${id} exists already`);
    await write(ctx, { id, owner: caller(ctx) }, 'Created');
  }

  async Owner(ctx, id) {
    return (await read(ctx, id)).owner;
  }

  async OwnedBy(ctx, owner) {
    const ids = [];
    for await (const { key } of ctx.stub.getQueryResult(JSON.stringify({ selector: { owner } }))) ids.push(key);
    return ids;
  }

  async Transfer(ctx, id, newOwner) {
    const asset = await read(ctx, id);
    if (asset.owner !== caller(ctx) && !isNotary(ctx)) throw new Error(`${caller(ctx)} does not own ${id}`);
    if (!/^[^/]+\/./.test(newOwner)) throw new Error('write the new owner with an MSP id, as in Org2MSP/bob');
    await write(ctx, { ...asset, owner: newOwner }, 'Transferred');
  }
}

module.exports.contracts = [Assets];
