// Setting and keeping state, and what commands say about it. The chaincode is that of tests/peer_command, which starts at once.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Network, grapevine, newFolder, succeed } = require('./network');

function assertFails(result, pattern) {
  assert.equal(result.status, 1, result.output);
  assert.match(result.output, pattern);
}

function writeCollections(cwd, ...collections) {
  const usual = { policy: "OR('Org2MSP.member')", requiredPeerCount: 0, maxPeerCount: 0 };
  fs.writeFileSync(path.join(cwd, 'collections.json'), JSON.stringify(collections.map((one) => ({ ...usual, ...one }))));
}

test('a project with a stored chain', async (t) => {
  const cwd = newFolder();
  fs.writeFileSync(path.join(cwd, 'grapevine-dev.yaml'), `tls: false
organizations: [{msp_id: Org1MSP, peers: [peer0.one.test]}, {msp_id: Org2MSP, peers: [peer0.two.test]}]
channels: [empty, trade]
couchdb: true
chaincodes: [{name: store, channel: trade, path: ${JSON.stringify(process.env.STORE_CHAINCODE)}, collections: collections.json, calls: [[put, first, called]]}]
`);
  writeCollections(cwd, { name: 'prices' }, { name: 'offers' });
  let network = await Network.start(t, [], { cwd });
  const load = (values, args = [], options = {}) => grapevine(['state', 'load', 'store', '-', ...args], { cwd, input: JSON.stringify(values), ...options });
  const list = (...args) => JSON.parse(network.run('state', 'list', 'store', '--json', ...args));
  const valuesOf = ({ keys }) => Object.fromEntries(keys.map(({ key, value, valueBase64 }) => [key, value ?? valueBase64]));

  await t.test('listing, deleting and loading again gives the same keys and values', () => {
    for (const args of [[], ['--collection', 'prices'], ['--collection', '_implicit_org_Org1MSP']]) {
      const keys = [{ key: 'first', value: { n: 1 } }, { key: '\0car\0\u{1F697}\0', value: '\0' }, { key: 'binary', valueBase64: '/wA=' }];
      assert.match(load({ keys }, args).output, /^Keys of store: 3 written, 0 deleted, in block \d+\n$/);
      const listed = list(...args);
      assert.deepEqual(valuesOf(listed), { first: '{"n":1}', '\0car\0\u{1F697}\0': 'AA==', binary: '/wA=' });
      load(Object.fromEntries(keys.map(({ key }) => [key, null])), args);
      assert.deepEqual(list(...args).keys, []);
      load(listed);
      assert.deepEqual(valuesOf(list(...args)), valuesOf(listed));
    }
    assert.equal(network.run('chaincode', 'query', 'store', 'getpvt', 'prices', 'first', '--org', 'Org2'), '{"n":1}\n');
    assert.match(network.run('state', 'get', 'store', 'first', '--collection', 'prices'), /\{"n":1\}\nversion +block [1-9]/);
    assertFails(network.try('state', 'get', 'store', 'fir', '--collection', 'prices'), /holds no key 'fir'/);
    assertFails(network.try('state', 'list', 'store', '--collection', 'prices', '--org', 'Org1'), /no peer of Org1MSP is a member/);
  });

  await t.test('the output of a query, of one key and of a cut listing is loaded as its rows', () => {
    const before = valuesOf(list());
    for (const command of [['query', 'store', '{"selector":{"n":1}}'], ['get', 'store', 'first', '--history']]) {
      const printed = JSON.parse(network.run('state', ...command, '--json'));
      load({ first: null });
      assert.match(load(printed).output, /^Keys of store: 1 written/);
      assert.deepEqual(valuesOf(list()), before);
    }
    assert.match(load(list('--limit', '1')).stderr, /^Warning: standard input: this listing was cut/);
  });

  await t.test('a faulty file, or a peer that is named otherwise, gets no write', () => {
    const before = list();
    assertFails(load({ good: 1, bad: { _id: 1 } }), /entry 2 \('bad'\): field \[_id\]/);
    assertFails(load({ keys: [{ key: 'good', value: 1 }, { key: 'bad', value: 1, collection: 'none' }] }), /entry 2 \('bad'\).*no collection 'none'/);
    assertFails(load({ good: 1 }, ['-c', 'empty']), /no chaincode 'store' is defined/);
    assertFails(load({ good: 1 }, ['--socket', path.join(cwd, 'admin.sock')]), /only in a development network/);
    const variables = network.variables();
    assertFails(load({ good: 1 }, [], { env: { ...process.env, ...variables, CORE_PEER_ADDRESS: variables.ORDERER_ADDRESS } }), /only in a development network/);
    assert.deepEqual(list(), before);
  });

  await t.test('a large file is checked whole, and loaded in several blocks', () => {
    const values = Object.fromEntries(Array.from({ length: 100001 }, (_, i) => [`n${i}`, i === 100000 ? 'last' : null]));
    const { block } = JSON.parse(load({ n0: 'first' }, ['--json']).stdout);
    assertFails(load({ ...values, bad: { _id: 1 } }), /entry 100002/);
    assert.equal(JSON.parse(load(values, ['--json']).stdout).block, block + 2);
    assert.deepEqual(valuesOf(list('n')), { n100000: 'last' });
  });

  await t.test('a listing and a query are whole unless a limit is given, also over the network', () => {
    const keys = Array.from({ length: 10001 }, (_, i) => `m${i + 10000}`);
    load(Object.fromEntries(keys.map((key, m) => [key, { m }])));
    const variables = network.variables();
    const remote = ['-c', 'trade', '--address', variables.CORE_PEER_ADDRESS];
    const rowsOf = (...args) => {
      const printed = JSON.parse(succeed(['state', ...args, '--json'], { cwd, env: { ...process.env, ...variables }, maxBuffer: Infinity }));
      return (printed.keys ?? printed.entries).map(({ key }) => key);
    };
    for (const target of [remote, []]) {
      assert.deepEqual(rowsOf('list', 'store', 'm', ...target), keys);
      assert.deepEqual(rowsOf('query', 'store', '{"selector":{"m":{"$gte":0}}}', ...target), keys);
    }
    assert.deepEqual(rowsOf('query', 'store', '{"selector":{"m":{"$gte":8000}},"sort":[{"m":"desc"}]}'), keys.slice(8000).reverse());
    assert.deepEqual(rowsOf('list', 'store', 'm', '--limit', '2', ...remote), keys.slice(0, 2));
    load(Object.fromEntries(keys.map((key) => [key, null])));
  });

  await t.test('a history that exceeds one answer is an error', () => {
    for (const letter of 'abcd') load({ long: letter.repeat(6 << 20) });
    load({ long: null });
    const cut = grapevine(['state', 'get', 'store', 'long', '--history'], { cwd, stdio: ['ignore', 'ignore', 'pipe'] });
    assert.equal(cut.status, 1);
    assert.match(cut.stderr, /only its newest 4 changes.*channel tail --chaincode store/);
  });

  await t.test("the web UI lists a member's private keys in their order, and the hashes elsewhere", async () => {
    const keys = Array.from({ length: 60 }, (_, i) => `k${i + 10}`);
    const { block } = JSON.parse(load(Object.fromEntries(keys.map((key) => [key, 'x'.repeat(20000)])), ['--collection', 'offers', '--json']).stdout);
    const ask = async (peer, start = '') => {
      const query = new URLSearchParams({ channel: 'trade', chaincode: 'store', collection: 'offers', peer, start });
      return (await fetch(new URL(`ledger/keys.json?${query}`, /http:\S+/.exec(network.output)[0]), { headers: { connection: 'close' } })).json();
    };
    const first = await ask('peer0.two.test');
    const rows = [...first.rows, ...(await ask('peer0.two.test', first.next)).rows];
    assert.deepEqual(rows.map(({ key, version }) => [key, version]), keys.map((key) => [key, `${block}.0`]));
    assert.equal((await ask('peer0.one.test')).rows.filter(({ key }) => key.startsWith('hash ')).length, 50);
  });

  await t.test('a command explains a mistake', () => {
    assert.match(network.try('chaincode', 'query', 'store', 'put', 'a', 'b').stderr, /^Warning: .*not stored/);
    assertFails(network.try('chaincode', 'invoke', 'store', 'getpvt', 'none', 'a'), /remedy: define the collection/);
    assertFails(network.try('chaincode', 'query', '-C', 'trade', '-n', 'store', '-c', '{}'), /`grapevine peer chaincode query`/);
    assertFails(network.try('chaincode', 'invoke', 'store', 'put', '--transient', '{"a":"MTA="}'), /`grapevine peer chaincode`/);
    assertFails(network.try('dev', 'reset'), /--fresh/);
  });

  await t.test("a test's network does not hide the project's, and another project cannot change it unnamed", async (inner) => {
    const other = newFolder();
    const tested = new Network(inner, ['--folder', other, '--run', 'command -v grapevine; read -r line'], { cwd });
    await tested.says(/\/path\/grapevine\n/);
    assert.equal(JSON.parse(succeed(['dev', 'env', '--json'], { cwd: fs.mkdtempSync(`${cwd}/inner`) })).GRAPEVINE_DEV, network.folder);
    await tested.stop();
    for (const command of ['dev hold', 'dev stop', 'dev save x', 'dev restore x', 'dev user add x', 'state load store -',
      'channel leave -c trade', 'privatedata accept-loss -c trade store prices --through 1',
      'chaincode deploy store=127.0.0.1:1 --yes']) {
      assertFails(grapevine(command.split(' '), { cwd: other }), /is another project's: .*--folder /);
    }
    assert.equal(grapevine(['state', 'list', 'store'], { cwd: other }).status, 0);
    assert.doesNotMatch(grapevine('privatedata accept-loss -c trade store prices'.split(' '), { cwd: other }).output, /another project's/);
    assert.equal(grapevine(['dev', 'hold', '--folder', network.folder], { cwd: other }).status, 0);
    assert.equal(load({ held: 1 }).status, 0);
    assert.equal(grapevine(['dev', 'release'], { cwd }).stderr, '');
  });

  const snapshot = path.join(newFolder(), 'snapshot');
  network.run('snapshot', '-c', 'trade', '--out', snapshot);
  const run = (...args) => grapevine(['dev', '--port', '0', ...args, '--run', 'grapevine chaincode query store get first'], { cwd });

  await t.test('collections that the chain refuses are a warning, except in tests', async (inner) => {
    writeCollections(cwd, { name: 'prices', blockToLive: 5 }, { name: 'offers' });
    await network.says(/Warning: .*keeps the collections.*BlockToLive.*\[prices\].*--fresh[^]*runs anew/);
    await network.stop();
    writeCollections(cwd, { name: 'prices' });
    network = await Network.start(inner, [], { cwd });
    assert.match(network.output, /keeps the collections.*\[offers\] missing.*--fresh/);
    assert.equal(network.try('chaincode', 'query', 'store', 'get', 'first').output, '{"n":1}\n');
    await network.stop();
    assertFails(run(), /\[offers\] missing.*--fresh/);
  });

  await t.test('a snapshot gives one channel its state, which first calls do not overwrite', () => {
    assertFails(run('--state', snapshot), /leave --state out.*--fresh/);
    assertFails(grapevine(['dev', '--port', '0', '--fresh', '--state', snapshot], { cwd }), /\[offers\] missing/);
    writeCollections(cwd, { name: 'prices' }, { name: 'offers' });
    assert.equal(run().stdout, '{"n":1}\n');
  });
});
