// Checks how soon each view of the page appears with a long ledger; bench/dev_page.sh runs it.
//   node speed.js GRAPEVINE TRANSACTIONS EMPTY_FOLDER [OPTION OF DEV...]
'use strict';
const path = require('node:path');
const { Browser } = require('./browser');
const { fill } = require('./fill');
const { startNetwork } = require('./network');

const GOAL = 200; // milliseconds
const RUNS = 5;
const [grapevine, count, folder] = [process.argv[2], Number(process.argv[3]), process.argv[4]];
const plan = 'tls: false\norganizations: [{msp_id: Org1MSP, peers: [peer0.org1.example.com], ca: false}]\n';

// Each transaction writes a key of its own and one that all share. Only the first has an event, and only the second is
// invalid, so that the filters have to go through the whole ledger.
const transaction = (i) => ({
  args: ['Create', `asset${i}`], reads: i === 1 ? ['total'] : [], event: i === 0 ? ['Opened', 'first'] : undefined,
  writes: { [`asset${i}`]: JSON.stringify({ id: i, owner: 'Tom', note: 'x'.repeat(100) }), total: String(i) },
});

// Runs in the page. Returns the milliseconds until the view has first been painted, and until it is complete. A filter
// is first painted with its progress.
function timeView(address) {
  const { document, location, performance: clock, requestAnimationFrame, MutationObserver } = globalThis;
  const main = document.querySelector('main');
  const begin = clock.now();
  const painted = () => new Promise((resolve) => requestAnimationFrame(() => resolve(clock.now() - begin)));
  let first;
  return new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (document.getElementById('pages').textContent.startsWith('Searching')) first ??= painted();
      if (main.ariaBusy === 'true') return;
      observer.disconnect();
      const last = painted();
      resolve(Promise.all([first ?? last, last, main.querySelector('.note.bad')?.textContent]));
    });
    observer.observe(main, { subtree: true, childList: true, attributes: true });
    location.hash = address;
  });
}

async function measure(network, browser) {
  const ids = await fill(network.variables, 'bench', count, transaction);
  await browser.open(`${network.page}/#transactions?id=${ids.at(-1)}`);
  await browser.shows('#detail', /^bench Create Outcome valid/, 3_600_000);
  await browser.settled();
  const { height } = JSON.parse(network.run('channel', 'getinfo', '--json'));
  const middle = Math.floor(height / 2);
  console.log(`${count} transactions and keys in ${height} blocks; medians of ${RUNS} in ms\n${'appears  complete'.padStart(62)}`);
  const views = {
    'newest transactions': 'transactions', 'older transactions': `transactions?from=${middle}`,
    'a transaction by its id': `transactions?id=${ids[count >> 1]}`, 'a conflict on the shared key': `transactions?id=${ids[1]}`,
    'invalid transactions': 'transactions?only=invalid', events: 'events', 'newest blocks': 'blocks', 'older blocks': `blocks?from=${middle}`,
    'first keys': 'keys', 'later keys': 'keys?start=asset5', 'keys that contain a text': `keys?text=${count - 1}`,
    'the shared key and its history': 'keys?key=total', 'its oldest history': 'keys?key=total&changes=20',
    'search for a part of an id': `search?text=${ids[7].slice(0, 8)}`, 'search for keys': 'search?text=asset1', 'search for a block': `search?text=${middle}`,
  };
  for (const [name, address] of Object.entries(views)) {
    const runs = [];
    for (let run = 0; run < RUNS; ++run) {
      await browser.run(timeView, 'blocks?from=0'); // makes the page forget the list
      runs.push(await browser.run(timeView, address));
    }
    if (runs[0][2]) throw new Error(`${name}: ${runs[0][2]}`);
    const [appears, complete] = [0, 1].map((column) => runs.map((times) => times[column]).sort((a, b) => a - b)[RUNS >> 1]);
    console.log(`${name.padEnd(44)}${appears.toFixed(0).padStart(8)}${complete.toFixed(0).padStart(10)}${appears > GOAL ? '  too slow' : ''}`);
    if (appears > GOAL) process.exitCode = 1;
  }
}

async function main() {
  const network = await startNetwork(grapevine, folder, plan, ['--chaincode', 'bench=', ...process.argv.slice(5)]);
  const browser = await Browser.start(path.join(folder, 'browser'));
  await measure(network, browser).finally(() => Promise.all([browser.stop(), network.stop()]));
}

main();
