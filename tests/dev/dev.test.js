// What docs/develop/development.md promises, with the program as a process.
'use strict';
const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const http = require('node:http');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const consumers = require('node:stream/consumers');
const { test } = require('node:test');
const { Network, copyOfChaincode, example, grapevine, newFolder, succeed } = require('./network');

const withExample = ['--chaincode', `assets=${example}`];
const text = (bytes) => Buffer.from(bytes).toString();
const ownerOf = async ({ contract }, id) => JSON.parse(text(await contract.evaluateTransaction('Read', id))).owner;
const entries = () => fs.readdirSync(path.join(os.tmpdir(), `grapevine-dev-${process.getuid()}`));
const dev = (...args) => grapevine(['dev', '--port', '0', ...args]);

function assertFails(result, pattern) {
  assert.equal(result.status, 1, result.output);
  assert.match(result.stderr, pattern);
}

test('a command submits with the variables that it gets, and nothing is left', () => {
  const submit = "require('./test/connect')().contract.submitAsync('Create', { arguments: ['bicycle', 'Tom'] })";
  const command = `node -e "${submit}.then((commit) => commit.getStatus()).then(console.log)"`;
  const result = grapevine(['dev', '--port', '0', '--chaincode', 'assets=.', '--run', command], { cwd: example });
  assert.equal(result.status, 0, result.output);
  assert.match(result.stdout, /successful: true/);
  assert.deepEqual(entries(), []);
});

test('the status and the standard output are those of the command', () => {
  const result = dev('--channel', 'other', '-c', 'more', '--org', 'hosp1MSP', '--run', 'echo $CHANNEL_NAME $MSP_ID; exit 7');
  assert.deepEqual([result.status, result.stdout, result.stderr.replace(/^Waiting.*\n/gm, '')], [7, 'other hosp1MSP\n', '']);
  const bare = dev('--orgs', '1', '--no-variables', '--run', 'echo "$CRYPTO_PATH$CHANNEL_NAME${GRAPEVINE_DEV:+found}"; kill -s KILL $$');
  assert.deepEqual([bare.status, bare.stdout], [137, 'found\n']);
});

test('a network is stopped while it waits for a build', async (t) => {
  const [source, folder] = [newFolder(), newFolder()];
  fs.writeFileSync(`${source}/package.json`, JSON.stringify({ scripts: { build: 'echo endless && tail -f /dev/null' } }));
  const network = new Network(t, ['--orgs', '1', '--folder', folder, '--chaincode', `slow=${source}`], { cwd: source });
  await network.says(/endless/);
  for (const command of ['state list slow', 'node status', 'peers']) {
    assertFails(grapevine(command.split(' '), { cwd: source }), /is still starting/);
  }
  fs.writeFileSync(`${source}/core.yaml`, 'peer: {address: "peer.invalid:7051"}\n');
  assertFails(grapevine(['chaincode', 'query', 'slow', 'Get'], { cwd: source }), /is still starting/);
  assertFails(grapevine(['dev', 'env', '--folder', folder]), /is still starting/);
  assert.match(succeed(['dev', 'stop', '--folder', folder]), /Stopped/);
  assert.equal((await network.closed)[0], 0);
  assert.deepEqual(entries(), []);
});

