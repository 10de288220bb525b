// `explore`, `tx` and `state` as a user of a peer, compared with what the peer reads from its own ledger. It needs no browser.
//   node remote.test.js GRAPEVINE EMPTY_FOLDER
'use strict';
const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const http2 = require('node:http2');
const path = require('node:path');
const readline = require('node:readline');
const test = require('node:test');
const { fill, message } = require('./fill');
const { startExplorer, startNetwork } = require('./network');

const [grapevine, folder] = process.argv.slice(2);
const organizations = 'organizations: [{msp_id: Org1MSP, peers: [peer0.org1.example.com]}]\n';
const plan = `tls: false\n${organizations}chaincodes:
  - {name: lots, policy: "OR('Org1MSP.peer')", collections: [{name: prices, policy: "OR('Org1MSP.member')", blockToLive: 7}]}\n`;
const LARGE = 'x'.repeat(900_000);

// Runs a command that cannot find the development network.
const runOutside = (variables, ...words) => execFileSync(grapevine, words,
  { env: { TMPDIR: fs.mkdtempSync(path.join(folder, 'outside')), ...variables }, cwd: '/', encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity });

async function ask({ page }, route, query = {}) {
  const { origin, searchParams } = new URL(page);
  const answer = await (await fetch(`${origin}/ledger/${route}.json?channel=mychannel&${searchParams}&${new URLSearchParams(query)}`, { headers: { Connection: 'close' } })).json();
  assert.equal(answer.error, undefined);
  return answer;
}

async function list(server, route, query) {
  const { rows, next } = await ask(server, route, query);
  return next === undefined ? rows : [...rows, ...await list(server, route, { ...query, from: next })];
}

