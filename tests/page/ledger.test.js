// The page of a development network in Chromium, and the commands that look at its ledger.
//   node ledger.test.js GRAPEVINE STORE_CHAINCODE EMPTY_FOLDER
'use strict';
const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const http = require('node:http');
const path = require('node:path');
const consumers = require('node:stream/consumers');
const { test } = require('node:test');
const { Browser } = require('./browser');
const { fill, sha256 } = require('./fill');
const { startNetwork } = require('./network');

const [grapevine, chaincode, folder] = process.argv.slice(2);
const HTML = '<img src=x onerror=alert(1)><b>bold</b>';
const ODD_KEY = 'a&b=c #d+e%f\\g/\u00e4?';

// The first peer is not in the second channel, and does not hold the collection.
const plan = `tls: false
organizations:
  - {msp_id: Org1MSP, peers: [peer0.org1.example.com], ca: false}
  - {msp_id: Org2MSP, peers: [peer0.org2.example.com], ca: false}
channels: [{name: both}, {name: second, members: [Org2MSP]}]
chaincodes:
  - name: store
    channel: both
    path: ${JSON.stringify(chaincode)}
    policy: OR('Org1MSP.peer','Org2MSP.peer')
    collections: [{name: prices, policy: "OR('Org2MSP.member')", requiredPeerCount: 0, maxPeerCount: 0, memberOnlyRead: true}]
  - {name: notes, channel: second, path: ${JSON.stringify(chaincode)}}
`;

const oddities = [
  { args: ['Html', HTML], writes: { [HTML]: HTML }, event: [HTML, HTML] },
  { args: ['Odd'], writes: { [ODD_KEY]: '{"big":12345678901234567890,"list":[]}', '\0owner~car\0Tom\0car7\0': '\0' } },
  { args: ['Binary', Buffer.from([0xff, 0, 1])], writes: { binary: Buffer.from([0xff, 0, 1]), large: 'x'.repeat(300_000) } },
  { args: ['Many'], writes: Object.fromEntries(Array.from({ length: 1100 }, (_, i) => [`z${i}`, 'one of many'])) },
  { args: ['Late'], reads: ['counter'], writes: { counter: 'lost' }, event: ['Unsent', ''] },
];
const ordinary = (i) => ({ args: ['Create', `car${i}`], writes: { [`car${String(i).padStart(2, '0')}`]: `value ${i}`, counter: `count ${i}` } });

