// Tests in Chromium that each id in the terminal leads to all that the network knows of its call.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Browser } = require('../browser');
const { Network, newFolder } = require('../network');

test('the page shows what the terminal knows', { timeout: 900_000 }, async (t) => {
  const source = path.join(__dirname, 'go');
  const index = path.join(source, 'META-INF/statedb/couchdb/indexes/broken.json');
  fs.writeFileSync(index, '{');
  const network = await Network.start(t, ['--orgs', '1', '--check', '--chaincode', `cc=${source}`]);
  const browser = await Browser.start(newFolder());
  t.after(() => browser.stop());
  await browser.open(/http:\/\/127\.0\.0\.1:\d+/.exec(network.output)[0]);
  const invoke = (...words) => network.try('chaincode', 'invoke', 'cc', ...words);
  // Searches for the id of the terminal's next line that goes on so.
  const searchFor = async (line) => {
    const [, id] = await network.says(new RegExp(`(\\w{8})  cc ${line}`));
    await browser.enter('#search input', id);
    return id;
  };

  await t.test('a transaction has its warning, both values and the cause, and so has its call', async () => {
    invoke('Year');
    const id = await searchFor('Year: it is not deterministic');
    await browser.shows('#detail', /valid Warnings it is not deterministic.*at the peer '\d+' new process '\d+' Likely cause the clock.*Endorsed by/);
    await browser.click('#detail a', 'with the values');
    await browser.shows('#detail', /at the peer '\d+' new process '\d+' Likely cause the clock.*Executed by/);
    assert.match(network.run('tx', id), /^valid[^]*at the peer +'\d+'\n +new process +'\d+'\ncause +the clock/);
    invoke('Reveal', '--transient', 'terms=price 48000');
    await searchFor('Reveal: it had private data');
    await browser.shows('#detail', /private-data-in-block.*Response price 48000 .*Endorsed by/);
  });

  await t.test('a call that has failed is found, too', async () => {
    invoke('Search');
    const id = await searchFor('Search  failed');
    await browser.shows('#detail', /^cc Search Outcome failed .*Remedy .*--couchdb/);
    assert.match(network.run('tx', id), /^failed: .*\nwhere +in no block[^]*remedy .*--couchdb/);
    await browser.enter('select[name=Function]', 'Year');
    await browser.shows('#list', /^(?!.*Search).*cc Year/);
  });

  await t.test('a phantom conflict names the transaction that came first', async () => {
    network.run('dev', 'hold');
    for (const name of ['Append', 'Add', 'Append']) invoke(name, '--no-wait');
    network.run('dev', 'release');
    await searchFor('Append  PHANTOM_READ_CONFLICT');
    await browser.shows('#detail', /a range in which block \d+, transaction 0 changed 'order-0'.*phantom-read/);
    await browser.click('#detail a', ', transaction 0');
    await browser.shows('#detail', /^cc Append Outcome valid/);
  });

  await t.test('a call has its output as text, and its panic; the tab counts warnings', async () => {
    invoke('Crash');
    await searchFor('Crash  failed');
    await browser.shows('#detail', /^cc Crash Outcome failed .*panic: runtime error.* Output <b>about to crash<\/b> .*main\.go:\d+/);
    await browser.shows('#tabs', /^Calls ?\d+ failed ?\d+ warnings/);
  });

  await t.test('what Fabric would refuse is shown until it is corrected', async () => {
    await browser.shows('#refusals', /^Fabric would refuse chaincode cc: .*broken\.json/);
    fs.rmSync(index);
    await browser.shows('#refusals', /^$/);
  });
  assert.deepEqual(browser.problems, []);
});