test('what one organisation has committed, the other one reads at once', async (t) => {
  const network = await Network.start(t, withExample);
  const clients = [network.connect('Org1'), network.connect('Org2')];
  await clients[0].contract.submitTransaction('Create', 'a', '0');
  for (let i = 0; i < 40; ++i) {
    const [writer, reader] = [clients[i % 2].contract, clients[1 - (i % 2)].contract];
    assert.equal(text(await writer.submitTransaction('Transfer', 'a', `${i + 1}`)), `${i}`);
    await writer.submit('SetPrice', { arguments: ['a'], transientData: { price: `${i}` } });
    assert.equal(text(await reader.evaluateTransaction('ReadPrice', 'a')), `${i}`);
  }
  assert.equal(await network.stop(), 0);
  assert.doesNotMatch(network.output, /\[node /);
});

test('terminal and page tell why a transaction is invalid', async (t) => {
  const network = await Network.start(t, withExample);
  const { contract } = network.connect();
  await contract.submitTransaction('Create', 'a', 'Tom');
  const stale = await contract.newProposal('Transfer', { arguments: ['a', '<b>Eve</b>'] }).endorse();
  await contract.submitTransaction('Transfer', 'a', 'Ann');
  assert.equal((await (await stale.submit()).getStatus()).code, 11);
  await network.says(/assets Transfer {2}valid .*\n.*assets Transfer {2}MVCC_READ_CONFLICT: /);

  const page = /http:\S+/.exec(network.output)[0];
  const ask = async (headers) => JSON.parse(await consumers.text((await once(http.get(`${page}transactions.json`, { headers }), 'response'))[0]));
  assert.equal(await ask({ Host: 'foreign.example.com' }), null);
  assert.equal((await ask()).behind, false);
  const browser = spawnSync('chromium', ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
    '--disable-component-update', '--disable-sync', `--user-data-dir=${newFolder()}`, ...(process.getuid() === 0 ? ['--no-sandbox'] : []),
    '--virtual-time-budget=2000', '--dump-dom', `${page}#transactions`], { encoding: 'utf8' });
  assert.equal(browser.status, 0, `Chromium has failed: ${browser.error ?? browser.stderr}`);
  const details = /<section id="detail".*?<\/dl>/s.exec(browser.stdout)[0].replaceAll('<wbr>', '').replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ');
  assert.match(details, /it has read 'a' \(block 4, transaction 0\), but block 5, transaction 0 changed that key/);
  assert.match(details, /Endorsed by peer0.org1.example.com \(Org1MSP\) peer0.org2.example.com \(Org2MSP\)/);
  assert.match(details, /Not written a .*owner.*Tom.* Whole value { "id": "a", "owner": "&lt;b&gt;Eve&lt;\/b&gt;" }/);
});

test('states come back with their private data, in any order, and a client stays connected', async (t) => {
  const network = await Network.start(t, withExample);
  const client = network.connect('Org2');
  const price = async () => text(await client.contract.evaluateTransaction('ReadPrice', 'a'));
  const view = async (address) => {
    const page = /http:\S+/.exec(network.output)[0];
    const [response] = await once(http.get(`${page}ledger/${address}channel=mychannel&chaincode=assets`, { agent: false }), 'response');
    return `${response.statusCode} ${await consumers.text(response)}`;
  };
  network.run('dev', 'save', 'empty');
  for (const owner of ['Tom', 'Ann']) {
    await client.contract.submitTransaction(owner === 'Tom' ? 'Create' : 'Transfer', 'a', owner);
    await client.contract.submit('SetPrice', { arguments: ['a'], transientData: { price: `${owner}'s` } });
    network.run('dev', 'save', owner);
  }
  for (const owner of ['Tom', 'Ann', 'Tom', 'Tom']) {
    network.run('dev', 'restore', owner);
    assert.equal(await price(), `${owner}'s`);
    const [keys, key, prices, ...others] = await Promise.all(['keys.json?', 'key.json?key=a&', 'keys.json?collection=prices&', 'blocks.json?',
      'transactions.json?', 'search.json?text=a&', 'chaincodes.json?', 'calls.json?', 'overview.json?'].map(view));
    for (const shown of [keys, key, prices]) assert.match(shown, new RegExp(`^200 .*${owner}`));
    for (const shown of others) assert.match(shown, /^200 /);
    assert.equal(text(await client.contract.submitTransaction('Transfer', 'a', 'Eve')), owner);
  }
  network.run('dev', 'save', 'Tom');
  network.run('dev', 'restore', 'empty');
  await assert.rejects(ownerOf(client, 'a'), /there is no asset a/);
  assert.equal(await price(), '');
  network.run('dev', 'restore', 'Tom');
  assert.equal(await ownerOf(client, 'a'), 'Eve');
  assertFails(network.try('dev', 'restore', 'Bob'), /no state 'Bob' is saved, but Ann, Tom, empty/);
  assertFails(network.try('dev', 'save', '../up'), /no slash/);
  assert.equal(await network.stop(), 0);
});

