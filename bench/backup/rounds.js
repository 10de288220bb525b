// The rounds of run.sh, which prepares the working folder:   node rounds.js GRAPEVINE BACKUPS SEED
'use strict';
const { execFileSync, spawn } = require('node:child_process');
const { createHash, randomBytes } = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { setTimeout: pause } = require('node:timers/promises');
const connect = require('../../examples/assets/test/connect.js');

const CLIENTS = 4, VALUE_BYTES = 30_000, MAX_KEYS_PER_CLIENT = 100, BUDGET_MB = 256, START_SECONDS = 300;
const [grapevine, count, seed] = process.argv.slice(2);
const env = JSON.parse(fs.readFileSync('env.json'));
const nodes = 'network/grapevine-dev/nodes';
const config = ['--config', `${nodes}/peer0.org1.example.com/core.yaml`];
const children = new Set();
const totals = { backups: 0, killedBackups: 0, killedPeers: 0, commits: 0, purges: 0, restores: 0, values: 0, faults: 0, peerMB: 0 };
// Each key has the digests that were submitted for it, and the index of the last one that is known to be committed.
const keys = new Map();
let peer, isLoading = true;

function generator(name) {
  let draws = 0;
  return (limit) => createHash('sha256').update(`${seed} ${name} ${draws++}`).digest().readUInt32BE() % limit;
}

function fault(text) {
  totals.faults++;
  console.log(`FAULT: ${text}`);
}

function run(args, variables = {}) {
  const log = fs.openSync(`${args[0]}.log`, 'a');
  const child = spawn(grapevine, args, { env: { ...process.env, ...variables }, stdio: ['ignore', 'pipe', log] });
  fs.closeSync(log);
  children.add(child);
  child.text = '';
  child.stdout.on('data', (data) => (child.text += data));
  child.ended = once(child, 'close').then(([status]) => (children.delete(child), status));
  return child;
}

async function startOrderer() {
  const own = 'network/organizations/ordererOrganizations/example.com/orderers/orderer.example.com';
  const orderer = run(['orderer', 'start', '--msp-id', 'OrdererMSP', '--msp', `${own}/msp`, '--data', `${nodes}/orderer.example.com/data`,
    '--port', env.ORDERER_ADDRESS.split(':')[1], '--admin', '127.0.0.1:0', '--operations', '127.0.0.1:0', '--block-time', '100ms',
    '--tls', '--tls-cert', `${own}/tls/server.crt`, '--tls-key', `${own}/tls/server.key`]);
  await once(orderer.stdout, 'data');
  return orderer;
}

// Small block files and write buffers make sealing and compaction frequent.
async function startPeer(variables = {}) {
  const child = run(['node', 'start', ...config], { CORE_GRAPEVINE_BLOCKS_COMPRESS: 'true', CORE_GRAPEVINE_BLOCKS_FILEKILOBYTES: '64',
    CORE_GRAPEVINE_STORAGE_MEMORYMEGABYTES: '4', CORE_GRAPEVINE_MEMORYMEGABYTES: BUDGET_MB, ...variables });
  for (const end = Date.now() + START_SECONDS * 1000; children.has(child) && Date.now() < end; await pause(300)) {
    const status = run(['node', 'status', '--json', ...config], variables);
    const channel = (await status.ended) === 0 && JSON.parse(status.text).channels[0];
    if (!channel?.validation || channel.validation.height < channel.height) continue;
    const client = connect(env);
    if (await client.contract.evaluateTransaction('Read', 'any').catch(() => false)) return { child, ...client };
    client.close();
  }
  throw new Error('the peer does not start');
}

async function stopPeer(signal) {
  peer.isStopped = true;
  peer.child.kill(signal);
  await peer.child.ended;
  peer.close();
}

