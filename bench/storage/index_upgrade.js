// The chaincode, the client and the measurements of index_upgrade.sh. They speak the protocols themselves, because the
// shim for Node.js sends each write alone.
'use strict';
const { randomBytes, randomInt } = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const http2 = require('node:http2');
const { setTimeout: pause } = require('node:timers/promises');
const run = require('node:util').promisify(require('node:child_process').execFile);
const { message, sha256, signerOf } = require('../../tests/page/fill');

const [documents, work, logFile] = process.argv.slice(2);
const { env } = process;
const COUNTS = { '': Number(documents), own: documents / 10 }; // The key is the collection.
const ROWS = 20;
const QUERY_INTERVAL_MS = 250;
const MIN_ROUNDS = 12;
const PATIENCE_MS = 600_000;

const numbers = (first, count) => Array.from({ length: count }, (_, i) => first + i);
const keyOf = (n) => `d${(Math.imul(n, 2654435761) >>> 0).toString(16).padStart(8, '0')}`;
const documentOf = (n) => ({ docType: 'asset', owner: `o${Math.floor(n / ROWS)}`, size: Math.floor(n / 4), status: n % 5 });

// Returns the values of each field of a message, by its number.
function fieldsOf(bytes = Buffer.alloc(0)) {
  const fields = {};
  let at = 0;
  const varint = () => (bytes[at] >= 128 ? bytes[at++] - 128 + 128 * varint() : bytes[at++]);
  while (at < bytes.length) {
    const [tag, number] = [varint(), varint()];
    (fields[tag >> 3] ??= []).push(tag % 8 === 0 ? number : bytes.subarray(at, (at += number)));
  }
  return fields;
}
const fieldAt = (bytes, ...path) => path.reduce((outer, number) => fieldsOf(outer)[number]?.[0], bytes);
const frame = (bytes) => Buffer.concat([Buffer.from(bytes.length.toString(16).padStart(10, '0'), 'hex'), bytes]);

function onMessage(stream, take) {
  let rest = Buffer.alloc(0);
  stream.on('data', (part) => {
    rest = Buffer.concat([rest, part]);
    for (let end; rest.length >= 5 && rest.length >= (end = 5 + rest.readUInt32BE(1)); rest = rest.subarray(end)) take(rest.subarray(5, end));
  });
}

// ---- The chaincode

const TYPE = { register: 1, transaction: 5, completed: 6, error: 7, put: 9, response: 13, query: 15, writes: 24 };

// Each invocation makes one request: `fill COLLECTION FIRST COUNT` or `find COLLECTION QUERY`. It returns the keys that
// it has found, and the package's indexes.
function serve(stream, id, indexes) {
  stream.on('error', () => {}).respond({ ':status': 200, 'content-type': 'application/grpc' });
  stream.write(frame(message({ 1: TYPE.register, 3: message({ 2: id }) })));
  onMessage(stream, (bytes) => {
    const { 1: [type], 3: [payload] = [], 4: transaction, 7: channel } = fieldsOf(bytes);
    const send = (kind, fields) => stream.write(frame(message({ 1: kind, 3: message(fields), 4: transaction, 7: channel })));
    if (type === TYPE.transaction) {
      const [name, collection, first, count] = fieldsOf(payload)[1].map(String);
      const write = (n) => message({ 1: keyOf(n), 2: JSON.stringify(documentOf(n)), 3: collection, 5: TYPE.put });
      if (name === 'fill') send(TYPE.writes, { 1: numbers(Number(first), Number(count)).map(write) });
      else send(TYPE.query, { 1: first, 2: collection, 3: message({ 1: ROWS }) });
    } else if (type === TYPE.response) {
      const keys = (fieldsOf(payload)[1] ?? []).slice(0, ROWS).map((row) => String(fieldAt(row, 1, 2)));
      send(TYPE.completed, { 1: 200, 3: JSON.stringify({ keys, indexes }) });
    } else if (type === TYPE.error) {
      send(TYPE.completed, { 1: 500, 2: payload });
    }
  });
}