async function awaitCommit({ env }, id) {
  const tail = spawn(grapevine, ['channel', 'tail', '--from', '0', '--json'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const line of readline.createInterface(tail.stdout)) if (line.includes(id)) break;
  tail.kill();
}

// Starts a peer that answers every proposal with its member `response`.
async function startScriptedPeer(response) {
  const peer = { response, connections: 0 };
  const server = http2.createServer((request, answer) => request.resume().on('end', () => {
    const body = message({ 4: message(peer.response) });
    answer.setHeader('content-type', 'application/grpc');
    answer.addTrailers({ 'grpc-status': 0 });
    answer.end(Buffer.concat([Buffer.from(body.length.toString(16).padStart(10, '0'), 'hex'), body]));
  })).on('session', () => ++peer.connections);
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return Object.assign(peer, { address: `127.0.0.1:${server.address().port}` });
}

test('a remote ledger', { timeout: 600_000 }, async (t) => {
  const network = await startNetwork(grapevine, folder, plan);
  t.after(() => network.stop());
  // The large blocks follow small ones in a scan, and together exceed a batch.
  const ids = await fill(network.variables, 'lots', 70, (i) => ({ args: ['Put'], reads: i % 20 === 19 ? ['last'] : [],
    writes: { last: `{"n":${i}}`, ...(i < 7 && { large: i < 6 ? LARGE : 'x' }) }, event: i % 9 === 8 ? ['Made', `lot${i}`] : undefined }));
  const definitions = [message({ 1: 2, 2: 'a\x1b[2J', 3: '\u202e', 6: Buffer.from([0xff]) }), Buffer.from([0x12, 0x1b])];
  const odd = await fill(network.variables, '_lifecycle', 2, (i) => ({ args: ['CommitChaincodeDefinition', definitions[i]], writes: {} }));
  await awaitCommit(network, odd[1]);
  const explorer = await startExplorer(grapevine, [], network.env);
  t.after(() => explorer.stop());
  const remote = (...words) => runOutside(Object.fromEntries(Object.entries(network.variables).filter(([name]) => name.startsWith('CORE_PEER_'))), ...words);

  await t.test('scans find the same rows, without a proposal for each block', async () => {
    const proposals = async () => Number(/^endorser_proposals_received (\d+)/m.exec(await (await fetch(`${network.page}/metrics`)).text())[1]);
    for (const [route, query, count] of [['blocks', {}], ['activity', { chaincode: 'lots' }, 70], ['transactions', { only: 'events' }, 7],
      ['transactions', { only: 'invalid' }, 3], ['transactions', { key: 'large' }, 7], ['key', { chaincode: 'lots', key: 'last' }, 67]]) {
      const before = await proposals();
      const rows = await list(explorer, route, query);
      assert.ok(await proposals() - before < 30, route);
      assert.deepEqual(rows, await list(network, route, query));
      assert.equal(rows.length, count ?? rows[0].number + 1);
    }
  });

  await t.test('the search finds a hash, and says what it has left out', async () => {
    const { rows: [{ hash }] } = await ask(explorer, 'blocks', { height: 3 });
    for (const server of [network, explorer]) assert.equal((await ask(server, 'search', { text: hash.toUpperCase() })).block, 2);
    assert.deepEqual(await ask(explorer, 'search', { text: 'f'.repeat(64) }), { ids: [], keys: [], keysSearched: true, notSearched: ['private keys'] });
    assert.equal((await ask(explorer, 'search', { text: 'last', only: 'chain' })).keysSearched, false);
    assert.throws(() => remote('tx', ids[0].slice(0, 8)), /only whole transaction ids/);
  });

  await t.test('a peer with unusual answers', async (inner) => {
    const peer = await startScriptedPeer({ 1: 200, 3: message({ 1: 5 }) });
    const server = await startExplorer(grapevine, ['--address', peer.address, '-c', 'mychannel'], { ...network.env, ...network.variables });
    inner.after(() => server.stop());
    await inner.test('the first request uses the connection of the start', async () => {
      assert.equal((await ask(server, 'overview')).stamp, 5);
      assert.equal(peer.connections, 1);
    });
    await inner.test('an error of encoding denies only a hash', async () => {
      peer.response = { 1: 500, 2: 'string field contains invalid UTF-8' };
      const { notSearched } = await ask(server, 'search', { text: 'f'.repeat(64), only: 'chain', height: 5 });
      assert.deepEqual(notSearched, ['transactions: string field contains invalid UTF-8', 'private keys', 'keys']);
    });
    await inner.test('deep JSON is refused, and a long list is read', async () => {
      const askKeys = (extra) => {
        peer.response = { 1: 200, 3: `{"entries":[],"extra":${extra}}` };
        return ask(server, 'keys', { chaincode: 'lots', height: 5 });
      };
      await assert.rejects(askKeys('['.repeat(100) + ']'.repeat(100)), /too deep/);
      assert.deepEqual(await askKeys(`[${'{},'.repeat(300_000)}{}]`), { rows: [] }); // Quadratic work would outlast the request.
    });
  });

  await t.test('the commands answer as at the admin socket', async () => {
    for (const words of [['tx', ids[19]], ['state', 'get', 'lots', 'last', '--history'], ['state', 'list', 'lots'], ['state', 'query', 'lots', '{"selector":{"n":69}}']]) {
      assert.equal(remote(...words), network.run(...words));
    }
    assert.match(remote('tx', ids[19]), new RegExp(`\nconflict +it has read 'last' \\(not there\\), but block .* changed that key\nchanged by ${ids[18]}\n`));
    assert.throws(() => runOutside({ ...network.env, ...network.variables, CORE_PEER_ADDRESS: network.variables.ORDERER_ADDRESS }, 'tx', ids[0]), /lists no channels/);
    const { next } = JSON.parse(remote('state', 'list', 'lots', '--limit', '1', '--json'));
    assert.equal(remote('state', 'list', 'lots', '--start', next), 'last\t{"n":69}\n');
    const whole = JSON.parse(remote('tx', ids[0], '--whole'));
    assert.equal(whole.namespaces[0].writes[1].value, LARGE);
    assert.deepEqual(await ask(network, 'whole', { id: ids[0] }), whole);
    assert.equal(JSON.parse(network.run('tx', ids[8], '--whole')).event.payload, 'lot8');
  });

  await t.test('the columns of a query keep long numbers', async () => {
    const long = '100000000000000000000'; // It exceeds 64 bits, and a query's own rounding leaves it alone.
    const [id] = await fill(network.variables, 'lots', 1, () => ({ args: ['Put'], writes: { long: `{"a":${long},"b":"x,}","c":{"d":${long}}}` } }));
    await awaitCommit(network, id);
    const { entries } = await ask(explorer, 'query', { chaincode: 'lots', query: '{"selector":{"b":"x,}"}}' });
    assert.deepEqual(entries[0].fields, { a: long, b: 'x,}', c: `{"d":${long}}` });
  });

  await t.test('a definition is readable, and a malformed one is text or bytes', async () => {
    const { id, summary } = await ask(explorer, 'transaction', { from: '2.0' });
    assert.match(summary, /^lots .*, sequence 1$/);
    assert.match(remote('tx', id), /policy +OR\('Org1MSP.peer'\)\ncollection .*"blockToLive":7.*"name":"prices","policy":"OR\('Org1MSP.member'\)"/);
    assert.match(remote('tx', odd[0]), /definition a\\u001b\[2J \\u202e, sequence 2\npolicy +0xff\n/);
    assert.match(remote('tx', odd[1]), /argument +0x121b\n/);
    assert.deepEqual((await ask(explorer, 'transaction', { id: odd[1] })).arguments, ['0x121b']);
  });

  await t.test('an update shows its signer and only its change', async () => {
    for (const action of ['add', 'revoke']) network.run('dev', 'user', action, 'alice');
    const block = (await ask(explorer, 'overview')).peers[0].height - 1;
    const { update } = await ask(explorer, 'transaction', { from: `${block}.0` });
    assert.deepEqual(update.changes.map((change) => change.path), ['Application/Org1MSP/MSP/config/revocation_list']);
    assert.match(remote('tx', `${block}.0`), /signer +Org1MSP, .*Admin.*\nchange .*\n.*CRL.*\n +\+ revoked serial number/);
    assert.match(network.run('tx', '0.0'), /first configuration.*anchor_peers\n +\+ host: localhost, port: \d+.*MAJORITY Admins/s);
  });
});

test('a connection profile or grpcs:// names a peer with TLS', { timeout: 600_000 }, async (t) => {
  const { variables, stop } = await startNetwork(grapevine, fs.mkdtempSync(path.join(folder, 'tls')), organizations);
  t.after(stop);
  const url = `grpcs://${variables.CORE_PEER_ADDRESS}`;
  const pem = fs.readFileSync(variables.CORE_PEER_TLS_ROOTCERT_FILE, 'utf8');
  const profile = path.join(folder, 'profile.json');
  fs.writeFileSync(path.join(folder, 'ca.pem'), pem);
  fs.writeFileSync(profile, JSON.stringify({ client: { organization: 'One' }, organizations: { One: { mspid: 'Org1MSP', peers: ['inline'] } },
    peers: { bare: { url }, inline: { url, tlsCACerts: { pem: [pem] } }, beside: { url, tlsCACerts: { path: 'ca.pem' } } } }));
  const show = (...words) => runOutside({}, 'tx', '0.0', '--msp', variables.CORE_PEER_MSPCONFIGPATH, ...words);
  assert.match(show('--profile', profile), /^valid/);
  const stranger = { CORE_PEER_LOCALMSPID: 'Org2MSP', CORE_PEER_MSPCONFIGPATH: variables.CORE_PEER_MSPCONFIGPATH };
  assert.throws(() => runOutside(stranger, 'tx', '0.0', '--profile', profile), /which user calls/);
  assert.match(show('--profile', profile, '--peer', 'beside'), /^valid/);
  assert.match(show('--address', url, '--msp-id', 'Org1MSP', '--tls-root', path.join(folder, 'ca.pem')), /^valid/);
  assert.throws(() => show('--profile', profile, '--peer', 'bare'), /needs the peer's TLS CA/);
  assert.throws(() => show('--profile', profile, '--peer', 'none'), /profile.json:1: there is no peer 'none'/);
});