function noteMemory() {
  const [, kilobytes] = /VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${peer.child.pid}/status`, 'utf8'));
  totals.peerMB = Math.max(totals.peerMB, Math.round(kilobytes / 1024));
}

// Adds, overwrites and purges keys. A key whose call a kill has interrupted is not written again.
async function load(client) {
  const random = generator(client), own = [];
  for (let number = 0; isLoading; number++) {
    while (peer.isStopped) await pause(50);
    const isNew = own.length === 0 || (own.length < MAX_KEYS_PER_CLIENT && random(2) === 0);
    const key = isNew ? `${client}-${number}` : own.splice(random(own.length), 1)[0];
    const purges = !isNew && random(3) === 0, value = randomBytes(VALUE_BYTES), called = peer;
    if (isNew) keys.set(key, { digests: [], committed: -1 });
    keys.get(key).digests.push(purges ? 'none' : createHash('sha256').update(value).digest('hex'));
    try {
      await called.contract.submit(purges ? 'Purge' : 'Put', { arguments: [key], transientData: { value } });
      keys.get(key).committed++;
      totals.commits++;
      if (purges) totals.purges++;
      own.push(key);
    } catch (error) {
      if (!called.isStopped) fault(`a call fails: ${error.message}`);
    }
  }
}

// Returns a copy of the target after each command, with what the last finished backup must have.
async function backUp() {
  const random = generator('rounds'), copies = [];
  let promised, duration = 1;
  while (totals.backups < Number(count)) {
    await pause(300 + random(1500));
    const committed = [...keys].map(([key, state]) => [key, state.committed]).filter(([, index]) => index >= 0);
    const victim = promised && ['command', 'command', 'peer'][random(6)];
    const command = run(['backup', 'backup', '--json', ...config]);
    // The mark of an unsettled backup appears there, so a kill hits the work and not the start of the program.
    const watcher = promised && fs.watch('backup/ledgersData/chains');
    if (watcher) await Promise.race([once(watcher, 'change'), command.ended]).then(() => watcher.close());
    const began = Date.now();
    if (victim) await pause((duration * random(100)) / 100);
    if (victim === 'command') command.kill('SIGKILL');
    noteMemory();
    if (victim === 'peer') await stopPeer('SIGKILL');
    const status = await command.ended;
    if (status === 0) {
      const { bytes, copiedBytes, channels } = JSON.parse(command.text);
      [promised, duration] = [committed, Date.now() - began];
      console.log(`backup ${++totals.backups}: height ${channels[0].height}, ${copiedBytes} of ${bytes} bytes copied in ${duration} ms`);
    } else if (command.signalCode === 'SIGKILL') {
      totals.killedBackups++;
    } else {
      throw new Error('a backup fails');
    }
    copies.push({ folder: path.resolve(`copy-${copies.length}`), promised, isFinished: status === 0 });
    execFileSync('cp', ['-a', 'backup', copies.at(-1).folder]);
    if (victim !== 'peer') continue;
    totals.killedPeers++;
    peer = await startPeer();
  }
  return copies;
}

async function restore({ folder, promised, isFinished }) {
  if (isFinished && (await run(['backup', '--verify', folder]).ended) !== 0) fault(`${folder} is damaged`);
  peer = await startPeer({ CORE_PEER_FILESYSTEMPATH: folder });
  for (let first = 0; first < promised.length; first += 50) {
    const part = promised.slice(first, first + 50);
    const answer = await peer.contract.evaluateTransaction('Read', part.map(([key]) => key).join(' '));
    const found = Buffer.from(answer).toString().split(' ');
    part.forEach(([key, index], i) => keys.get(key).digests.includes(found[i], index) || fault(`${folder}: ${key} is ${found[i]}`));
  }
  // The peer knows whether it lacks an overwritten value, which no chaincode can read.
  const status = run(['privatedata', 'status', '--json', ...config], { CORE_PEER_FILESYSTEMPATH: folder });
  await status.ended;
  const [{ lost, collections }] = JSON.parse(status.text).channels;
  if (lost || collections.some(({ missing }) => missing > 0)) fault(`${folder} lacks private data`);
  await stopPeer('SIGKILL');
  totals.restores++;
  totals.values += promised.length;
  if (totals.faults === 0) fs.rmSync(folder, { recursive: true });
}

async function main() {
  process.exitCode = 1;
  process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
  const orderer = await startOrderer();
  peer = await startPeer();
  const clients = Array.from({ length: CLIENTS }, (_, client) => load(client));
  const copies = await backUp();
  isLoading = false;
  await Promise.all(clients);
  noteMemory();
  if (totals.peerMB > BUDGET_MB) fault('the peer exceeds its memory budget');
  await stopPeer('SIGKILL');
  orderer.kill('SIGKILL');
  for (const copy of copies) await restore(copy);
  totals.sealedFiles = fs.readdirSync('backup/ledgersData/chains/chains/mychannel').filter((name) => name.endsWith('.zst')).length;
  console.log({ seed, ...totals });
  process.exit(totals.faults === 0 && totals.values > 0 ? 0 : 1);
}

main();