// Starts a version whose public state and collection have these indexes, and returns the steps that deploy it.
async function makeVersion(sequence, indexes) {
  const cwd = `${work}/${sequence}`;
  const write = (file, content) => fs.writeFileSync(`${cwd}/${file}`, JSON.stringify(content));
  const server = http2.createServer({ maxSessionMemory: 500 }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  for (const folder of ['indexes', 'collections/own/indexes'].map((end) => `META-INF/statedb/couchdb/${end}`)) {
    fs.mkdirSync(`${cwd}/${folder}`, { recursive: true });
    for (const [name, fields] of Object.entries(indexes)) write(`${folder}/${name}.json`, { index: { fields }, ddoc: name, name });
  }
  write('connection.json', { address: `127.0.0.1:${server.address().port}`, dial_timeout: '10s' });
  write('metadata.json', { type: 'ccaas', label: 'cc' });
  write('collections.json', [{ name: 'own', policy: "OR('Org1MSP.member')", requiredPeerCount: 0, maxPeerCount: 0 }]);
  await run('tar', ['czf', 'code.tar.gz', 'connection.json', 'META-INF'], { cwd });
  await run('tar', ['czf', 'cc.tgz', 'metadata.json', 'code.tar.gz'], { cwd });
  const id = `cc:${sha256(fs.readFileSync(`${cwd}/cc.tgz`)).toString('hex')}`;
  server.on('stream', (stream) => serve(stream, id, indexes));
  const lifecycle = (...args) => run(`${env.BIN}/peer`, ['lifecycle', 'chaincode', ...args]);
  const definition = ['-o', env.ORDERER, '--tls', '--cafile', env.ORD_CA, '-C', env.CHANNEL, '-n', 'cc', '-v', sequence,
    '--sequence', sequence, '--collections-config', `${cwd}/collections.json`];
  return {
    install: () => lifecycle('install', `${cwd}/cc.tgz`),
    define: () => lifecycle('approveformyorg', ...definition, '--package-id', id).then(() => lifecycle('commit', ...definition)),
  };
}

// ---- The client

const signer = signerOf('Org1MSP', env.CORE_PEER_MSPCONFIGPATH);
const signed = (bytes) => message({ 1: bytes, 2: signer.sign(bytes) });
const session = http2.connect(`https://${env.CORE_PEER_ADDRESS}`,
  { ca: fs.readFileSync(env.CORE_PEER_TLS_ROOTCERT_FILE), servername: 'localhost', maxSessionMemory: 500 });

async function call(path, request) {
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' });
  const end = {};
  onMessage(stream, (answer) => Object.assign(end, { answer }));
  for (const event of ['response', 'trailers']) stream.on(event, (headers) => Object.assign(end, headers));
  await once(stream.end(frame(request)), 'close', { signal: AbortSignal.timeout(PATIENCE_MS) });
  if (end['grpc-status'] !== '0') throw new Error(`${path}: ${end['grpc-message']}`);
  return end.answer;
}

function propose(...args) {
  const nonce = randomBytes(24);
  const id = sha256(nonce, signer.identity).toString('hex');
  const name = message({ 2: 'cc' });
  const channelHeader = message({ 1: 3, 3: message({ 1: Math.floor(Date.now() / 1000) }), 4: env.CHANNEL, 5: id, 7: message({ 2: name }) });
  const header = message({ 1: channelHeader, 2: message({ 1: signer.identity, 2: nonce }) });
  const input = message({ 1: message({ 2: name, 3: message({ 1: args.map(String) }) }) });
  return { id, proposal: signed(message({ 1: header, 2: message({ 1: input }) })) };
}

async function fill(collection, each) {
  let next = 0;
  await Promise.all(numbers(0, 20).map(async () => {
    while (next < COUNTS[collection]) {
      const { id, proposal } = propose('fill', collection, next, each);
      next += each;
      const endorsed = await call('/gateway.Gateway/Endorse', message({ 1: id, 2: env.CHANNEL, 3: proposal, 4: 'Org1MSP' }));
      await call('/gateway.Gateway/Submit', message({ 1: id, 2: env.CHANNEL, 3: signed(fieldAt(endorsed, 1, 1)) }));
      const code = fieldAt(await call('/gateway.Gateway/CommitStatus', signed(message({ 1: id, 2: env.CHANNEL, 3: signer.identity }))), 1);
      if (code) throw new Error(`a transaction has the validation code ${code}`);
    }
  }));
}

// Asks for an owner's documents, or for a page by size. They must come in the order of the answering package's index.
async function query(collection, field) {
  const first = ROWS * randomInt(COUNTS[collection] / ROWS);
  const selector = { [field]: { [field === 'owner' ? '$eq' : '$gte']: documentOf(first)[field] }, status: { $gte: 0 } };
  const text = JSON.stringify({ selector, sort: field === 'size' ? [field] : [] });
  const response = fieldAt(await call('/protos.Endorser/ProcessProposal', propose('find', collection, text).proposal), 4);
  if (fieldAt(response, 1) !== 200) throw new Error(String(fieldAt(response, 2)));
  const { keys, indexes } = JSON.parse(fieldAt(response, 3));
  const columns = Object.values(indexes).find((fields) => fields[0] === field);
  const placeOf = (n) => `${columns.map((column) => String(documentOf(n)[column]).padStart(12, '0'))} ${keyOf(n)}`;
  const expected = numbers(first, ROWS).map(placeOf).sort().map((place) => place.split(' ')[1]);
  if (String(keys) !== String(expected)) throw new Error(`wrong rows for ${text}`);
}

// ---- The measurements

const logged = (pattern) => fs.readFileSync(logFile, 'utf8').match(new RegExp(pattern, 'g'))?.length ?? 0;

async function untilLogged(pattern, count = 1) {
  for (const end = Date.now() + PATIENCE_MS; logged(pattern) < count; await pause(QUERY_INTERVAL_MS)) {
    if (Date.now() > end) throw new Error(`the peer does not log "${pattern}"`);
  }
}

// Begins queries at a fixed rate during `action` and some rounds after it, and prints a row for each kind of query.
async function measure(phase, action) {
  const kinds = Object.keys(COUNTS).flatMap((collection) => ['owner', 'size'].map((field) => ({ collection, field, times: [], errors: [] })));
  const began = performance.now();
  let seconds;
  const calls = [action().then(() => { seconds = (performance.now() - began) / 1000; })];
  for (let rounds = 0; seconds === undefined || rounds++ < MIN_ROUNDS; await pause(QUERY_INTERVAL_MS)) {
    const since = performance.now();
    calls.push(...kinds.map(({ collection, field, times, errors }) =>
      query(collection, field).catch((error) => errors.push(error)).then(() => times.push(performance.now() - since))));
  }
  await Promise.all(calls);
  for (const { collection, field, times, errors } of kinds) {
    times.sort((a, b) => a - b);
    console.log(`| ${phase} | ${collection ? 'private' : 'public'}, by ${field} | ${errors.length} of ${times.length} |`,
      `${times[times.length >> 1].toFixed(0)} | ${times.at(-1).toFixed(0)} |`);
    if (errors.length === 0) continue;
    console.error(errors[0].message);
    process.exitCode = 1;
  }
  return seconds;
}

async function main() {
  const indexes = { owner: ['owner'], size: ['size'] };
  const [first, same, other] = await Promise.all([indexes, indexes, { owner: ['owner', 'status'], sizes: ['size', 'status'] }]
    .map((each, i) => makeVersion(String(i + 1), each)));
  await first.install().then(first.define);
  await untilLogged('sequence 1. is executed here');
  await untilLogged("the index of chaincode 'cc' .* is complete", 2);
  await fill('own', 100);
  await fill('', 1000);
  console.log(`${COUNTS['']} public and ${COUNTS.own} private documents, stored after ${process.uptime().toFixed(0)} s`);
  console.log('| phase | query | failed or wrong | median, ms | longest, ms |\n|---|---|---|---|---|');
  await measure('before', async () => {});

  // The chaincode cannot be called until its package is installed.
  await same.define();
  await untilLogged('is no longer executed here');
  await same.install();
  await untilLogged('sequence 2. is executed here');
  await measure('same indexes, installed late', async () => {});
  const lost = logged('the index of .* is removed');

  const seconds = await measure('all indexes replaced', async () => {
    await other.install().then(other.define);
    await untilLogged('status" is complete', 4);
  });
  console.log(`Unchanged indexes that were lost: ${lost}. The new ones were complete after ${seconds.toFixed(0)} s.`);
  if (lost > 0) process.exitCode = 1;
}

main().then(() => process.stdout.write('', () => process.exit()));
