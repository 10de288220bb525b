// An asset's owner can transfer it, and so can a user of Org1MSP with the attribute role=notary.
import { X509Certificate } from 'node:crypto';
import { Context, Contract, Returns, Transaction } from 'fabric-contract-api';

interface Asset {
  id: string;
  owner: string;
}

const NOTARY_MSP = 'Org1MSP';

// Each organisation's CA can issue any name and any attribute, so both count only together with the MSP id.
function caller(ctx: Context): string {
  const { subject } = new X509Certificate(ctx.clientIdentity.getIDBytes()).toLegacyObject();
  return `${ctx.clientIdentity.getMSPID()}/${subject.CN}`;
}

function isNotary(ctx: Context): boolean {
  return ctx.clientIdentity.getMSPID() === NOTARY_MSP && ctx.clientIdentity.assertAttributeValue('role', 'notary');
}

async function read(ctx: Context, id: string): Promise<Asset> {
  const json = await ctx.stub.getState(id);
  if (json.length === 0) throw new Error(`there is no ${id}`);
  return JSON.parse(Buffer.from(json).toString()) as Asset;
}

async function write(ctx: Context, asset: Asset, event: string): Promise<void> {
  const json = Buffer.from(JSON.stringify(asset));
  await ctx.stub.putState(asset.id, json);
  ctx.stub.setEvent(event, json);
}

class Assets extends Contract {
  @Transaction()
  async Create(ctx: Context, id: string): Promise<void> {
    if ((await ctx.stub.getState(id)).length > 0) throw new Error(`${id} exists already`);
    await write(ctx, { id, owner: caller(ctx) }, 'Created');
  }

  @Transaction(false)
  @Returns('string')
  async Owner(ctx: Context, id: string): Promise<string> {
    return (await read(ctx, id)).owner;
  }

  @Transaction(false)
  @Returns('string[]')
  async OwnedBy(ctx: Context, owner: string): Promise<string[]> {
    const ids = [];
    for await (const { key } of ctx.stub.getQueryResult(JSON.stringify({ selector: { owner } }))) ids.push(key);
    return ids;
  }

  @Transaction()
  async Transfer(ctx: Context, id: string, newOwner: string): Promise<void> {
    const asset = await read(ctx, id);
    if (asset.owner !== caller(ctx) && !isNotary(ctx)) throw new Error(`${caller(ctx)} does not own ${id}`);
    if (!/^[^/]+\/./.test(newOwner)) throw new Error('write the new owner with an MSP id, as in Org2MSP/bob');
    await write(ctx, { ...asset, owner: newOwner }, 'Transferred');
  }
}

export const contracts = [Assets];
