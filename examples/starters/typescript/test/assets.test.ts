// The test starts a network of its own, and gives each case the same ledger.
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { message, type Network, type Snapshot, start, type User } from 'grapevine-fabric';

describe('a bicycle', () => {
  let network: Network;
  let alice: ReturnType<User['contract']>;
  let withBicycle: Snapshot;

  const assetsOf = async (name: string, attributes?: Record<string, string>, org?: string) =>
    (await network.user(name, attributes, { org })).contract('assets');
  const owner = async () => Buffer.from(await alice.evaluateTransaction('Owner', 'bicycle')).toString();

  before(async () => {
    // With `quiet`, the chaincode's output appears only if a case fails.
    network = await start({ chaincodes: { assets: '.' }, couchdb: true, quiet: true });
    alice = await assetsOf('alice');
    await alice.submitTransaction('Create', 'bicycle');
    withBicycle = await network.snapshot();
  });
  beforeEach(() => network.revert(withBicycle));
  after(() => network?.stop());

  it('is given away by its owner', async () => {
    await alice.submitTransaction('Transfer', 'bicycle', 'Org2MSP/bob');
    assert.equal(await owner(), 'Org2MSP/bob');
    assert.equal(Buffer.from(await alice.evaluateTransaction('OwnedBy', 'Org2MSP/bob')).toString(), '["bicycle"]');
  });

  for (const { who, org, name, role } of [
    { who: 'another user', org: 'Org1MSP', name: 'eve', role: 'clerk' },
    { who: 'a namesake in another organisation', org: 'Org2MSP', name: 'alice', role: 'clerk' },
    { who: 'a notary of another organisation', org: 'Org2MSP', name: 'nora', role: 'notary' },
  ]) {
    it(`cannot be taken by ${who}`, async () => {
      const assets = await assetsOf(name, { role }, org);
      await assert.rejects(assets.submitTransaction('Transfer', 'bicycle', `${org}/${name}`), (error) =>
        message(error).includes(`${org}/${name} does not own bicycle`));
      assert.equal(await owner(), 'Org1MSP/alice');
    });
  }

  it('is transferred by a notary', async () => {
    const notary = await assetsOf('nora', { role: 'notary' });
    await notary.submitTransaction('Transfer', 'bicycle', 'Org1MSP/carol');
    assert.equal(await owner(), 'Org1MSP/carol');
  });
});
