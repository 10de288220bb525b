// The test starts a network of its own, and gives each case the same ledger.
'use strict';
const assert = require('node:assert/strict');
const { after, before, beforeEach, describe, it } = require('node:test');
const { start } = require('grapevine-fabric');

describe('a bicycle', () => {
  let network, alice, withBicycle;

  const assetsOf = async (name, attributes) => (await network.user(name, attributes)).contract('assets');
  const owner = async () => Buffer.from(await alice.evaluateTransaction('Owner', 'bicycle')).toString();

  before(async () => {
    network = await start({ chaincodes: { assets: '.' } });
    alice = await assetsOf('alice');
    await alice.submitTransaction('Create', 'bicycle');
    withBicycle = await network.snapshot();
  });
  beforeEach(() => network.revert(withBicycle));
  after(() => network?.stop());

  it('is given away by its owner', async () => {
    await alice.submitTransaction('Transfer', 'bicycle', 'bob');
    assert.equal(await owner(), 'bob');
  });

  it('cannot be taken by another user', async () => {
    const eve = await assetsOf('eve');
    await assert.rejects(eve.submitTransaction('Transfer', 'bicycle', 'eve'), (error) =>
      error.details[0].message.includes('eve does not own bicycle'));
    assert.equal(await owner(), 'alice');
  });

  it('is transferred by a notary', async () => {
    const notary = await assetsOf('nora', { role: 'notary' });
    await notary.submitTransaction('Transfer', 'bicycle', 'carol');
    assert.equal(await owner(), 'carol');
  });
});
