// Each test begins in the same state, and none waits for time.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { after, before, beforeEach, describe, it } = require('node:test');
const { contract, close } = require('./connect')();

const text = (bytes) => Buffer.from(bytes).toString();
const ownerOf = async (id) => JSON.parse(text(await contract.evaluateTransaction('Read', id))).owner;

describe('assets', () => {
  before(async () => {
    await contract.submitTransaction('Create', 'bicycle', 'Tom');
    execFileSync('grapevine', ['dev', 'save', 'with-bicycle']);
  });
  beforeEach(() => execFileSync('grapevine', ['dev', 'restore', 'with-bicycle']));
  after(close);

  it('change hands', async () => {
    assert.equal(text(await contract.submitTransaction('Transfer', 'bicycle', 'Ann')), 'Tom');
    assert.equal(await ownerOf('bicycle'), 'Ann');
  });

  it('cannot be created twice', async () => {
    await assert.rejects(contract.submitTransaction('Create', 'bicycle', 'Eve'), (error) =>
      error.details[0].message.includes('the asset bicycle exists already'));
    assert.equal(await ownerOf('bicycle'), 'Tom');
  });

  it('have private prices', async () => {
    await contract.submit('SetPrice', { arguments: ['bicycle'], transientData: { price: '250' } });
    assert.equal(text(await contract.evaluateTransaction('ReadPrice', 'bicycle')), '250');
  });
});
