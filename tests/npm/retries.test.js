// Runs the module of docs/develop/retries.md with Fabric's client, over connections that lose answers and transactions.
'use strict';
const assert = require('node:assert/strict');
const { createPrivateKey } = require('node:crypto');
const fs = require('node:fs');
const { after, before, describe, it } = require('node:test');
const { Client, Metadata, credentials, status } = require('@grpc/grpc-js');
const { StatusCode, connect, signers } = require('@hyperledger/fabric-gateway');
const { start } = require('grapevine-fabric');
const { folderWith, probe } = require('./support');

const page = fs.readFileSync(`${process.env.SOURCES}/docs/develop/retries.md`, 'utf8');
const withoutPauses = /```js\n(.*?)```/s.exec(page)[1].replace(/\w+ as pause/, 'setImmediate as pause');

describe("the manual's retry loop", () => {
  let network, user, client, loop;
  before(async () => {
    loop = await import(`${folderWith({ 'loop.mjs': withoutPauses })}/loop.mjs`);
    network = await start({ chaincodes: { probe }, organizations: 1 });
    user = await network.user();
    const env = await network.env();
    client = new Client(env.PEER_ENDPOINT, credentials.createSsl(fs.readFileSync(env.TLS_CERT_PATH)));
  });
  after(() => {
    client?.close();
    return network?.stop();
  });

  const errorWith = (code) => Object.assign(new Error('lost'), { code, metadata: new Metadata() });

  // A call reaches the peer unless `standIn` returns a gRPC code for its method. If `fault` then returns one, that error
  // replaces the answer.
  function gatewayWith(fault, standIn = () => undefined) {
    const makeUnaryRequest = (path, ...rest) => {
      const method = path.split('/').at(-1), reply = rest.pop(), early = standIn(method);
      if (early !== undefined) return reply(early ? errorWith(early) : null, {});
      return client.makeUnaryRequest(path, ...rest, async (error, answer) => {
        const code = await fault(method, answer);
        reply(code ? errorWith(code) : error, answer);
      });
    };
    const identity = { mspId: user.mspId, credentials: Buffer.from(user.certificate) };
    return connect({ client: { makeUnaryRequest }, identity, signer: signers.newPrivateKeySigner(createPrivateKey(user.privateKey)) });
  }
  const healthy = () => gatewayWith(() => status.OK);
  const increment = (gateways, key) => loop.submitOnce(gateways, 'mychannel', 'probe', 'Increment', key);
  // The value is read by a transaction, which is ordered after all earlier ones.
  const valueOf = async (key) => Number(Buffer.from(await user.contract('probe').submitTransaction('Increment', key))) - 1;

  for (const name of ['UNAVAILABLE', 'RESOURCE_EXHAUSTED', 'DEADLINE_EXCEEDED']) {
    it(`writes once if each step ends with ${name} at the first peer`, async () => {
      const failed = [];
      await increment([gatewayWith((method) => failed.push(method) && status[name]), healthy()], name);
      assert.deepEqual(failed, ['Endorse', 'Submit', 'CommitStatus']);
      assert.equal(await valueOf(name), 1);
    });
  }

  for (const step of ['Submit', 'CommitStatus']) {
    it(`can be resumed if ${step} never answers`, async () => {
      const error = await increment([gatewayWith((method) => method === step && status.UNAVAILABLE)], step).catch((thrown) => thrown);
      assert.match(error.message, /unknown/);
      assert.equal((await loop.commit([healthy()], error.bytes)).successful, true);
      assert.equal(await valueOf(step), 1);
    });
  }

  // This gateway accepts the first copies without passing them on. Until it passes one on, the status times out.
  const losing = (copies) => gatewayWith(() => status.OK, (method) => {
    if (method === 'Submit' && copies-- > 0) return status.OK;
    return method === 'CommitStatus' && copies >= 0 ? status.DEADLINE_EXCEEDED : undefined;
  });

  it('writes once if the orderers lose the accepted transaction twice', async () => {
    await increment([losing(2)], 'lost');
    assert.equal(await valueOf('lost'), 1);
  });

  it('sends a lost transaction again although the other peer is down', async () => {
    await increment([losing(1), gatewayWith(() => status.OK, () => status.UNAVAILABLE)], 'alone');
    assert.equal(await valueOf('alone'), 1);
  });

  it('gets the status although the second copy is refused', async () => {
    const slow = gatewayWith((method) => method === 'CommitStatus' && status.DEADLINE_EXCEEDED);
    await increment([slow, gatewayWith(() => status.OK, (method) => (method === 'Submit' ? status.ABORTED : undefined))], 'refused');
    assert.equal(await valueOf('refused'), 1);
  });

  it('sends no copy because a peer is overloaded', async () => {
    const called = [];
    const overloaded = gatewayWith((method) => method === 'CommitStatus' && status.RESOURCE_EXHAUSTED);
    await increment([overloaded, gatewayWith((method) => void called.push(method))], 'overloaded');
    assert.deepEqual(called, ['CommitStatus']);
  });

  it("leaves the outcome open if it gets a later copy's status", async () => {
    const gateway = gatewayWith((method, answer) => {
      if (method === 'CommitStatus') answer.setResult(StatusCode.DUPLICATE_TXID);
    });
    await assert.rejects(increment([gateway], 'copy'), /unknown/);
  });

  it('endorses again after a read conflict', async () => {
    let endorsements = 0;
    await increment([gatewayWith(async (method) => {
      if (method === 'Endorse' && ++endorsements === 1) await increment([healthy()], 'contended');
    })], 'contended');
    assert.equal(endorsements, 2);
    assert.equal(await valueOf('contended'), 2);
  });

  it('does not repeat a call that the chaincode refuses', async () => {
    const called = [];
    const gateway = gatewayWith((method) => void called.push(method));
    await assert.rejects(loop.submitOnce([gateway], 'mychannel', 'probe', 'Unknown'), { code: status.ABORTED });
    assert.deepEqual(called, ['Endorse']);
  });
});
