// Calls and rich queries from the web UI, `state query` and `explore`. $SCREENSHOTS may name a folder for pictures.
//   node calls.test.js GRAPEVINE FOLDER_WITH_THE_CONTRACT
'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const http = require('node:http');
const path = require('node:path');
const consumers = require('node:stream/consumers');
const { test } = require('node:test');
const { Browser } = require('./browser');
const { fill } = require('./fill');
const { startExplorer, startNetwork } = require('./network');

const [grapevine, folder] = process.argv.slice(2);
const plan = `tls: false
organizations: [{msp_id: Org1MSP, peers: [peer0.org1.example.com], ca: false}]
chaincodes: [{name: lots, path: contract}]
`;
// A scan of these takes more than one request.
const LOTS = 120;
const lot = (i) => [`lot${String(i).padStart(3, '0')}`, JSON.stringify({ farm: i % 60 === 59 ? 'north' : 'south', kg: i, odd: i % 2, text: 'x'.repeat(25_000) })];
const base64 = (bytes) => Buffer.from(bytes).toString('base64');
const callOf = (changes) => JSON.stringify({ chaincode: 'lots', mspId: 'Org1MSP', user: 'User1', arguments: [base64('Echo')], transient: {}, endorsers: [], init: false, submit: false, ...changes });

const NEARLY_LOOPBACK = ['localhost.example.com', 'notlocalhost', 'a.localhost', 'localhost.', '127.0.0.1.example.com:80', '127.0.0.10', '[::1].example.com',
  'localhost:80@example.com', 'localhost:80.example.com', 'peer0.org1.example.com.example.net'];

async function ask(address, headers = {}, body = undefined, method = body === undefined ? 'GET' : 'POST') {
  const request = http.request(address, { method, headers: { 'Content-Type': 'application/json', ...headers } });
  const [response] = await once(request.end(body), 'response');
  return `${response.statusCode} ${await consumers.text(response)}`;
}

