// What docs/develop/development.md promises to tests, with fabric-gateway and fabric-network. One network serves all cases.
'use strict';
const assert = require('node:assert/strict');
const { EventEmitter, on } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Gateway } = require('fabric-network');
const { Network, copyOfChaincode, grapevine, succeed } = require('../network');

const text = (bytes) => Buffer.from(bytes).toString();
const onlyFile = (folder) => fs.readFileSync(path.join(folder, fs.readdirSync(folder)[0]), 'utf8');
const MVCC_READ_CONFLICT = 11;
const code = `
  const { Contract } = require('fabric-contract-api');
  exports.contracts = [class Counter extends Contract {
    async Count(ctx, event) {
      const count = Number((await ctx.stub.getState('count')).toString()) + 1;
      await ctx.stub.putState('count', Buffer.from(String(count)));
      ctx.stub.setEvent(event, Buffer.from('x'));
      return count;
    }
    async Time(ctx) {
      const { seconds, nanos } = ctx.stub.getTxTimestamp();
      return new Date(Number(seconds) * 1000 + nanos / 1e6).toISOString();
    }
    async Who(ctx) {
      return /CN=([^:/]*)/.exec(ctx.clientIdentity.getID())[1];
    }
  }];`;

async function connectOlderSdk(t, env) {
  const gateway = new Gateway();
  t.after(() => gateway.disconnect());
  const credentials = { certificate: onlyFile(env.CERT_DIRECTORY_PATH), privateKey: onlyFile(env.KEY_DIRECTORY_PATH) };
  await gateway.connect(JSON.parse(fs.readFileSync(`${env.CRYPTO_PATH}/connection-org1.json`)),
    { identity: { type: 'X.509', mspId: env.MSP_ID, credentials }, discovery: { enabled: true, asLocalhost: true } });
  return (await gateway.getNetwork(env.CHANNEL_NAME)).getContract('assets');
}

