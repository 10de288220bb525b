// Tests `grapevine dev --check` with the chaincodes beside this file.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Network, grapevine } = require('../network');

// A defect here shows as a line that never comes, so only a failing test reaches this timeout.
const limited = { timeout: 900_000 };

const SECRET = 'price-48000-salt-9f2c';
// Transaction ids are random, so they can contain the digits of a private value.
const withoutIds = (output) => output.replace(/\b[0-9a-f]{8}([0-9a-f]{56})?\b/g, 'ID');

// Evaluates the calls that have Get in their name, and submits the others. The command succeeds, so the status is that of the check.
function runChecked(options, calls) {
  const commands = calls.map((call) => `grapevine chaincode ${call.includes('Get') ? 'query' : 'invoke'} cc ${call} --transient terms=${SECRET}`);
  const env = { ...process.env, FEE: '3', LC_ALL: 'C.UTF-8' };
  const { status, stderr } = grapevine(['dev', '--port', '0', '--couchdb', '--check', ...options, '--run', ['true', ...commands].join(' && ')], { cwd: __dirname, env });
  return { status, output: stderr };
}

const inGo = ['-c', 'one', '-c', 'two', '--chaincode', 'cc@one=go', '--chaincode', 'cc@two=go'];
const nameOf = (call) => call.split(' ')[0];

// Returns FILE:LINE of the first line that has the text.
function placeOf(file, text) {
  return `${path.basename(file)}:${fs.readFileSync(path.join(__dirname, file), 'utf8').split('\n').findIndex((line) => line.includes(text)) + 1}`;
}

function assertCauses({ status, output }, sound, causes) {
  assert.equal(status, 3, output);
  assert.match(output, new RegExp(`Check: ${sound} deterministic, ${Object.keys(causes).length} not deterministic, 0 not checked\n`));
  for (const [call, cause] of Object.entries(causes)) {
    assert.match(output, new RegExp(`1 not deterministic: cc ${nameOf(call)}; likely cause: ${cause}`));
  }
  const [, first, second] = /'year' in cc\n +at the peer +'(\d+)'\n +new process +'(\d+)'\n/.exec(output) ?? assert.fail(output);
  assert.ok(Number(second) > Number(first), output);
}

const linesToCheck = (file, ...texts) => `.*Lines to check: ${texts.map((text) => placeOf(file, text)).join(', ')}\\b`;

const causes = {
  Year: 'the clock: it read the clock at', Random: 'chance: it drew random numbers at', Count: 'a global variable',
};
// Node.js takes long to start, so what does not depend on the language is tested in Go only.
const causesInGo = {
  ...causes, YearInKey: 'the clock', Expiry: 'the clock', Seeded: 'the clock', Pointer: 'chance', Cache: 'a global variable',
  Peer: 'the MSP id of the peer', Host: 'the host name', UseRates: 'a global variable', Variable: 'an environment variable', File: 'the temporary folder',
  LocalDay: `the time zone${linesToCheck('go/main.go', '.Local()')}\n`,
};
const warnings = {
  Warranty: `1 read the clock at ${placeOf('go/main.go', 'return time.Now()')}: cc Warranty [reads-clock]`,
  Draw: `1 drew random numbers at ${placeOf('go/main.go', 'draw(1)')}: cc Draw [reads-random]`,
  Exchange: `1 opened a connection at ${placeOf('go/main.go', 'http.Get')}: cc Exchange [opens-connection]`,
  Tariff: `1 read tariff.txt at ${placeOf('go/main.go', 'ReadFile("tariff')}: cc Tariff [missing-file]`,
  Ignore: '1 ignored an error of the peer: cc Ignore [ignored-error]',
  Hire: 'in the response: cc Hire [private-data-in-block]',
  Encode: 'in a public value: cc Encode [private-data-in-block]',
  Pay: "1 read 'purse' of cc after changing it: cc Pay [read-after-write]",
  Reveal: 'in the response: cc Reveal [private-data-in-block]',
  'Diagnose patient-0815 "broken left arm"': 'in argument 2: cc Diagnose [private-data-in-block]',
  TwoEvents: "1 replaced event 'paid' by a later one: cc TwoEvents [dropped-event]",
  CallEvent: "1 lost event 'paid' of the called chaincode cc/two: cc CallEvent [dropped-event]",
  CallWrite: "1 wrote 'year' of cc in channel two: cc CallWrite [dropped-write]",
  GetAndWrite: "1 wrote 'seen' of cc in a query: cc GetAndWrite [dropped-write]",
  GetFirst: 'cc GetFirst [ignored-limit]',
  GetRate: 'cc GetRate [query-from-memory]',
  Add: "6 read and wrote key 'total' of cc in channel one: cc Add [hot-key]",
  Append: 'cc Append [phantom-read]',
  Search: '1 with a rich query and writes: cc Search [unrepeated-query]',
  History: '1 with a history query and writes: cc History [unrepeated-query]',
};
const warnedCalls = [...Object.keys(warnings), ...Array(5).fill('Add'), 'Append', 'Append'];

