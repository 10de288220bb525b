// Tests that a development network keeps working after its state or the package of its chaincode has changed.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Network, copyOfChaincode, example, newFolder } = require('./network');

// A defect here shows as a line that never comes, so only a failing test reaches this timeout.
const limited = { timeout: 240_000 };

const packageOf = (network) => JSON.parse(network.run('chaincode', 'status', 'assets', '--json')).chaincodes[0].approved.packageId;

// The index appears in one step, so that the network sees one change.
function addIndex(source) {
  const indexes = path.join(source, '.draft/statedb/couchdb/indexes');
  fs.mkdirSync(indexes, { recursive: true });
  fs.writeFileSync(path.join(indexes, 'owner.json'), JSON.stringify({ index: { fields: ['owner'] }, name: 'owner' }));
  fs.renameSync(path.join(source, '.draft'), path.join(source, 'META-INF'));
}

test('the terminal shows each transaction once, also after a save or a restore', limited, async (t) => {
  const network = await Network.start(t, ['--chaincode', `assets=${example}`]);
  const { contract } = network.connect();
  let created = 0;
  const create = async () => {
    const submitted = await contract.submitAsync('Create', { arguments: [`${created++}`, 'Tom'] });
    const { blockNumber, transactionId } = await submitted.getStatus();
    await network.says(new RegExp(`block ${blockNumber} +${transactionId.slice(0, 8)} +assets Create +valid`));
  };
  await create();
  for (const [command, state, status] of [['save', 'early', 0], ['restore', 'missing', 1], ['restore', 'early', 0]]) {
    const result = network.try('dev', command, state);
    assert.equal(result.status, status, result.output);
    await create();
  }
  assert.equal(await network.stop(), 0);
  assert.equal(network.output.match(/assets Create/g).length, created);
});

test('another package of the same definition takes effect: after new indexes, a new path and a restore', limited, async (t) => {
  const folder = newFolder();
  const source = copyOfChaincode();
  const first = await Network.start(t, ['--folder', folder, '--chaincode', `assets=${source}`]);
  first.run('chaincode', 'invoke', 'assets', 'Create', 'a', 'Tom');
  first.run('dev', 'save', 'original');
  const original = packageOf(first);
  addIndex(source);
  await first.says(/chaincode assets has changed/);
  assert.notEqual(packageOf(first), original);
  first.run('chaincode', 'invoke', 'assets', 'Transfer', 'a', 'Ann');
  assert.equal(await first.stop(), 0);

  // A transaction needs both organisations, so it succeeds only if both run the new code.
  const moved = copyOfChaincode();
  const file = path.join(moved, 'index.js');
  fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('async Transfer(', 'async Give('));
  const second = await Network.start(t, ['--folder', folder, '--chaincode', `assets=${moved}`]);
  const give = () => JSON.parse(second.run('chaincode', 'invoke', '--json', 'assets', 'Give', 'a', 'Eve')).result;
  assert.equal(give(), 'Ann');
  second.run('dev', 'restore', 'original');
  assert.equal(give(), 'Tom');
  assert.match(second.run('chaincode', 'status', 'assets'), /sequence 1\n/);
  assert.equal(await second.stop(), 0);
});

test('what answers is what is on the disk, or the terminal says that it is not', { timeout: 600_000 }, async (t) => {
  const root = fs.mkdtempSync(path.join(example, 'test', 'workspace '));
  const put = (name, content) => {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    fs.writeFileSync(path.join(root, 'draft'), typeof content === 'string' ? content : JSON.stringify(content));
    fs.renameSync(path.join(root, 'draft'), path.join(root, name));
  };
  const code = (word) => `const shim = require('fabric-shim');
    const answer = ['${word}', require('model'), require('fs').readFileSync('rate.txt')].join(' ');
    shim.start({ Init() {}, Invoke: async () => shim.success(Buffer.from(answer)) });`;
  const scripts = { build: 'echo built >> ../builds; cp index.js bundle.js', start: 'node bundle.js' };
  put('model/package.json', { main: 'built.js', scripts: { build: 'cp source.js built.js' } });
  put('model/source.js', "module.exports = 'red';");
  put('cc/package.json', { scripts, dependencies: { model: '*' } });
  put('cc/.gitignore', 'rate.txt\n');
  put('cc/rate.txt', '1');
  put('cc/index.js', '}');
  fs.mkdirSync(path.join(root, 'node_modules'));
  fs.symlinkSync('../model', path.join(root, 'node_modules/model'));
  const other = copyOfChaincode();
  fs.rmSync(path.join(other, 'collections_config.json'));

  const network = await Network.start(t, ['--orgs', '1', '--chaincode', `cc=${root}/cc`, '--chaincode', `assets=${other}`]);
  assert.match(network.output, /\[cc build\] SyntaxError[^]*Calls of chaincode cc fail[^]*DOES NOT RUN/);
  network.run('chaincode', 'invoke', 'assets', 'Create', 'a', 'Tom');
  const edit = async (name, content, line, answer) => {
    put(name, content);
    await network.says(line);
    assert.equal(network.run('chaincode', 'query', 'cc', 'Get'), `${answer}\n`);
  };
  await edit('cc/index.js', code('one'), /cc has changed, and runs anew \(index.js\)/, 'one red 1');
  await edit('model/source.js', "module.exports = 'blue';", /runs anew \(..\/model\/source.js\)/, 'one blue 1');
  await edit('cc/rate.txt', '2', /runs anew \(rate.txt\)/, 'one blue 2');
  await edit('cc/checkpoint.json', {}, /cc keeps running: checkpoint.json/, 'one blue 2');
  await edit('cc/index.js', `${code('two')}}`, /SyntaxError[^]*cc is NOT what is on the disk/, 'one blue 2');
  await edit('cc/index.js', code('two'), /runs anew/, 'two blue 2');
  await edit('cc/collections_config.json', [{ name: 'late', policy: "OR('Org1MSP.member')" }], /runs anew/, 'two blue 2');
  assert.match(network.run('chaincode', 'status', 'cc'), /late/);
  assert.equal(await network.stop(), 0);
  assert.equal(fs.readFileSync(path.join(root, 'builds'), 'utf8'), 'built\n'.repeat(8));
});
