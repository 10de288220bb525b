// Tests that a development network keeps working after its state or the package of its chaincode has changed.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const grpc = require('@grpc/grpc-js');
const { gateway } = require('@hyperledger/fabric-protos');
const { Network, copyOfChaincode, example, grapevine, newFolder, succeed } = require('./network');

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

test('only the code that is on the disk answers', { timeout: 600_000 }, async (t) => {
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
    assert.equal(network.run('chaincode', 'query', 'cc', 'Get'), `${answer}\n`);
    await network.says(line);
  };
  await edit('cc/index.js', code('one'), /cc has changed, and runs anew \(index.js\)/, 'one red 1');
  await edit('model/source.js', "module.exports = 'blue';", /runs anew \(..\/model\/source.js\)/, 'one blue 1');
  await edit('cc/rate.txt', '2', /runs anew \(rate.txt\)/, 'one blue 2');
  await edit('cc/checkpoint.json', {}, /cc keeps running: checkpoint.json/, 'one blue 2');
  put('cc/index.js', `${code('two')}}`);
  const refused = network.try('chaincode', 'query', 'cc', 'Get');
  assert.deepEqual([refused.status, refused.stdout], [1, '']);
  assert.match(refused.stderr, /chaincode cc is broken[^]*SyntaxError[^]*cannot be built/);
  await network.says(/SyntaxError[^]*Calls of chaincode cc fail/);
  assert.match(network.run('chaincode', 'status', 'cc'), /BROKEN[^]*build +broken\n[^]*SyntaxError/);
  // Meanwhile another chaincode is reloaded and answers, and the network can be saved and restored.
  network.run('dev', 'save', 'broken');
  fs.appendFileSync(path.join(other, 'index.js'), '\n');
  network.run('chaincode', 'invoke', 'assets', 'Transfer', 'a', 'Ann');
  await network.says(/assets has changed, and runs anew/);
  network.run('dev', 'restore', 'broken');
  assert.match(network.try('chaincode', 'query', 'assets', 'Read', 'a').output, /^(?=[^]*Tom)(?=[^]*Warning: chaincode cc is broken)/);
  assert.match(network.try('chaincode', 'query', 'cc', 'Get').stderr, /^Error: .*chaincode cc is broken/);
  await edit('cc/index.js', code('two'), /runs anew/, 'two blue 2');
  await edit('cc/collections_config.json', [{ name: 'late', policy: "OR('Org1MSP.member')" }], /runs anew/, 'two blue 2');
  assert.match(network.run('chaincode', 'status', 'cc'), /late[^]*build +current/);
  assert.equal(await network.stop(), 0);
  assert.equal(fs.readFileSync(path.join(root, 'builds'), 'utf8'), 'built\n'.repeat(8));
});