test('Go: what is not deterministic is found with one peer, with its cause', limited, () => {
  assertCauses(runChecked(['--orgs', '1', ...inGo], ['Prepare', ...Object.keys(causesInGo)]), 1, causesInGo);
});

// One call misses the order in 2 of 1,000 runs, so three of them do in 1 of 100 million.
test('Go: the order of a map is found, and nothing else is blamed for it', limited, () => {
  const { output } = runChecked(['--orgs', '1', ...inGo], Array(3).fill(['MapOfTwo ann bob', 'MapOfThree ann bob eve', 'MapOfRanges']).flat());
  for (const [name, loop] of [['MapOfTwo', 'range parties'], ['MapOfThree', 'range parties'], ['MapOfRanges', 'maps.Keys']]) {
    assert.match(output, new RegExp(`cc ${name}; likely cause: (chance.*)?the order of a map${linesToCheck('go/main.go', loop)}\n`));
  }
});

test('Go: endorsements that differ get one cause, which the check has confirmed', limited, () => {
  const { status, output } = runChecked(inGo, ['OwnPeer || true', 'KnownPeer || true']);
  assert.equal(status, 3, output);
  assert.match(output, /1 not deterministic: cc OwnPeer; likely cause: the MSP id of the peer/);
  assert.match(output, /cc KnownPeer; likely cause: not known: .*Look for the MSP id/);
  assert.doesNotMatch(output, /a guess/);
});

test('Go: each deterministic mistake gets one warning, and the status is 0', limited, () => {
  const { status, output } = runChecked(['--orgs', '1', ...inGo], ['Prepare', ...warnedCalls]);
  assert.equal(status, 0, output);
  for (const line of Object.values(warnings)) assert.ok(output.includes(`${line}\n`), `${line}\n${output}`);
  assert.deepEqual(output.match(/(?<=^Warning: \w{8} {2}cc )\w+/gm).sort(), Object.keys(warnings).map(nameOf).sort());
  assert.match(output, new RegExp(`cc Encode: it had private${linesToCheck('go/main.go', 'c.PutState', 'c.put("deal"')}`));
  assert.match(output, new RegExp(`cc Hire: it had private${linesToCheck('go/main.go', '"clerk"')}`));
  assert.doesNotMatch(withoutIds(output), /48000|left arm|74650/);
});

test('Go: the sound functions pass --strict, and so does a mistake that is accepted', limited, () => {
  const sound = [...Object.keys(causesInGo), ...warnedCalls, 'MapOfTwo ann bob', 'MapOfRanges', 'Guard', 'GetSorted'].map((call) => `Sound${call}`);
  const { status, output } = runChecked(['--orgs', '1', ...inGo, '--strict', '--accept', 'read-after-write:Pay'], ['Prepare', ...sound, 'Guard', 'Pay']);
  assert.equal(status, 0, output);
  assert.match(output, /0 not deterministic, 0 not checked\nAccepted findings: 1\n$/);
  assert.doesNotMatch(output, /Warning/);
});

test('Go: a sort without an index fails the run', limited, () => {
  const { status, output } = runChecked(['--orgs', '1', ...inGo], ['GetSorted']);
  assert.equal(status, 5, output);
  assert.match(output, /Fabric would refuse:\n {2}1 sorted by price without an index: cc GetSorted/);
});

