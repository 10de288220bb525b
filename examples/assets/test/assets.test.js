// Each test begins in the same state, and none waits for time. docs/develop/testing.md describes the library.
'use strict';
const assert = require('node:assert/strict');
const path = require('node:path');
const { after, before, beforeEach, describe, it } = require('node:test');
const { start } = require('grapevine-fabric');
const connect = require('./connect');

const text = (bytes) => Buffer.from(bytes).toString();
const ownerOf = async (contract, id) => JSON.parse(text(await contract.evaluateTransaction('Read', id))).owner;

describe('assets', () => {
  let network, assets, withBicycle;

  before(async () => {
    network = await start({ chaincodes: { assets: path.join(__dirname, '..') } });
    assets = (await network.user('tom')).contract('assets');
    await assets.submitTransaction('Create', 'bicycle', 'Tom');
    withBicycle = await network.snapshot();
  });
  beforeEach(() => network.revert(withBicycle));
  after(() => network?.stop());

  it('change hands', async () => {
    assert.equal(text(await assets.submitTransaction('Transfer', 'bicycle', 'Ann')), 'Tom');
    assert.equal(await ownerOf(assets, 'bicycle'), 'Ann');
  });

  it('cannot be created twice', async () => {
    await assert.rejects(assets.submitTransaction('Create', 'bicycle', 'Eve'), (error) =>
      error.details[0].message.includes('the asset bicycle exists already'));
    assert.equal(await ownerOf(assets, 'bicycle'), 'Tom');
  });

  it('have private prices', async () => {
    await assets.submit('SetPrice', { arguments: ['bicycle'], transientData: { price: '250' } });
    assert.equal(text(await assets.evaluateTransaction('ReadPrice', 'bicycle')), '250');
  });

  it('are seen by an application of the other organisation', async (t) => {
    const application = connect(await network.env('Org2'));
    t.after(application.close);
    assert.equal(await ownerOf(application.contract, 'bicycle'), 'Tom');
  });
});