test('calls, queries and the explorer', { timeout: 800_000 }, async (t) => {
  const network = await startNetwork(grapevine, folder, plan, ['--couchdb']);
  t.after(() => network.stop());
  const browser = await Browser.start(path.join(folder, 'browser'));
  t.after(() => browser.stop());
  await browser.open(network.page);
  await browser.shows('#views [aria-current]', /New call/);
  const ids = await fill(network.variables, 'lots', LOTS / 10, (i) => ({ args: ['Import', `part${i}`], writes: Object.fromEntries(Array.from({ length: 10 }, (_, j) => lot(i * 10 + j))) }));
  await browser.open(`${network.page}/#transactions?id=${ids.at(-1)}`);
  await browser.shows('#detail', /^lots Import/, 300_000);
  const send = `${network.page}/ledger/send.json?channel=mychannel`;
  const query = (text, ...options) => JSON.parse(network.run('state', 'query', 'lots', text, '--json', ...options));
  const type = (name, ...values) => browser.run((wanted, texts) => globalThis.document.getElementsByName(wanted).forEach((one, i) => { one.value = texts[i]; }), name, values);
  const tab = async (title, selector, pattern) => {
    await browser.view(title);
    await browser.shows('#views [aria-current]', new RegExp(title));
    await browser.settled();
    await browser.shows(selector, pattern);
  };
  const run = async (text) => {
    await browser.settled();
    await type('query', text);
    await browser.click('button', 'Run');
  };
  const fitsScreens = async (name) => {
    for (const [width, height] of [[390, 800], [1100, 560]]) {
      await browser.send('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: 1, mobile: false });
      assert.ok(await browser.run(() => [...globalThis.document.querySelectorAll('html, #tabs, #views, #tools, #detail')].every((one) => one.scrollWidth <= one.clientWidth)), `${name} at ${width}`);
      assert.ok(await browser.run(() => globalThis.document.querySelector('.bar').getBoundingClientRect().bottom < 120), `the header of ${name} at ${width}`);
      if (process.env.SCREENSHOTS) fs.writeFileSync(`${process.env.SCREENSHOTS}/${name}-${width}.png`, (await browser.send('Page.captureScreenshot')).data, 'base64');
    }
  };

  await t.test('the form submits a function of the metadata as the chosen user', async () => {
    await browser.open(`${network.page}/#call`);
    await browser.shows('#list', /Create\(id: string, farm: string\) Count\(query: string\) Echo\(\) <img src=x>/);
    await browser.settled();
    assert.match(await ask(`${network.page}/ledger/calls.json`), /"calls":\[\]/);
    await type('argument', 'lot7', 'west');
    network.run('dev', 'user', 'add', 'alice');
    await browser.shows('select[name=user]', /alice/);
    await type('user', 'alice (Org1MSP)');
    await tab('Calls', '#list', /No chaincode has been called/);
    await browser.run(() => globalThis.history.back());
    await browser.shows('#detail', /farm: string/);
    await browser.run(() => globalThis.document.getElementsByName('argument')[1].focus());
    await browser.send('Input.dispatchKeyEvent', { type: 'keyDown', key: 'Enter', text: '\r' });
    await browser.shows('#outcome', /Outcome valid .*"owner": "alice.*Written lot7 .*Event Created lot7 .*in block \d+/);
    assert.equal(await browser.run(() => globalThis.document.activeElement.value), 'west');
    assert.match(network.run('state', 'get', 'lots', 'lot7'), /west/);
    await fitsScreens('call');
    await browser.click('button', 'Evaluate');
    await browser.shows('#outcome', /Outcome answered .*Event, not sent Created lot7/);
    await type('function', 'Echo');
    for (let i = 0; i < 2; ++i) await browser.click('button', 'Add transient');
    await type('key', 'k', 'k');
    await type('value', '\u00e4', '');
    await browser.click('button', 'Evaluate');
    await browser.shows('#outcome', /Two transient entries have the key 'k'/);
    await type('key', 'k', 'a');
    await browser.click('button', 'Evaluate');
    await browser.shows('#outcome', /Outcome answered Response \S*-6b-c3a4 .*Called by alice/);
    await type('function', '<b>');
    await browser.click('button', 'Evaluate');
    await browser.shows('#outcome', /Outcome failed .*does not exist: <b>.*Called by alice/);
    assert.equal(await browser.run(() => globalThis.document.querySelectorAll('img, b').length), 0);
  });

  await t.test('a repeated call and its command have the same bytes', async () => {
    const words = ['Echo', "it's $(echo a) `echo b` !! \\", "$HOME'", '', '--json', '--', 'query', '[1,2]', '~', 'a\r\nb\n', '\u202e\ufeff', [0xff, 0x1b]];
    const transient = { file: base64('@package.json'), "a 'b": base64([0, 1]), text: base64('x=y z') };
    const { result } = JSON.parse((await ask(send, {}, callOf({ arguments: words.map(base64), transient, user: 'Admin' }))).slice(4));
    await tab('Calls', '#detail', /^lots Echo .*Admin/);
    await browser.click('#detail a', 'Repeat');
    await browser.shows('#detail', /Argument \(base64\)/);
    await browser.click('button', 'Evaluate');
    await browser.shows('#outcome pre', new RegExp(`^${result}$`));
    await browser.click('button', 'Copy');
    const command = await browser.shows('#outcome pre', /^grapevine chaincode query .*--user Admin [ -~]*$/);
    assert.equal(execFileSync('bash', ['-c', `grapevine() { "$0" "$@"; }; ${command}`, grapevine], { env: network.env, encoding: 'utf8' }), `${result}\n`);
    await fitsScreens('repeat');
  });

  await t.test('other sites cannot call, and a wrong call names its mistake', async () => {
    for (const headers of [...NEARLY_LOOPBACK.map((Host) => ({ Host })), { Host: 'peer0.org1.example.com', Origin: 'http://peer0.org1.example.com' },
      { Origin: `${network.page}0` }, { Origin: 'http://127.0.0.1:1' }, { Origin: 'null' }, { 'Sec-Fetch-Site': 'cross-site' }]) {
      assert.match(await ask(send, headers, callOf()), /^403 /);
      assert.match(await ask(`${network.page}/logspec`, headers, '{"spec":"fatal"}', 'PUT'), /^403 /, JSON.stringify(headers));
      for (const route of ['ledger/input', 'ledger/users', 'ledger/query']) assert.match(await ask(`${network.page}/${route}.json`, headers), /^403 /);
    }
    assert.match(await ask(send, {}, callOf({ chaincode: '_lifecycle', user: 'Admin', arguments: [base64('InstallChaincode'), ''] })), /^403 .*does not call _lifecycle/);
    assert.doesNotMatch(await ask(`${network.page}/logspec`), /fatal/);
    assert.match(await ask(`http://${network.variables.ORDERER_ADMIN_ADDRESS}/participation/v1/channels/mychannel`, { Origin: 'null' }, undefined, 'DELETE'), /^403 /);
    assert.match(await ask(send), /^400 .*must be POST/);
    assert.match(await ask(send, { 'Content-Type': 'text/plain' }, callOf()), /^400 .*Content-Type/);
    for (const [body, error] of [['{', /cannot be read/], ['[]', /cannot be read/], [callOf({ arguments: [1] }), /must be string/], [callOf({ arguments: ['?'] }), /not base64/],
      [callOf({ user: '../users/Admin' }), /has no user/], [callOf({ mspId: 'Org9' }), /Org1MSP/], ['x'.repeat(5 << 20), /^413 /]]) {
      assert.match(await ask(send, {}, body), error);
    }
  });

  await t.test('scripts on loopback set log levels without a token', async () => {
    for (const [i, Host] of ['127.0.0.1:1', 'LOCALHOST', '[::1]', '[::1]:1', 'peer0.org1.example.com:9444'].entries()) {
      assert.equal(await ask(`${network.page}/logspec`, { Host, 'Content-Type': 'text/plain' }, `{"spec":"a${i}=debug:info"}`, 'PUT'), '204 ');
      assert.equal(await ask(`${network.page}/logspec`, { Host: 'proxy.example.com' }), `200 {"spec":"a${i}=debug:info"}`);
    }
    assert.match(await ask(`${network.page}/logspec`, {}, '[]', 'PUT'), /^400 .*must be like/);
  });

  await t.test('state query shows its plan, and its parts leave nothing out', () => {
    const indexed = query('{"selector":{"farm":"north","kg":{"$gt":0}}}');
    assert.deepEqual([indexed.index, indexed.scan, indexed.documentsRead, indexed.suggestedIndex], ['farms', false, 2, undefined]);
    const odd = Array.from({ length: LOTS / 2 }, (_, i) => 2 * i + 1);
    for (const [selector, expected] of [['"odd":1', odd], ['"odd":1,"farm":"south","kg":{"$gte":0}', odd.filter((kg) => kg % 60 !== 59)]]) {
      const text = `{"selector":{${selector}},"fields":["kg"]}`;
      for (const bound of [['--max-documents', '1'], ['--limit', '7']]) {
        const first = query(text, ...bound);
        assert.ok(first.documentsRead < LOTS);
        assert.deepEqual([...first.entries, ...query(text, '--bookmark', first.bookmark).entries].map(({ value }) => JSON.parse(value).kg), expected);
      }
    }
    const skipping = '{"selector":{"odd":1},"fields":["kg"],"skip":3}';
    const start = query(skipping, '--limit', '7');
    assert.deepEqual([...start.entries, ...query(skipping, '--bookmark', start.bookmark).entries].map(({ value }) => JSON.parse(value).kg), odd.slice(3));
    const sorted = query('{"selector":{},"sort":[{"kg":"desc"}]}', '--limit', '1');
    assert.deepEqual([sorted.entries[0].key, sorted.sortLacksIndex], ['lot119', true]);
    assert.throws(() => query('{"selector":\n{kg:1}}'), /line 2, column 2/);
    assert.throws(() => query('{"kg":1}'), /no "selector"/);
    assert.throws(() => query('{"selector":{}}', '--bookmark', 'x'), /[Bb]ookmark/);
    assert.throws(() => network.run('state', 'query', 'none', '{"selector":{}}'), /no chaincode "none"/);
  });

  await t.test('a query in the page offers an index, and can be cancelled', async () => {
    await tab('Query', '#list', /Enter a query/);
    await run('{"selector":{"kg":{"$gtt":1}}}');
    await browser.shows('#list', /wrong at selector\.kg\.\$gtt: Invalid operator/);
    await run('{"selector":{"kg":{"$gt":115}}}');
    await browser.shows('#detail', /Rows 4 Documents read 121 Index none.*"fields": \[ "kg" \]/);
    await browser.shows('#list', /^Key kg farm odd text lot116 116 south 0 x/);
    await browser.settled();
    await fitsScreens('query');
    await browser.run(() => {
      const pages = globalThis.document.getElementById('pages');
      new globalThis.MutationObserver((_, observer) => { observer.disconnect(); pages.querySelector('button').click(); }).observe(pages, { childList: true });
    });
    await browser.click('button', 'Run');
    await browser.shows('main', /No document matches so far\. Continue/);
    await browser.click('#pages a', 'Continue');
    await browser.shows('#list', /lot116 .*lot119/);
  });

  await t.test("a chaincode's scan gets a warning", async () => {
    network.run('chaincode', 'query', 'lots', 'Count', '{"selector":{"farm":"north","kg":59}}');
    await tab('Calls', '#detail', /^(?!.*Warnings).*1 document read; index: farms/);
    network.run('chaincode', 'query', 'lots', 'Count', '{"selector":{"kg":5}}');
    await browser.shows('#detail', /"fields":\["kg"\].*\[query-without-index\].*121 documents read; index: none/);
    await fitsScreens('calls');
    await tab('Chaincodes', '#list', /Indexes farms on farm/);
  });

  await t.test('an open form shows a failed build, keeps its input, and follows the next build', async () => {
    await tab('New call', '#detail', /farm: string/);
    await type('argument', 'typed', 'before');
    const [source, manifest] = ['index.js', 'package.json'].map((name) => path.join(folder, 'contract', name));
    const good = fs.readFileSync(source, 'utf8');
    const settings = fs.readFileSync(manifest, 'utf8');
    fs.writeFileSync(manifest, settings.replace('"index.js"', '"dist/index.js"').replace('"start"', '"build": "echo \'<b>wrong</b>\' && false", "start"'));
    await browser.shows('#builds', /^Chaincode lots does not build\. Its calls fail.*<b>wrong<\/b>/);
    await fitsScreens('broken');
    fs.writeFileSync(source, `throw new Error('at the start');${good}`);
    fs.writeFileSync(manifest, settings);
    await browser.shows('#builds', /^Chaincode lots fails to start\. Its calls fail/);
    fs.writeFileSync(source, good.replace("text('query')", "text('selector')"));
    await browser.shows('#list', /Count\(selector: string\)/);
    await browser.shows('#builds', /^$/);
    assert.equal(await browser.run(() => globalThis.document.getElementsByName('argument')[0].value), 'typed');
  });

  await t.test('held blocks are named, and the page stays live with more calls than it has connections', async () => {
    network.run('dev', 'hold');
    await browser.shows('#hold', /^Blocks are held\. /);
    await browser.click('#list a', 'Create');
    for (let i = 1; i <= 7; ++i) {
      await browser.settled();
      await type('argument', `held${i}`, 'south');
      await browser.click('button', 'Submit');
      await browser.shows('#outcome', new RegExp(`Outcome submitted .*Event, to be sent Created held${i}`));
    }
    await browser.shows('#hold', /with 7 transactions/);
    await fitsScreens('held');
    network.run('dev', 'release');
    await browser.shows('#outcome', /Outcome valid .*Event Created held7/);
    await browser.shows('#hold', /^$/);
  });

  await t.test('explore shows the ledger to the holder of its token, and cannot call', async () => {
    assert.throws(() => network.run('explore', '-c', 'none'), /none/);
    const explorer = await startExplorer(grapevine, [], network.env);
    t.after(() => explorer.stop());
    const { origin, search } = new URL(explorer.page);
    for (const wrong of ['', '?token=', `${search}0`]) assert.match(await ask(`${origin}/ledger/overview.json${wrong}`), /^403 .*token/);
    assert.match(await ask(`${origin}/ledger/overview.json${search}`, { Host: 'foreign.example.com' }), /^403 /);
    assert.match(await ask(`${origin}/ledger/send.json${search}`, {}, callOf()), /^404 /);
    await browser.open(explorer.page);
    await browser.shows('#tabs', /^Ledger State Channel$/);
    for (const [title, pattern] of [['Overview', /lots 20 0/], ['Transactions', /Import\(part0\).*Written held7/], ['Blocks', /0 configuration .*Data hash/], ['Events', /Created lot7/],
      ['Keys', /lot042 .*50 keys on this page .*History, newest first .*Create/], ['Chaincodes', /lots Version .*Approved by Org1MSP/], ['Members', /Org1MSP Anchor peers localhost.*Live peers localhost:\d+, height [1-9].*Orderers localhost/]]) {
      await tab(title, 'main', pattern);
      await fitsScreens(title);
    }
    await tab('Query', '#list', /Enter a query/);
    await run('{"selector":{"farm":"north","kg":59}}');
    await browser.shows('main', /lot059 .*Documents read 1 Index farms/);
    await browser.enter('#search input', ids[3]);
    await browser.shows('#detail', /Arguments part3/);
    assert.match(await ask(await browser.run(() => globalThis.document.querySelector('#detail [target]').href)), /^200 .*x{25000}/s);
    network.run('chaincode', 'invoke', 'lots', 'Create', 'lot8', 'east');
    await browser.shows('#list', /Create\(lot8, east\)/);
    await tab('Chaincodes', '#list', /sequence 1 /);
    fs.writeFileSync(path.join(folder, 'contract/collections_config.json'), '[{"name": "prices", "policy": "OR(\'Org1MSP.member\')", "requiredPeerCount": 0, "maxPeerCount": 0, "memberOnlyRead": true}]');
    await browser.shows('#list', /sequence 2 .*Collections prices/);
    await tab('Transactions', '#list', /Create\(lot8, east\)/);
    // This ledger seems endless, because each answer leads to the same block again.
    await browser.run(() => {
      const real = globalThis.fetch;
      globalThis.fetch = async (address, options) => (address.includes('only=invalid') ? Response.json({ rows: [], next: '2', first: 0 }) : real(address, options));
    });
    await browser.enter('select[name=Outcome]', 'invalid');
    await browser.shows('main', /in the blocks that were searched\. Continue . Not searched yet: the blocks 0 to 2/);
    assert.deepEqual(browser.problems, []);
    await network.stop();
    await browser.shows('#status', /Not live: cannot reach the peer/);
    await tab('Keys', '#list', /This view cannot be read now: cannot reach the peer/);
    assert.deepEqual(await explorer.stop(), [0, null]);
  });

  await t.test('a network on another address needs its token under any name', async () => {
    const exposed = await startNetwork(grapevine, fs.mkdtempSync(path.join(folder, 'exposed')), plan.replace(/tls.*|chaincodes.*/g, ''), ['--listen', '127.0.0.2']);
    t.after(() => exposed.stop());
    const { search } = new URL(JSON.parse(exposed.run('dev', 'list', '--json'))[0].page);
    for (const route of ['ledger/overview', 'ledger/users', 'network']) {
      assert.match(await ask(`${exposed.page}/${route}.json`), /^403 .*token/);
      assert.match(await ask(`${exposed.page}/${route}.json${search}`, { Host: 'box.example.com:80' }), /^200 /);
    }
    for (const wrong of ['', '?token=', search.slice(0, -1), `${search}0`, `${search}%00`, search.replace('token', 'tokens')]) {
      assert.match(await ask(`${exposed.page}/ledger/send.json${wrong}`, {}, callOf()), /^403 .*token/, wrong);
      assert.match(await ask(`${exposed.page}/logspec${wrong}`, { Host: 'peer0.org1.example.com' }, '{}', 'PUT'), /^403 .*token/, wrong);
    }
    for (const route of ['logspec/', '/logspec', 'Logspec', 'logspe%63', 'logspec%00']) assert.match(await ask(`${exposed.page}/${route}`, {}, '{}', 'PUT'), /^40[034] /, route);
    assert.equal(await ask(`${exposed.page}/logspec${search}`, {}, '{}', 'PUT'), '204 ');
    assert.equal(await ask(`${exposed.page}/transactions.json`), '200 null');
    await browser.open(`${exposed.page}/${search}`);
    await tab('Members', '#list', /Live peers 127.0.0.2:\d+, height [1-9]/); // With TLS, discovery needs a client certificate.
    await Promise.all([once(browser, 'Page.loadEventFired'), browser.view('Network')]);
    await browser.shows('header', /knows of its network Ledger and calls/);
  });
});
