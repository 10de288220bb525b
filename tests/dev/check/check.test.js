// Tests `grapevine dev --check` with the chaincodes beside this file.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Network, grapevine } = require('../network');

// A defect here shows as a line that never comes, so only a failing test reaches this timeout.
const limited = { timeout: 900_000 };

// Submits the calls to a network with one peer. The command succeeds, so the status is that of the check.
function runChecked(folder, calls) {
  const command = calls.map((call) => `grapevine chaincode invoke cc ${call}`).join(' && ');
  const chaincode = `cc=${path.join(__dirname, folder)}`;
  return grapevine(['dev', '--port', '0', '--orgs', '1', '--couchdb', '--check', '--chaincode', chaincode, '--run', command]);
}

const causes = { Year: 'the clock', LocalDay: 'the time zone', Random: '.*random', Count: 'a global variable' };
// Node.js takes long to start, so what does not depend on the language is tested in Go only.
const causesInGo = { ...causes, YearInKey: 'the clock', UseRates: 'a global variable' };

for (const [language, folder, expected] of [['JavaScript', 'node', causes], ['Go', 'go', causesInGo]]) {
  test(`${language}: each mistake is found with one peer, with its cause`, limited, () => {
    const mistakes = Object.keys(expected);
    // The first call of Count is deterministic, and it changes the global variables.
    const { status, output } = runChecked(folder, ['Count', 'Search', ...mistakes]);
    assert.equal(status, 3, output);
    assert.match(output, new RegExp(`Check: 2 deterministic, ${mistakes.length} not deterministic, 0 not checked\n`));
    for (const [name, cause] of Object.entries(expected)) {
      assert.match(output, new RegExp(`1 not deterministic: cc ${name}; likely cause: ${cause}`));
    }
    const [, first, second] = /'year' in cc\n +at the peer +'(\d+)'\n +new process +'(\d+)'\n/.exec(output) ?? assert.fail(output);
    assert.ok(Number(second) > Number(first), output);
    assert.match(output, /1 with a rich query and writes: cc Search\n/);
  });
}

test('Go: a key that many transactions update is named, but the status is 0', limited, () => {
  const { status, output } = runChecked('go', Array(5).fill('Stamp total'));
  assert.equal(status, 0, output);
  assert.match(output, /Check: 5 deterministic, 0 not deterministic, 0 not checked\n/);
  assert.match(output, /5 read and wrote key 'total' of cc in channel mychannel\n/);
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