test('a change of the source takes effect, also after one that does not run', async (t) => {
  const source = copyOfChaincode();
  const network = await Network.start(t, ['--chaincode', `assets=${source}`]);
  const { contract } = network.connect();
  const file = path.join(source, 'index.js');
  const original = fs.readFileSync(file, 'utf8');
  const replace = (name, content) => {
    fs.writeFileSync(path.join(source, '.draft'), content);
    fs.renameSync(path.join(source, '.draft'), path.join(source, name));
  };
  network.run('dev', 'save', 'before');
  replace('index.js', original + 'missing();');
  await network.says(/\[assets Org1MSP\] .*ReferenceError[^]*Error: chaincode assets does not run/);
  replace('index.js', original.replace('async Read(', "async Greet() { console.log('was asked'); return 'hello'; }\n$&"));
  await network.says(/assets has changed, and runs anew/);
  assert.equal(text(await contract.submitTransaction('Greet')), 'hello');
  await network.says(/\[assets Org2MSP\] was asked/);

  const collections = JSON.parse(fs.readFileSync(path.join(source, 'collections_config.json')));
  replace('collections_config.json', JSON.stringify([...collections, { ...collections[0], name: 'more' }]));
  await network.says(/assets has changed, and runs anew/);
  network.run('dev', 'restore', 'before');
  assert.match(network.run('chaincode', 'status'), /assets: runs[^]*sequence 2[^]*prices, more/);
});

test('the commands for chaincodes work in the network, and by the variables of any peer', async (t) => {
  const network = await Network.start(t, [...withExample, '--orgs', '3', '--policy', "OR('Org2MSP.peer')"]);
  network.run('chaincode', 'invoke', 'assets', 'Create', '[1, 2]', '-5');
  assert.equal(network.run('chaincode', 'query', 'assets', 'Read', '[1, 2]', '--org', 'Org3'), '{"id":"[1, 2]","owner":"-5"}\n');
  const moved = JSON.parse(network.run('chaincode', 'invoke', '--json', 'assets', 'Transfer', '--', '[1, 2]', '--x'));
  assert.deepEqual([moved.result, moved.valid], ['-5', true]);
  network.run('chaincode', 'invoke', 'assets', 'SetPrice', 'a', '--transient', 'price=a=b');
  const { GRAPEVINE_DEV, ...variables } = network.variables('Org2');
  const elsewhere = { env: { ...process.env, ...variables, TMPDIR: newFolder() } };
  assert.equal(succeed(['chaincode', 'query', 'assets', 'ReadPrice', 'a'], elsewhere), 'a=b\n');
  assert.match(succeed(['chaincode', 'status'], elsewhere), /Org1MSP, Org2MSP, Org3MSP\n +policy +OR\('Org2MSP.peer'\)/);
  assertFails(network.try('chaincode', 'invoke', 'assets', 'Transfer', 'b', 'Ann'), /there is no asset b/);
  assertFails(network.try('chaincode', 'invoke', '-n', 'assets', 'Create', 'b'), /there is no option -n; put --/);
  assertFails(network.try('chaincode', 'invoke', 'assets', 'Create', 'b', 'Ann', '--endorser', 'Org1MSP'), /ENDORSEMENT_POLICY_FAILURE/);
  assertFails(network.try('chaincode', 'query', 'assets', 'Read', 'a', '--org', 'Org4'), /but Org1MSP, Org2MSP, Org3MSP/);
  assert.match(network.run('chaincode', 'status', 'cars'), /missing +the channel does not define it: install its package/);
});

test('a developer starts a chaincode, or attaches a debugger to one', async (t) => {
  const network = await Network.start(t, ['--chaincode', 'own=', ...withExample, '--debug', 'assets', '--debug-port', '0']);
  assert.match(network.output, /\[assets Org1MSP\] Debugger listening on ws:\/\/127.0.0.1:/);
  assert.match(network.run('chaincode', 'status', 'own'), /own: does not run/);
  const [, id, address] = /CORE_CHAINCODE_ID_NAME=(\S+) .*--peer.address (\S+)/.exec(network.output);
  const own = spawn('node_modules/.bin/fabric-chaincode-node', ['start', '--peer.address', address], {
    cwd: example,
    env: { ...process.env, CORE_CHAINCODE_ID_NAME: id, CORE_PEER_TLS_ENABLED: 'false', CORE_CHAINCODE_LOGGING_LEVEL: 'info' },
  });
  t.after(() => own.kill());
  await new Promise((ready) => own.stdout.on('data', (line) => line.includes('"ready"') && ready()));
  network.run('chaincode', 'invoke', 'own', 'Create', 'a', 'Tom');
});

