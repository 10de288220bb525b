// What a test can do with the library.
'use strict';
const assert = require('node:assert/strict');
const { EventEmitter, once } = require('node:events');
const fs = require('node:fs');
const { after, before, describe, it } = require('node:test');
const { compositeKey, message, start } = require('grapevine-fabric');
const { folderWith, networkFolders, probe } = require('./support');

const ask = async (contract, ...call) => JSON.parse(Buffer.from(await contract.evaluateTransaction(...call)).toString());
const callerOf = (user, options) => ask(user.contract('probe', options), 'Caller');

describe('a network', () => {
  const lines = new EventEmitter();
  const coverage = folderWith({});
  let network, contract;
  before(async () => {
    const chaincodes = { probe: { path: probe, channel: 'second', policy: "OR('Org1MSP.peer')" } };
    network = await start({ chaincodes, coverage, channels: ['first', 'second'], log: (line) => lines.emit(line.split(' ').at(-1)) });
    contract = (await network.user()).contract('probe');
  });
  after(() => network?.stop());

  it('gives users exactly the attributes that are asked for', async () => {
    const plain = { mspId: 'Org1MSP', channel: 'second' };
    const doctor = await network.user('alice', { role: 'doctor', ward: 'a=b "c"' });
    const nurse = await network.user('alice', { role: 'nurse' });
    assert.deepEqual(await callerOf(doctor), { ...plain, role: 'doctor', ward: 'a=b "c"' });
    assert.deepEqual(await callerOf(nurse), { ...plain, role: 'nurse' });
    assert.deepEqual(await callerOf(await network.user('alice')), { ...plain, role: 'nurse' });
    assert.deepEqual(await callerOf(await network.user('alice', {})), plain);
  });

  it('has users in every organisation, and its own ones', async () => {
    const [bob, admin] = await Promise.all([network.user('bob', {}, { org: 'Org2' }), network.user('Admin')]);
    assert.equal((await callerOf(bob)).mspId, 'Org2MSP');
    assert.equal((await callerOf(admin)).mspId, 'Org1MSP');
    assert.deepEqual([(await network.user()).name, bob.channel().getName()], ['User1', 'first']);
  });

  it('loads and reads state, also private state', async () => {
    const index = compositeKey('owner', ['1']);
    await network.loadState('probe', { counter: 41, record: { a: 1 }, large: 2n ** 70n, [index]: Uint8Array.of(255, 0).subarray(1) });
    await contract.submitTransaction('Increment', 'counter');
    const state = await network.readState('probe');
    assert.deepEqual(['counter', 'record', 'large', '\x00owner\x001\x00'].map((key) => String(state.get(key))), ['42', '{"a":1}', String(2n ** 70n), '\0']);
    const own = { collection: '_implicit_org_Org2MSP' };
    await network.loadState('probe', state, own);
    await network.loadState('probe', `${folderWith({ 'keys.json': '{"counter": null}' })}/keys.json`);
    assert.equal(await ask(contract, 'Has', 'counter'), false);
    assert.deepEqual(await network.readState('probe', own), state);
    await assert.rejects(network.loadState('probe', { forgotten: undefined }), /entry 1 \('forgotten'\)/);
  });

  it("explains an error, which stays Fabric's", async () => {
    const error = await contract.submitTransaction('Find').catch((thrown) => thrown);
    assert.match(error.message, /see attached details for more info$/);
    assert.match(message(error), /\nOrg1MSP: .*not supported for leveldb[^]*\nremedy: .*--couchdb/);
    assert.match(await contract.evaluateTransaction('Find').catch(message), /--couchdb/);
  });

  it('reverts to any snapshot, more than once', async () => {
    const empty = await network.snapshot();
    await contract.submitTransaction('Create', 'bicycle');
    const full = await network.snapshot();
    for (const snapshot of [empty, full, empty]) {
      await network.revert(snapshot);
      assert.equal(await ask(contract, 'Has', 'bicycle'), snapshot === full);
    }
  });

  it('gives transactions the time that is set', async () => {
    const [time, original] = ['2001-05-01T12:00:00.250Z', Date];
    network.setTime(time);
    assert.equal(Buffer.from(await contract.submitTransaction('Time')).toString(), String(Date.parse(time)));
    assert.equal(Date, original);
    network.setTime();
    assert.ok((await ask(contract, 'Time')) > Date.parse(time));
    assert.throws(() => network.setTime('soon'), /'soon' is not a time/);
  });

  it('holds transactions for one block', async () => {
    const toggle = () => contract.submitAsync('Toggle', { arguments: ['lamp'] });
    await network.hold();
    const commits = [await toggle(), await toggle()];
    const blocks = await network.cut();
    const statuses = await Promise.all(commits.map((commit) => commit.getStatus()));
    assert.deepEqual(blocks, [{ channel: 'second', number: Number(statuses[0].blockNumber), transactions: 2 }]);
    assert.deepEqual(statuses.map(({ code }) => code), [0, 11]);
    assert.deepEqual(await network.release(), []);
    await contract.submitTransaction('Toggle', 'lamp');
  });

  it("passes on the chaincode's output, and runs commands", async () => {
    await Promise.all([once(lines, 'hello'), contract.evaluateTransaction('Say', 'hello')]);
    assert.equal((await network.run('chaincode', 'query', 'probe', 'Has', 'car', '-c', 'second')).trim(), 'false');
    await assert.rejects(network.run('chaincode', 'query', 'probe', 'Absent', '-c', 'second'), /does not exist: Absent/);
  });

  it('refuses a revoked user', async () => {
    const user = await network.user('dave');
    await callerOf(user);
    await network.revoke(user);
    await assert.rejects(callerOf(user), /access denied/);
    await assert.rejects(network.revoke('dave'), /this network's user/);
  });

  it('names what is wrong with a call', async () => {
    await assert.rejects(network.user('carol', {}, { org: 'Org9' }), /Org9.*Org1MSP, Org2MSP/);
    await assert.rejects(network.user('carol', {}, { organization: 'Org2' }), /no option 'organization'/);
    await assert.rejects(network.user('--help'), /name of a user/);
    await assert.rejects(network.user('carol', { 'a=b': 'c' }), /'a=b' cannot be the name/);
    await assert.rejects(network.revert({ name: 'snapshot-1' }), /this network's snapshot/);
    const user = await network.user();
    assert.throws(() => user.channel('third'), /no channel 'third'; it has first, second/);
  });

  it('has written the coverage when it has stopped', async () => {
    await network.stop();
    const files = fs.readdirSync(`${coverage}/probe`).filter((name) => name.endsWith('.json'));
    const scripts = files.flatMap((name) => JSON.parse(fs.readFileSync(`${coverage}/probe/${name}`)).result);
    const functions = scripts.filter(({ url }) => url.endsWith('/probe/index.js')).flatMap((script) => script.functions);
    const counts = functions.filter(({ functionName }) => functionName === 'Toggle').map(({ ranges }) => ranges[0].count);
    assert.deepEqual(counts.sort(), [0, 3]); // Only one of the two peers endorses.
  });

  it('is gone after stop(), which may be called again', async () => {
    await network.stop();
    assert.deepEqual(networkFolders(), []);
    await assert.rejects(network.snapshot(), /has stopped/);
  });
});

describe('start()', () => {
  it("runs a project's grapevine-dev.yaml twice at once, and writes nothing beside it", async () => {
    const cwd = folderWith({
      'grapevine-dev.yaml': `
tls: false
organizations:
  - {msp_id: MillMSP, folder: keys/mill.test, key_file: key.pem, users: [Baker], peers: {peer0.mill.test: 7051}}
channels: [{name: flour}, {name: bread}]
chaincodes: [{name: probe, channel: bread, path: ../probe, calls: [[Create, rye]]}]
`,
    });
    const networks = await Promise.all([start({ cwd }), start({ file: `${cwd}/grapevine-dev.yaml` })]);
    const [one, other] = await Promise.all(networks.map((network) => network.user()));
    assert.deepEqual([one.name, await callerOf(one)], ['Baker', { mspId: 'MillMSP', channel: 'bread' }]);
    await one.contract('probe').submitTransaction('Create', 'wheat');
    assert.deepEqual(await Promise.all(['rye', 'wheat'].map((key) => ask(other.contract('probe'), 'Has', key))), [true, false]);
    await Promise.all(networks.map((network) => network.stop()));
    assert.deepEqual(fs.readdirSync(cwd), ['grapevine-dev.yaml']);
  });

  it('with a strict check makes stop() reject after a warning that is not accepted, on another address', async () => {
    const chaincodes = { probe: { path: probe, service: true, accept: ['not-deterministic:StoreYear'] } };
    const network = await start({ chaincodes, organizations: 1, check: 'strict', args: ['--listen', '127.0.0.2'], log() {} });
    const contract = (await network.user()).contract('probe');
    await contract.submitTransaction('StoreYear');
    await contract.evaluateTransaction('StoreYear');
    await assert.rejects(network.stop(), /status 6[^]*1 accepted[^]*StoreYear \[dropped-write]/);
  });

  it('with check makes stop() reject if a transaction is not deterministic', async () => {
    const network = await start({ chaincodes: { probe }, organizations: 1, check: true, log() {} });
    await (await network.user()).contract('probe').submitTransaction('StoreYear');
    await assert.rejects(network.stop(), /status 3[^]*StoreYear/);
  });

  it('rejects with the reason, and leaves nothing', async () => {
    const broken = folderWith({ chaincode: '#!/bin/sh\necho "no database" >&2; exit 3\n', 'bad.yaml': 'organisations: []\n' });
    for (const [options, reason] of [
      [{ chaincodes: { assets: './absent' } }, /did not start[^]*absent/],
      [{ chaincodes: { assets: `${broken}/chaincode` }, organizations: 1 }, /did not start[^]*no database/],
      [{ file: `${broken}/bad.yaml` }, /bad\.yaml:1.*organisations/],
      [{ args: ['--absent'] }, /--absent/],
      [{ chaincode: {} }, /no option 'chaincode'; it has chaincodes/],
      [{ chaincodes: './chaincode' }, /must map names to paths/],
      [{ cwd: './absent' }, /absent' is not a folder/],
      [{ signal: AbortSignal.abort() }, /aborted/],
    ]) {
      await assert.rejects(start({ ...options, log() {} }), reason);
      assert.deepEqual(networkFolders(), []);
    }
  });

  it('can be cancelled while a chaincode does not connect', async () => {
    const silent = folderWith({ chaincode: '#!/bin/sh\necho waiting >&2; exec tail -f /dev/null\n' });
    const controller = new AbortController();
    const log = (line) => line.endsWith('waiting') && controller.abort(new Error('too late'));
    await assert.rejects(start({ chaincodes: { silent: `${silent}/chaincode` }, organizations: 1, log, signal: controller.signal }), /too late/);
    assert.deepEqual(networkFolders(), []);
  });
});