test('the ledger of a development network', { timeout: 800_000 }, async (t) => {
  const network = await startNetwork(grapevine, folder, plan);
  t.after(() => network.stop());
  const browser = await Browser.start(path.join(folder, 'browser'));
  t.after(() => browser.stop());
  const invoke = (...words) => JSON.parse(network.run('chaincode', 'invoke', ...words, '--json')).id;
  const ids = await fill(network.variables, 'store', 60 + oddities.length, (i) => oddities[i - 60] ?? ordinary(i));
  // A peer that is far behind endorses nothing.
  for (const peer of ['peer0.org1.example.com', 'peer0.org2.example.com']) {
    await browser.open(`${network.page}/#transactions?peer=${peer}&id=${ids.at(-1)}`);
    await browser.shows('#detail', /^store Late/, 300_000);
  }
  const noteId = invoke('notes', 'put', 'note1', 'of the second channel');
  invoke('store', 'putpvt', 'prices', 'price1', '--transient', 'value=4711', '--org', 'Org2', '--endorser', 'Org2MSP');
  invoke('store', 'put', 'colour', 'green');
  const get = async (route, headers) => {
    const [response] = await once(http.get(`${network.page}/${route}`, { headers }), 'response');
    return `${response.statusCode} ${await consumers.text(response)}`;
  };
  const back = () => browser.run(() => globalThis.history.back());
  const search = (text) => browser.enter('#search input', text);

  await t.test('commands find the network, the channel and a peer in it', () => {
    assert.match(network.run('tx', noteId.slice(0, 8)), /^valid.*\n.* of channel second\n/);
    assert.match(network.run('state', 'get', 'notes', 'note1'), /^value +of the second channel\n/);
    assert.equal(network.run('state', 'list', 'store', 'co'), 'colour\tgreen\ncounter\tcount 59\n');
    assert.equal(new Set(network.run('state', 'list', 'store', 'z').trim().split('\n')).size, 1100);
    assert.match(network.run('node', 'status', '--org', 'Org2'), /Org2MSP/);
    assert.equal(JSON.parse(network.run('channel', 'getinfo', '--json')).channel, 'both');
    assert.match(network.run('channel', 'tail', '--chaincode', 'notes', '--no-wait'), /"note1"/);
    assert.match(network.run('privatedata', 'status', '-c', 'second'), /^channel second/);
    assert.throws(() => network.run('channel', 'leave'), /channelID/);
    assert.throws(() => network.run('peers', '--org', 'Org9'), /Org1MSP/);
  });

  await t.test('other origins get no contents', async () => {
    for (let round = 0; round < 2; ++round) {
      assert.match(await get('ledger/keys.json?channel=both&chaincode=store', { Origin: network.page }), /^200 .*value 1/);
      assert.match(await get('transactions.json'), /^200 .*green/);
      for (const headers of [{ Host: 'foreign.example.com' }, { Origin: 'http://127.0.0.1:1' }, { Origin: 'null' }, { 'Sec-Fetch-Site': 'same-site' }]) {
        for (const route of ['overview', 'calls', 'keys']) assert.match(await get(`ledger/${route}.json?channel=both&chaincode=store`, headers), /^403 /);
        assert.equal(await get('transactions.json', headers), '200 null');
      }
    }
  });

  await t.test('calls that fail and queries have rows', async () => {
    await browser.open(network.page);
    await browser.shows('#list', /store put\(colour, green\).* valid/);
    network.run('chaincode', 'query', 'store', 'get', 'colour');
    await browser.shows('#detail', /^store get Outcome answered .*Read colour.*Response green .*User1/);
    assert.throws(() => invoke('store', 'put', HTML));
    await browser.shows('#detail', /Outcome failed .*put needs 2 arguments, got 1.*Arguments <img/);
    await browser.enter('select[name=Show]', 'failed');
    await browser.shows('#list', /^(?!.*colour).*put needs 2/);
  });

  await t.test('pages of transactions can be bookmarked, and Back leads back', async () => {
    await browser.view('Transactions');
    await browser.shows('#detail', /^store put Outcome valid .*Written colour green/);
    await browser.click('#pages a', 'Older');
    await browser.shows('#list', /Create\(car0\).*configuration/);
    await browser.click('#list tr', 'car3)');
    await browser.shows('#detail', /Written car03 value 3 /);
    const bookmark = await browser.run(() => globalThis.location.href);
    await back();
    await browser.shows('#detail', /^(?!.*car03)store Create/);
    await back();
    await browser.shows('#list', /store put\(colour, green\)/);
    await browser.open(bookmark);
    await browser.shows('#list tr:has([aria-current])', /car3\)/);
  });

  await t.test('a conflict leads to the transaction that came first', async () => {
    await browser.enter('select[name=Outcome]', 'invalid');
    await browser.shows('#detail', /^store Late Outcome MVCC_READ_CONFLICT .*it has read 'counter' \(not there\).*Not written counter lost/);
    await browser.click('#detail a', "'counter'");
    await browser.shows('#detail', /^counter .*History/);
    await back();
    await browser.shows('#detail', /^store Late/);
    await browser.click('#detail a', ', transaction ');
    await browser.shows('#detail', /^store Create .*count 59/);
  });

  await t.test('a key has its whole history', async () => {
    await browser.click('#detail a', 'counter');
    await browser.shows('#detail', /^counter .* count 59 History, newest first .*count 10 Older/);
    await browser.click('#detail a', 'Older');
    await browser.shows('#detail', /first Block \d+ [^B]*count 9 .*count 0 . Newest$/);
    assert.doesNotMatch(await browser.shows('#list', /car00/), /owner~car/);
    await browser.click('#pages a', 'Next');
    await browser.shows('#list', /car59 value 59 .*large x+\.\.\. \(300000 bytes\)/);
    await browser.enter('#tools input', 'Tom');
    await browser.shows('#list', /^Key Value Block \\0owner~car\\0Tom\\0car7\\0 \\0 \d+ ?$/);
  });

  await t.test('the search finds blocks, ids and keys of all channels', async () => {
    for (const [text, found] of [['0', /^Block 0 .*configuration/], [ids[7].slice(0, 8), /car07 value 7/], [noteId, /^notes put/],
      ['owner~car', /^\\0owner~car\\0Tom/], ['binary', /0xff0001/], [ODD_KEY, /"big": 12345678901234567890, "list": \[\] }/]]) {
      await search(text);
      await browser.shows('#detail', found);
    }
    await search('car1');
    await browser.shows('#list', /Key car10 value 10 both \/ store .*car19/);
    await browser.open(`${network.page}/#search?channel=second&text=car1`);
    await browser.click('#pages a', "Keys that contain 'car1' in both / store");
    await browser.shows('main', /car10 .*car19 .* 10 keys /);
    await search('nothing');
    await browser.shows('#list', /Nothing was found for 'nothing'/);
  });

  await t.test('the overview counts by chaincode and organisation, and its bars lead to transactions', async () => {
    await browser.open(`${network.page}/#overview`);
    await browser.shows('#detail', /^70 transactions, 1 invalid .* store 67 1 _lifecycle 3 0 .* Org1MSP 68 1 Org2MSP 2 0/);
    const plotted = (name) => browser.run((wanted) => [...globalThis.document.querySelectorAll('figure')].map((figure) =>
      [...figure.querySelectorAll('a')].reduce((sum, { title }) => sum + Number(new RegExp(`${wanted}: (\\d+)`).exec(title)?.[1] ?? 0), 0)), name);
    assert.deepEqual(await plotted('store'), [67, 1]);
    await browser.enter('#tools select', 'organisation');
    await browser.shows('#detail tr:has(.swatch)', /Org1MSP/);
    assert.deepEqual(await plotted('Org2MSP'), [2, 0]);
    await browser.click('figure.invalid a', '');
    await browser.shows('#detail', /^store Late/);
  });

  await t.test('a definition and a configuration are readable', async () => {
    await browser.open(`${network.page}/#transactions?chaincode=_lifecycle`);
    assert.doesNotMatch(await browser.shows('#detail', /Chaincode store .*Policy OR\('Org1MSP.peer', ?'Org2MSP.peer'\) Collections prices .*'Org2MSP.member'/), /\\u00|0x/);
    network.run('dev', 'user', 'add', 'alice');
    network.run('dev', 'user', 'revoke', 'alice');
    await browser.view('Transactions');
    await browser.shows('#detail', /^configuration .*Signed by Org1MSP .*Admin.*revocation_list \+ /);
  });

  await t.test('what users wrote stays text', async () => {
    await browser.view('Events');
    assert.doesNotMatch(await browser.shows('#list', /<img src=x/), /Unsent/);
    await browser.shows('#detail', /Written <img src=x/);
    await browser.click('#detail a', '<img');
    await browser.shows('#detail pre', /^<img src=x onerror=alert\(1\)><b>bold<\/b>$/);
    assert.equal(await browser.run(() => globalThis.document.querySelectorAll('img, b').length), 0);
  });

  await t.test('a private value is shown by the peer that holds it', async () => {
    await browser.enter('select[name=Collection]', 'prices');
    await browser.shows('#list', /hash [0-9a-f]+\.\.\. \(this peer holds only its hash\)/);
    await browser.enter('#tools input', 'price');
    await browser.shows('#list', /^This peer has only hashes for 1 key, and cannot search/);
    await browser.enter('select[name=Peer]', 'peer0.org2.example.com');
    await browser.shows('#detail', /^price1 .*Collection prices .* 4711 History, newest first .*store putpvt.* 4711/);
    await browser.click('#detail .change a', 'Block');
    await browser.shows('#detail', /Written store, collection prices price1 4711/);
  });

  await t.test('a conflict on a private key has its name only for members of the collection', async () => {
    const [id] = await fill(network.variables, 'store', 1, () => ({ args: ['Peek'], privateReads: { prices: 'price1' }, writes: { seen: '1' } }));
    const sentence = (name) => new RegExp(`it has read ${name} of collection prices \\(not there\\), but block \\d+, transaction 0 changed that key`);
    const hash = `the key with the hash ${sha256(Buffer.from('price1')).toString('hex', 0, 8)}\\.\\.\\.`;
    for (const [org, name] of [[1, hash], [2, "'price1'"]]) {
      await browser.open(`${network.page}/#transactions?peer=peer0.org${org}.example.com&id=${id}`);
      await browser.shows('#detail', sentence(name));
      for (const remote of [[], ['--user', 'User1']]) assert.match(network.run('tx', id, '--org', `Org${org}`, ...remote), sentence(name));
    }
    // The user's organisation counts, even at a peer that has the name.
    const member = JSON.parse(network.run('dev', 'env', 'Org2', '--json')).CORE_PEER_ADDRESS;
    const told = network.run('tx', id, '-c', 'both', '--org', 'Org1', '--user', 'User1', '--address', member, '--whole');
    assert.match(told, sentence(hash));
    assert.doesNotMatch(told, /price1/);
    assert.doesNotMatch(await get('transactions.json'), /'price1' of collection/);
  });

  await t.test('writes and histories mark the changed fields, as text', async () => {
    invoke('store', 'put', 'record', '{"same":1,"n":12345678901234567890,"gone":true,"in":{"list":[1]}}');
    const id = invoke('store', 'put', 'record', '{"n":12345678901234567891,"same":1,"in":{"list":[1,"<b>"]}}');
    const changes = /[^}] \u2212 n: 12345678901234567890 \+ n: 12345678901234567891 \u2212 gone: true \+ in\.list\[1\]: "<b>" Whole value [A-Z]/;
    await browser.open(`${network.page}/#transactions?id=${id}`);
    await browser.shows('#detail', changes);
    await browser.click('#detail summary', 'Whole value');
    await browser.shows('#detail', /Whole value \{ "n": 12345678901234567891, "same": 1/);
    await browser.click('#detail a', 'record');
    await browser.shows('#detail', new RegExp(`History.*${changes.source}`));
    await browser.view('Chaincodes');
    await browser.shows('#list', /Collections prices for Org2MSP Values stay for ever/);
  });

  await t.test("a key's policy is shown, and is named when it fails", async () => {
    const [guarded] = await fill(network.variables, 'store', 1, () => ({ args: ['Guard'], writes: { deed: '1' }, owners: { deed: 'Org2MSP' } }));
    await browser.open(`${network.page}/#transactions?id=${guarded}`);
    await browser.shows('#detail', /deed policy OR\('Org2MSP.peer'\)/);
    const sentence = /FAILURE: the policy of key 'deed' in chaincode store is OR\('Org2MSP.peer'\); endorsed by peer0.org1.example.com \(Org1MSP\); could have endorsed: Org2MSP.peer/;
    assert.throws(() => network.run('chaincode', 'invoke', 'store', 'put', 'deed', '2', '--endorser', 'Org1MSP'),
      ({ message }) => sentence.test(message) && /remedy: let the organisations of the key's policy/.test(message));
    await browser.view('Calls');
    await browser.shows('#detail', /Failed the policy of key 'deed' in chaincode store It requires OR\('Org2MSP.peer'\) .* Could have endorsed Org2MSP.peer Remedy let the org/);
    await browser.shows('#list', sentence);
    await browser.click('#detail a', 'in block');
    await browser.shows('#detail', /FAILURE Failed the policy of key 'deed' .*Not written deed 2 .*Submitted by/);
    await browser.click('#detail a', 'deed');
    await browser.shows('#detail', /^deed .* Policy OR\('Org2MSP.peer'\)/);
    for (const remote of [[], ['--user', 'User1']]) assert.match(network.run('state', 'get', 'store', 'deed', ...remote), /\npolicy +OR\('Org2MSP.peer'\)\n/);
  });

  await t.test('arrow keys choose a row, and Tab stops at only one', async () => {
    const press = (key) => browser.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key });
    await browser.open(`${network.page}/#keys?chaincode=store&text=car0`);
    await browser.shows('#detail', /^car00/);
    for (const key of ['ArrowUp', 'ArrowDown', 'ArrowDown', 'ArrowDown', 'ArrowUp']) await press(key);
    await browser.shows('#detail', /^car02/);
    await browser.shows('#list tr:has([aria-current])', /^car02/);
    assert.deepEqual(await browser.run(() => [...globalThis.document.querySelectorAll('#list a')].filter((one) => one.tabIndex === 0).map((one) => one.textContent)), ['car02']);
  });

  await t.test('the overview draws no bars for the time before the transactions that it has read', async () => {
    // The answer is that of a longer ledger, which had 100 transactions a second.
    await browser.run(() => {
      const original = globalThis.fetch;
      const rows = Array.from({ length: 1000 }, (_, i) => ({ block: 5000 - i, transaction: 0, time: new Date(1e12 - 1 - 10 * i), valid: true, chaincode: 'store', mspId: 'A' }));
      globalThis.fetch = async (address, options) => (address.includes('activity') ? Response.json({ rows, next: '4000' }) : original(address, options));
      globalThis.location.hash = 'overview';
    });
    await browser.shows('#detail', /^The newest 1,000 transactions/);
    assert.deepEqual(await browser.run(() => [...globalThis.document.querySelector('.bars').children].map((bar) => bar.title.endsWith('store: 100'))), Array(10).fill(true));
  });

  await t.test('an open page follows new transactions and a restore', async () => {
    network.run('dev', 'save', 'green');
    await browser.open(`${network.page}/#transactions?channel=second`);
    await browser.shows('#list', /put\(note1/);
    invoke('notes', 'put', 'note2', 'undone');
    await browser.shows('#list', /put\(note2, undone\).*put\(note1/);
    network.run('dev', 'restore', 'green');
    invoke('notes', 'put', 'note3', 'at the same height');
    await browser.shows('#list', /^(?!.*note2).*put\(note3.*put\(note1/);
  });

  await t.test('an address that names nothing says so', async () => {
    for (const [address, problem] of [['blocks?block=999', /there is no block 999/], ['transactions?id=4711', /no transaction '4711'/],
      ['transactions?from=x', /'from' must be BLOCK/], ['keys?channel=third', /no peer is in channel 'third'/], ['calls?call=999', /not kept/]]) {
      await browser.run((hash) => { globalThis.location.hash = hash; }, address);
      await browser.shows('main', problem);
    }
  });

  await t.test('the page of the network is one click away, and keeps the peer and the channel', async () => {
    await browser.open(`${network.page}/#members?channel=both&peer=peer0.org2.example.com`);
    await Promise.all([once(browser, 'Page.loadEventFired'), browser.view('Network')]);
    await browser.shows('header', /knows of its network Ledger and calls/);
    await browser.shows('#hint', /Org2MSP/);
    await Promise.all([once(browser, 'Page.loadEventFired'), browser.run(() => globalThis.document.getElementById('ledger').click())]);
    await browser.shows('#list', /Anchor peers/);
    assert.equal(await browser.run(() => globalThis.document.querySelector('select[name=Peer]').value), 'peer0.org2.example.com');
    assert.match(await get('network.json', { Host: 'proxy.example.com' }), /^200 /);
    assert.deepEqual(browser.problems, []);
  });

  await t.test('a peer that runs by itself on the same ledger serves none of it', async () => {
    await network.stop();
    const config = ['--config', path.join(folder, 'grapevine-dev/nodes/peer0.org1.example.com')];
    const peer = spawn(grapevine, ['node', 'start', ...config], { stdio: 'ignore', env: {} });
    t.after(() => peer.kill() && once(peer, 'close'));
    network.run('node', 'status', '--wait', '120', ...config);
    assert.match(await get('network.json'), /^200 /);
    assert.equal(await get('transactions.json'), '200 null');
    for (const route of ['overview', 'calls', 'keys']) assert.match(await get(`ledger/${route}.json?channel=both&chaincode=store`), /^404 /);
  });
});