test('a folder keeps its chain through a kill, and a snapshot of it begins another network', async (t) => {
  const folder = path.join(newFolder(), 'test-network');
  const first = await Network.start(t, [...withExample, '--folder', folder, '--channel', 'trade', '--orgs', '3']);
  for (const file of ['organizations/peerOrganizations/org2.example.com/connection-org2.json', 'channel-artifacts/trade.block',
    'organizations/peerOrganizations/org1.example.com/users/User1@org1.example.com/msp/keystore/priv_sk']) {
    assert.ok(fs.existsSync(path.join(folder, file)), file);
  }
  await first.connect().contract.submitTransaction('Create', 'a', 'Tom');
  first.run('dev', 'save', 'kept');
  const snapshot = path.join(newFolder(), 'snapshot');
  first.run('snapshot', '-c', 'trade', '--out', snapshot, '--config', `${folder}/grapevine-dev/nodes/peer0.org1.example.com`);
  assertFails(dev('--folder', folder), /runs in .* already/);
  await first.stop('SIGKILL');

  const read = ['--run', 'grapevine chaincode query assets Read a'];
  assert.match(succeed(['dev', ...withExample, ...read], { cwd: folder }), /Tom/);
  assertFails(dev('--folder', folder, '--orgs', '2'), /other settings.*--fresh/);
  assertFails(dev('--folder', folder, '--fresh', ...withExample, ...read), /there is no asset a/);

  const forked = await Network.start(t, ['--state', snapshot, '--chaincode', `assets=${copyOfChaincode()}`]);
  const client = forked.connect('Org3');
  forked.run('dev', 'save', 'real');
  assert.equal(text(await client.contract.submitTransaction('Transfer', 'a', 'Ann')), 'Tom');
  forked.run('dev', 'restore', 'real');
  assert.equal(await ownerOf(client, 'a'), 'Tom');
  fs.appendFileSync(path.join(snapshot, 'public_state.data'), 'x');
  assertFails(dev('--state', snapshot), /public_state.data' is not as it was/);
  assertFails(dev('--state', folder), /name a folder as `peer snapshot submitrequest`/);
});

test('after a kill neither files nor processes are left', async (t) => {
  const temporary = newFolder();
  const command = 'echo "$GRAPEVINE_DEV"; tail -f /dev/null & wait';
  const network = spawn('grapevine', ['dev', '--port', '0', ...withExample, '--run', command], { env: { ...process.env, TMPDIR: temporary } });
  const folder = text((await once(network.stdout, 'data'))[0]).trim();
  const children = fs.readFileSync(`/proc/${network.pid}/task/${network.pid}/children`, 'utf8').trim().split(' ');
  assert.equal(children.length, 4); // the cleaner, two chaincodes, the command
  network.kill('SIGKILL');
  await once(network, 'close'); // `tail` has the standard output as long as it lives
  spawnSync('flock', ['--shared', folder, 'true']); // the cleaner has the lock as long as it works
  assert.ok(!fs.statSync(folder, { throwIfNoEntry: false })?.isDirectory());
});

test('networks run side by side', async (t) => {
  const folders = [newFolder(), newFolder()];
  const networks = await Promise.all(folders.map((cwd, i) => Network.start(t, ['--orgs', '1', '--channel', `channel${i + 1}`], { cwd })));
  assert.deepEqual(networks.map((network) => network.variables().CHANNEL_NAME), ['channel1', 'channel2']);
  assertFails(grapevine(['dev', 'env']), /several development networks run; name one with --folder.*started in .*with space/);
  const inner = path.join(folders[1], 'application');
  fs.mkdirSync(inner);
  const channelIn = (cwd) => JSON.parse(grapevine(['dev', 'env', '--json'], { cwd }).stdout).CHANNEL_NAME;
  assert.deepEqual([folders[0], inner].map(channelIn), ['channel1', 'channel2']);
});

test('with a block time, transactions wait for others', async (t) => {
  const network = await Network.start(t, [...withExample, '--block-time', '1h']);
  const { contract } = network.connect();
  const submitted = await Promise.all([...Array(10).keys()].map((i) => contract.submitAsync('Create', { arguments: [`${i}`, 'Tom'] })));
  const blocks = await Promise.all(submitted.map(async (transaction) => (await transaction.getStatus()).blockNumber));
  assert.equal(new Set(blocks).size, 1);
});

test('bad input is told with its remedy, and the next start works', async (t) => {
  const server = net.createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  assertFails(grapevine(['dev', '--port', `${server.address().port}`]), /port \d+ is taken: .*--port 0/);
  assertFails(dev('--coverage', __filename), /--coverage: cannot write in/);

  const folder = newFolder();
  const source = newFolder();
  const start = (chaincode) => dev('--folder', folder, '--chaincode', `assets=${chaincode}`, '--run', 'true');
  assertFails(start(source), /has no go.mod, package.json[^]*cannot be built/);
  fs.writeFileSync(`${source}/go.mod`, 'module broken\n');
  fs.writeFileSync(`${source}/main.go`, 'package main\nfunc main() { missing() }\n');
  assertFails(start(source), /\[assets build\] .*main.go:2.*undefined: missing[^]*cannot be built/);
  fs.writeFileSync(`${source}/main.go`, 'package main\nfunc main() { println("goodbye") }\n');
  // This go.mod is incomplete, because its library needs a later version of Go.
  const incomplete = 'module broken\ngo 1.16\nrequire library v0.0.0\nreplace library => ./library\n';
  fs.writeFileSync(`${source}/go.mod`, incomplete);
  fs.mkdirSync(`${source}/library`);
  fs.writeFileSync(`${source}/library/go.mod`, 'module library\ngo 1.21\n');
  assertFails(start(source), /\[assets Org1MSP\] goodbye[^]*ended before the chaincode registered.*shim.Start/);
  assert.equal(fs.readFileSync(`${source}/go.mod`, 'utf8'), incomplete);
  const repaired = start(example);
  assert.equal(repaired.status, 0, repaired.output);

  fs.writeFileSync(`${folder}/grapevine-dev/network.json`, '{"format": 0}');
  assertFails(start(example), /another release: --fresh/);
  assert.equal(dev('--folder', folder, '--fresh', '--run', 'true').status, 0);
  fs.rmSync(`${folder}/grapevine-dev`, { recursive: true });
  assertFails(start(example), /keys of another network, which stay untouched/);
  fs.mkdirSync(`${folder}/ledgersData`);
  assertFails(start(example), /data folder of a peer.*--state/);
});

test('a full disk is told, and the next start works', (t) => {
  const folder = newFolder();
  if (spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'small', folder]).status !== 0) {
    if (process.env.GRAPEVINE_SKIPS) fs.appendFileSync(process.env.GRAPEVINE_SKIPS, `dev, ${t.name}: cannot mount\n`);
    return t.skip('cannot mount');
  }
  const script = `mount -t tmpfs -o size=8m small "$0"
    start() { grapevine dev --port 0 --folder "$0" --run "$1"; echo "status $?"; }
    for room in 0 100k 500k; do
      head -c $room /dev/zero > "$0/room"; cat /dev/zero > "$0/ballast" 2> /dev/null; rm "$0/room"
      start true; rm "$0/ballast"
    done
    start 'cat /dev/zero > "$GRAPEVINE_DEV/ballast" 2> /dev/null; grapevine dev save full'; rm "$0/ballast"
    start 'grapevine dev save roomy && grapevine dev restore roomy'`;
  const { stdout, stderr } = spawnSync('unshare', ['-rm', 'sh', '-c', `exec 2>&1; ${script}`, folder], { encoding: 'utf8' });
  const runs = (stdout + stderr).split(/(?<=status \d+\n)/);
  assert.equal(runs.length, 5, stdout);
  for (const run of runs.slice(0, 4)) assert.match(run, /No space left on device.*make room[^]*status 1/);
  assert.match(runs[4], /Restored 'roomy'.*\nstatus 0/);
});

require('./token');