test('calls wait for saved code, also through another chaincode, and fail if it does not build', limited, async (t) => {
  const root = fs.mkdtempSync(path.join(example, 'test', 'saves '));
  const save = (name, answer) => fs.writeFileSync(`${root}/${name}/index.js`,
    `const shim = require('fabric-shim'); shim.start({ Init() {}, Invoke: async (stub) => ${answer} });`);
  const word = (text) => `shim.success(Buffer.from('${text}'))`;
  const build = 'cp index.js bundle.js; if [ -p ../pause ]; then echo paused; cat ../pause; rm ../pause; fi';
  for (const [name, scripts] of [['inner', { build, start: 'node bundle.js' }], ['outer', { start: 'node index.js' }]]) {
    fs.mkdirSync(`${root}/${name}`);
    fs.writeFileSync(`${root}/${name}/package.json`, JSON.stringify({ scripts }));
  }
  save('inner', word('first'));
  save('outer', "stub.getArgs()[0] === 'Fail' ? shim.error('\\x1b[2J') : stub.invokeChaincode('inner', ['Get']).catch((error) => shim.error(error.message))");
  // The test libraries of 0.7 pass --no-stale-code, which has no effect.
  const network = await Network.start(t, ['--orgs', '1', '--no-stale-code', '--chaincode', `inner=${root}/inner`, '--chaincode', `outer=${root}/outer`]);
  const contract = network.connect().network.getContract('inner');
  const state = () => JSON.parse(network.run('chaincode', 'status', 'inner', '--json')).chaincodes[0].build.state;
  const variables = network.variables();
  const raw = new grpc.Client(variables.PEER_ENDPOINT, grpc.credentials.createSsl(fs.readFileSync(variables.TLS_CERT_PATH)));
  t.after(() => raw.close());
  const proposal = gateway.ProposedTransaction.deserializeBinary(contract.newProposal('Get').getBytes()).getProposal();
  // Returns a call that the peer has received: an empty request behind it is refused at once.
  const send = async (method, request) => {
    const call = raw.makeUnaryRequest(method, Buffer.from, Buffer.from, request.serializeBinary(), () => {});
    await new Promise((resolve) => { raw.makeUnaryRequest(method, Buffer.from, Buffer.from, '', resolve); });
    return call;
  };
  const sendBoth = () => Promise.all([send('/protos.Endorser/ProcessProposal', proposal),
    send('/gateway.Gateway/Evaluate', new gateway.EvaluateRequest().setProposedTransaction(proposal))]);
  const pauseBuild = async () => {
    execFileSync('mkfifo', [`${root}/pause`]);
    save('inner', word('overtaken'));
    await network.says(/inner build\] paused/);
  };
  assert.match(network.try('chaincode', 'query', 'outer', 'Fail').stderr, /\\u001b\[2J/);

  await pauseBuild();
  save('inner', word('second'));
  assert.equal(state(), 'building');
  const waiting = contract.submitTransaction('Get');
  for (const call of await sendBoth()) call.cancel();
  fs.writeFileSync(`${root}/pause`, '');
  assert.equal(Buffer.from(await waiting).toString(), 'second');

  save('inner', '}');
  await assert.rejects(contract.evaluateTransaction('Get'), /FAILED_PRECONDITION: chaincode inner is broken[^]*SyntaxError/);
  assert.match(network.try('chaincode', 'query', 'outer', 'Get').stderr, /could not launch chaincode inner/);
  const { inner } = await (await fetch(new URL('/ledger/builds.json', /web UI +(\S+)/.exec(network.output)[1]))).json();
  assert.deepEqual([inner.state, inner.message.includes('SyntaxError')], ['broken', true]);
  // A call that changes no state leaves the status file alone.
  const statusFile = path.join(variables.GRAPEVINE_DEV, 'grapevine-dev/builds.json');
  fs.rmSync(statusFile);
  await assert.rejects(contract.evaluateTransaction('Get'), /is broken/);
  assert.ok(!fs.existsSync(statusFile));

  // Fabric's command line bypasses the gateway.
  save('inner', word('third'));
  const asPeer = { argv0: 'peer', env: { ...process.env, ...variables } };
  const query = ['chaincode', 'query', '-C', 'mychannel', '-n', 'outer', '-c', '{"Args":["Get"]}'];
  assert.equal(succeed(query, asPeer), 'third\n');
  assert.equal(state(), 'current');

  await pauseBuild();
  await sendBoth();
  assert.equal(await network.stop(), 0);
});

test('the options of init put the keys where the application expects them, and run its command', limited, () => {
  const [project, home] = [newFolder(), newFolder()];
  const start = (after) => {
    succeed(['dev', 'init', project, '--force', '--keys', '~/test-network', '--after', after]);
    return grapevine(['dev', '--folder', project, '--port', '0', '--fresh', '--run', 'cat "$GRAPEVINE_DEV/users"'], { env: { ...process.env, HOME: home } });
  };
  const prepared = start('grapevine dev user add ann && ls ~/test-network/organizations/peerOrganizations/org1.example.com/users | grep ann > users');
  assert.equal(prepared.stdout, 'ann@org1.example.com\n', prepared.output);
  const failed = start('exit 3');
  assert.deepEqual([failed.status, failed.stdout], [1, '']);
  assert.match(failed.stderr, /`after_start` has ended with status 3/);
});