test('JavaScript: what is not deterministic is found with one peer, with its cause', limited, () => {
  const expected = { ...causes, LocalDay: `the time zone${linesToCheck('node/index.js', 'getDate()')}\n`, Names: 'the locale', 'Share bob': 'concurrent calls' };
  // The first calls of Count and Share are deterministic.
  const sound = ['Count', 'Share ann', 'Stamp a', 'Stamp b', 'TwoEvents', 'Sound', 'Faulty warranty,draw,exchange,tariff,ignore,hire', 'Unsteady:Faulty encode'];
  // An accepted difference is counted without a search for its cause, which the tests in Go cover.
  const accepted = ['Peer', 'Host'];
  const options = ['--orgs', '1', '--chaincode', 'cc=node', ...accepted.map((name) => `--accept=not-deterministic:${name}`)];
  const result = runChecked(options, [...sound, ...accepted, ...Object.keys(expected)]);
  for (const name of accepted) assert.ok(result.output.includes(`1 accepted, though not deterministic: cc ${name}\n`), result.output);
  assertCauses(result, sound.length, expected);
  assert.ok(result.output.includes(warnings.TwoEvents), result.output);
  for (const line of [
    `read the clock at ${placeOf('node/index.js', 'warranty:')}: cc Faulty [reads-clock]`,
    `drew random numbers at ${placeOf('node/index.js', 'draw:')}: cc Faulty [reads-random]`,
    `opened a connection at ${placeOf('node/index.js', 'exchange:')}: cc Faulty [opens-connection]`,
    `read ../go/tariff.txt at ${placeOf('node/index.js', 'tariff:')}: cc Faulty [missing-file]`,
    'cc Faulty [ignored-error]', 'cc Faulty [private-data-in-block]', 'cc Unsteady:Faulty [private-data-in-block]',
  ]) assert.ok(result.output.includes(line), `${line}\n${result.output}`);
  assert.match(result.output, new RegExp(`cc Faulty: it had private${linesToCheck('node/index.js', 'const put', 'hire:')}`));
  assert.doesNotMatch(withoutIds(result.output), /cc Stamp|cc Sound|would refuse|74650|left arm/);
});

test('JavaScript: what the package would lack fails the run, unless the chaincode is a service', limited, () => {
  const folder = path.join(__dirname, 'incomplete');
  fs.cpSync(path.join(__dirname, 'node'), folder, { recursive: true });
  fs.writeFileSync(path.join(__dirname, 'tariffs.js'), '');
  // The shim depends on gRPC and on the contract API, so Fabric installs these two.
  fs.appendFileSync(path.join(folder, 'index.js'), "for (const name of ['../tariffs', '@hyperledger/fabric-gateway/package.json', '@grpc/grpc-js']) require(name);\n");
  const manifest = { name: 'incomplete', main: 'index.js', dependencies: { 'fabric-shim': '2.5.8' }, devDependencies: { '@hyperledger/fabric-gateway': '*' } };
  fs.writeFileSync(path.join(folder, 'package.json'), JSON.stringify(manifest));
  const packaged = runChecked(['--orgs', '1', '--chaincode', 'cc=incomplete'], []);
  assert.equal(packaged.status, 5, packaged.output);
  assert.match(packaged.output, /would refuse:\n.*no start script.*\n.*fabric-gateway, which is only in devDependencies.*\n.*loads \.\.\/tariffs\.js.*\n$/);

  const service = runChecked(['--orgs', '1', '--chaincode', 'cc=incomplete', '--service', 'cc', '--strict', '--accept', 'not-deterministic'], ['Forget']);
  assert.equal(service.status, 6, service.output);
  assert.match(service.output, /cc Forget \[late-request]\n--strict fails/);
});

test('JavaScript: checks go on in two channels and a called chaincode, after a restore and an edit', limited, async (t) => {
  const source = path.join(__dirname, 'edited copy');
  fs.cpSync(path.join(__dirname, 'node'), source, { recursive: true });
  const chaincodes = ['--chaincode', `front@one=${path.join(__dirname, 'node')}`, '--chaincode', `back@two=${source}`];
  const network = await Network.start(t, ['--orgs', '1', '-c', 'one', '-c', 'two', '--check', ...chaincodes]);
  network.run('dev', 'save', 'empty');
  network.run('chaincode', 'invoke', 'back', 'Random');
  network.run('dev', 'restore', 'empty');
  await network.says(/back Random: it is not deterministic/);
  network.run('chaincode', 'invoke', 'front', 'Call', 'back/two', 'Random');
  await network.says(/front Call: it is not deterministic: the called chaincode back differs/);

  const file = path.join(source, 'index.js');
  fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('ctx.stub.getDateTimestamp().toISOString()', 'Math.random()'));
  await network.says(/chaincode back has changed/);
  network.run('chaincode', 'invoke', 'back', 'Stamp', 'a');
  await network.says(/back Stamp: it is not deterministic/);
  assert.equal(await network.stop(), 0);
  assert.match(network.output, /Check: 0 deterministic, 3 not deterministic, 0 not checked\n/);
});