test('a test controls its network', async (whole) => {
  const source = copyOfChaincode();
  fs.writeFileSync(path.join(source, 'index.js'), code);
  const network = await Network.start(whole, ['--chaincode', `assets=${source}`]);
  const client = network.connect();
  const { contract } = client;
  const json = (...args) => JSON.parse(network.run(...args, '--json'));
  const count = (event) => contract.submitAsync('Count', { arguments: [event] });

  await whole.test('a transaction has the time that its client chooses', async () => {
    const last = '9999-12-31T23:59:59.250Z';
    assert.equal(network.run('chaincode', 'invoke', 'assets', 'Time', '--time', last), `${last}\n`);
    const timeOf = (...args) => Date.parse(json('chaincode', 'query', 'assets', 'Time', ...args).result);
    assert.equal(Math.round((timeOf() - timeOf('--time', '-30d')) / 86400e3), 30);
    assert.match(network.try('chaincode', 'query', 'assets', 'Time', '--time', 'soon').stderr, /--time: 'soon' is no time/);

    const Real = Date;
    global.Date = class extends Real {
      constructor() {
        super('2131-05-01');
      }
    };
    const proposal = contract.newProposal('Time');
    const request = client.network.newBlockEventsRequest({ startBlock: 0n });
    global.Date = Real;
    const submitted = await (await proposal.endorse()).submit();
    assert.deepEqual([text(submitted.getResult()), (await submitted.getStatus()).code], ['2131-05-01T00:00:00.000Z', 0]);
    for await (const block of await request.getEvents()) {
      assert.equal(block.getHeader().getNumber(), 0);
      break;
    }
  });

  await whole.test('held transactions share a block, and conflict', async () => {
    network.run('dev', 'hold');
    const first = json('chaincode', 'invoke', 'assets', 'Count', 'first', '--no-wait');
    const second = await count('second');
    assert.equal(text(second.getResult()), first.result);
    assert.match(network.try('chaincode', 'outcome', first.id).stderr, /has no transaction/);
    const { blocks } = json('dev', 'cut');
    assert.equal(json('chaincode', 'outcome', first.id, '--org', 'Org2').valid, true);
    const status = await second.getStatus();
    assert.equal(status.code, MVCC_READ_CONFLICT);
    assert.deepEqual(blocks, [{ channel: 'mychannel', number: Number(status.blockNumber), transactions: 2 }]);
    assert.deepEqual(json('dev', 'cut').blocks, []);
  });

  await whole.test('held blocks keep neither a save, a restore nor a new definition waiting', async () => {
    const saved = (await count('saved')).getStatus();
    await contract.evaluateTransaction('Who'); // the peer has the question for the status by now
    network.run('dev', 'save', 'held');
    assert.equal((await saved).code, 0);
    const undone = await count('undone');
    network.run('dev', 'restore', 'held');
    const lost = undone.getStatus();
    await contract.evaluateTransaction('Who');
    network.run('dev', 'save', 'held');
    network.run('dev', 'restore', 'held');
    await assert.rejects(lost, /restore` has replaced the chain/);

    const status = (await count('edit')).getStatus();
    const file = path.join(source, 'collections_config.json');
    const collections = JSON.parse(fs.readFileSync(file));
    fs.writeFileSync(`${source}/.draft`, JSON.stringify([...collections, { ...collections[0], name: 'more' }]));
    fs.renameSync(`${source}/.draft`, file);
    assert.equal((await status).code, 0);
    await network.says(/assets has changed/);
    await count('last');
    assert.match(network.run('dev', 'release'), /^Block \d+ of channel mychannel is committed, with 1 transaction\n$/);
    await contract.submitTransaction('Count', 'released');
  });

  await whole.test('listeners get each later event once, through saves and restores', async (t) => {
    const older = await connectOlderSdk(t, network.variables());
    const emitter = new EventEmitter();
    const heard = on(emitter, 'event');
    await older.addContractListener(async ({ eventName }) => eventName !== 'released' && emitter.emit('event', eventName));
    const streams = [await client.network.getChaincodeEvents('assets'), await client.network.getBlockEvents()];
    const [events, blocks] = streams.map((stream) => stream[Symbol.asyncIterator]());
    t.after(() => streams.forEach((stream) => stream.close()));
    await contract.evaluateTransaction('Who'); // the peer has the requests for events by now

    const steps = [['save', 'short'], ['save', 'long'], ['restore', 'short'], ['restore', 'short'], ['restore', 'long']];
    for (const [i, step] of steps.entries()) {
      network.run('dev', ...step);
      const name = `${step.join(' ')} ${i}`;
      await older.submitTransaction('Count', name);
      assert.deepEqual((await heard.next()).value, [name]);
      const event = (await events.next()).value;
      assert.equal(event.eventName, name);
      assert.equal((await blocks.next()).value.getHeader().getNumber(), Number(event.blockNumber));
    }
  });

  await whole.test("with the network's variables, commands act as the application does, and `peer` works", () => {
    const inherited = { ...process.env, FABRIC_CFG_PATH: '' };
    const variables = JSON.parse(succeed(['dev', 'env', 'Org2', '--json'], { env: inherited }));
    const env = { ...inherited, ...variables };
    const who = (environment, ...args) => succeed(['chaincode', 'query', 'assets', 'Who', ...args], { env: environment });
    assert.equal(who(env), 'User1@org2.example.com\n');
    assert.equal(who(env, '--user', 'Admin'), 'Admin@org2.example.com\n');
    assert.equal(who({ ...env, MSP_ID: '' }), 'Admin@org2.example.com\n');
    assert.match(succeed(['peer', 'lifecycle', 'chaincode', 'queryinstalled'], { env }), /Label: assets/);
    assert.doesNotMatch(succeed(['dev', 'env'], { env: { ...env, FABRIC_CFG_PATH: '/mine' } }), /FABRIC_CFG_PATH/);
  });

  await whole.test('the network is listed, and stops although blocks are held', async () => {
    const [listed, ...others] = json('dev', 'list');
    assert.deepEqual([listed.folder, listed.pid, listed.chaincodes, others], [network.folder, network.process.pid, ['assets'], []]);
    assert.equal(listed.peers[0].address, network.variables().PEER_ENDPOINT);
    network.run('dev', 'hold');
    await count('lost');
    network.run('dev', 'stop');
    assert.equal(fs.existsSync(network.folder), false);
    assert.equal((await network.closed)[0], 0);
    assert.deepEqual(json('dev', 'list'), []);
    assert.deepEqual([grapevine(['dev', 'stop']).status, grapevine(['dev', 'stop', '--all']).status], [1, 0]);
  });
});
