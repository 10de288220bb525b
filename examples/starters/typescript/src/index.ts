// An asset's owner can transfer it, and so can a user with the attribute role=notary.
import { Context, Contract, Returns, Transaction } from 'fabric-contract-api';

const caller = (ctx: Context) => /CN=([^/:]+)/.exec(ctx.clientIdentity.getID())?.[1] ?? '';

class Assets extends Contract {
  @Transaction()
  async Create(ctx: Context, id: string): Promise<void> {
    if ((await ctx.stub.getState(id)).length > 0) throw new Error(`${id} exists already`);
    await ctx.stub.putState(id, Buffer.from(caller(ctx)));
  }

  @Transaction(false)
  @Returns('string')
  async Owner(ctx: Context, id: string): Promise<string> {
    const owner = await ctx.stub.getState(id);
    if (owner.length === 0) throw new Error(`there is no ${id}`);
    return Buffer.from(owner).toString();
  }

  @Transaction()
  async Transfer(ctx: Context, id: string, newOwner: string): Promise<void> {
    const isOwner = (await this.Owner(ctx, id)) === caller(ctx);
    if (!isOwner && !ctx.clientIdentity.assertAttributeValue('role', 'notary')) {
      throw new Error(`${caller(ctx)} does not own ${id}`);
    }
    await ctx.stub.putState(id, Buffer.from(newOwner));
  }
}

export const contracts = [Assets];
