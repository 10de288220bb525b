// Measures `grapevine explore` on a long chain; bench/explore.sh runs it.
//   node explore_speed.js GRAPEVINE TRANSACTIONS EMPTY_FOLDER [FABRIC'S PEER...]
'use strict';
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { Browser } = require('./browser');
const { startFarLink } = require('../../bench/far_link');
const { fill } = require('./fill');
const { startExplorer, startNetwork } = require('./network');

const GOAL = { milliseconds: 1000, megabytes: 100, farPage: 1500, farEvents: 3000 };
const ROUND_TRIP = Number(process.env.ROUND_TRIP ?? 0); // If it is set, each transaction has its own block, and only the first has an event.
const FABRIC_ADDRESS = '127.0.0.1:17051';
const [grapevine, count, folder, ...fabricPeers] = process.argv.slice(2);
const plan = 'tls: false\norganizations: [{msp_id: Org1MSP, peers: [peer0.org1.example.com], ca: false}]\n';

// Starts a Fabric peer that gets the chain from the network's orderer.
async function startFabric(program, { CRYPTO_PATH, PEER_HOST_ALIAS }) {
  const data = fs.mkdtempSync(path.join(folder, 'fabric'));
  const child = spawn(program, ['node', 'start'], { stdio: ['ignore', 'ignore', 'pipe'], env: {
    FABRIC_CFG_PATH: process.env.FABRIC_CFG, FABRIC_LOGGING_SPEC: 'error:nodeCmd=info', CORE_PEER_LOCALMSPID: 'Org1MSP',
    CORE_PEER_MSPCONFIGPATH: path.join(CRYPTO_PATH, 'peers', PEER_HOST_ALIAS, 'msp'), CORE_PEER_FILESYSTEMPATH: data,
    CORE_LEDGER_SNAPSHOTS_ROOTDIR: path.join(data, 'snapshots'), CORE_PEER_ADDRESS: FABRIC_ADDRESS, CORE_PEER_LISTENADDRESS: FABRIC_ADDRESS,
    CORE_PEER_GOSSIP_BOOTSTRAP: FABRIC_ADDRESS, CORE_PEER_CHAINCODELISTENADDRESS: '127.0.0.1:17052', CORE_OPERATIONS_LISTENADDRESS: '127.0.0.1:0',
    CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD: '1s', CORE_VM_ENDPOINT: `unix://${data}/no-docker` } });
  const closed = once(child, 'close');
  let log = '';
  await new Promise((resolve, reject) => {
    child.stderr.on('data', (text) => (log = log.slice(-2000) + text).includes('Started peer') && resolve());
    closed.then(() => reject(new Error(`${program} has ended:\n${log}`)));
  });
  return { stop: () => child.kill() && closed };
}

const megabytesOf = ({ pid }) => /VmHWM:\s+(\d+)/.exec(fs.readFileSync(`/proc/${pid}/status`, 'utf8'))[1] / 1000;

async function measureFar(name, browser, env, clock) {
  const link = await startFarLink(Number(env.CORE_PEER_ADDRESS.split(':')[1]), ROUND_TRIP);
  const explorer = await startExplorer(grapevine, ['--address', link.address], env);
  try {
    for (const [title, open, pattern, goal] of [['first page', () => browser.open(explorer.page), /Data hash/, GOAL.farPage],
      ['events', () => browser.view('Events'), /Created asset0/, GOAL.farEvents]]) {
      const before = { ...link, time: await clock() };
      await open();
      await browser.shows('main[aria-busy=false]', pattern, 300_000);
      const milliseconds = await clock() - before.time;
      console.log(`${name}, ${title}: ${milliseconds.toFixed(0)} ms, ${link.rounds - before.rounds} round trips, `
        + `${Math.round((link.bytes - before.bytes) / 1000)} kB received, ${megabytesOf(explorer).toFixed(0)} MB; ${await browser.shows('#status', /./)}`);
      if (milliseconds > goal || megabytesOf(explorer) > GOAL.megabytes) process.exitCode = 1;
    }
  } finally {
    await explorer.stop();
  }
}

async function measure(name, browser, env, lastId) {
  const waiting = await startExplorer(grapevine, [], env);
  await browser.open(`${waiting.page}#transactions?from=0&id=${lastId}`);
  await browser.shows('#detail', /^bench Create Outcome valid/, 3_600_000).finally(waiting.stop);
  const clock = () => browser.run(() => { const { performance: page } = globalThis; return page.timeOrigin + page.now(); });
  if (ROUND_TRIP > 0) {
    await measureFar(name, browser, env, clock);
    return;
  }
  const begin = await clock();
  const explorer = await startExplorer(grapevine, [], env);
  try {
    await browser.open(explorer.page);
    await browser.shows('#list', /\d+ transaction/);
    const milliseconds = await clock() - begin;
    for (const [tab, pattern] of [['Transactions', /Written asset/], ['Events', /Created asset/], ['Chaincodes', /bench Version/], ['Members', /Org1MSP Anchor/]]) {
      await browser.view(tab);
      await browser.shows('main', pattern);
    }
    await browser.enter('#search input', lastId);
    await browser.shows('#detail', /^bench Create/);
    const megabytes = megabytesOf(explorer);
    console.log(`${name}: ${milliseconds.toFixed(0)} ms, ${megabytes.toFixed(0)} MB; ${await browser.shows('#tabs', /./)}`);
    if (milliseconds > GOAL.milliseconds || megabytes > GOAL.megabytes) process.exitCode = 1;
  } finally {
    await explorer.stop();
  }
}

async function measureAll({ variables, env }, browser) {
  const ids = await fill(variables, 'bench', Number(count), (i) => ({ args: ['Create', `asset${i}`], writes: { [`asset${i}`]: 'x'.repeat(100) },
    event: ROUND_TRIP > 0 && i > 0 ? undefined : ['Created', `asset${i}`] }));
  await measure('Grapevine', browser, { ...env, ...variables }, ids.at(-1));
  const admin = { ...env, ...variables, CORE_PEER_ADDRESS: FABRIC_ADDRESS };
  for (const program of fabricPeers) {
    const peer = await startFabric(program, variables);
    try {
      const block = path.join(folder, 'grapevine-dev/channel-artifacts/mychannel.block');
      await once(spawn(grapevine, ['peer', 'channel', 'join', '-b', block], { env: admin, stdio: 'inherit' }), 'close');
      await measure(program, browser, { ...admin, CORE_PEER_MSPCONFIGPATH: path.dirname(variables.KEY_DIRECTORY_PATH) }, ids.at(-1));
    } finally {
      await peer.stop();
    }
  }
}

async function main() {
  const network = await startNetwork(grapevine, folder, plan, ['--chaincode', 'bench=', ...(ROUND_TRIP > 0 ? [] : ['--block-time', '1s'])]);
  const browser = await Browser.start(path.join(folder, 'browser'));
  await measureAll(network, browser).finally(() => Promise.all([browser.stop(), network.stop()]));
}

main();
