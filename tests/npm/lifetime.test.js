// No process and no folder of a network outlives the test runner.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const { randomUUID } = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { start } = require('grapevine-fabric');
const { folderWith, networkFolders, probe, says } = require('./support');

// Returns the ids of the processes whose file in /proc has this text. A zombie's environment and command line are empty.
function processesWith(text, file) {
  return fs.readdirSync('/proc').filter((pid) => {
    try {
      return /^\d+$/.test(pid) && (fs.readFileSync(`/proc/${pid}/${file}`, 'utf8') || undefined)?.includes(text);
    } catch {
      return false;
    }
  });
}

// Starts a runner, calls `end` once its output has the pattern, and checks that everything ends.
async function assertNothingIsLeft(chaincode, pattern, end) {
  const mark = randomUUID();
  // The shell that runs the network calls this `rm` as its last act. Its descriptor for the FIFO closes when that is done.
  const tools = folderWith({ rm: '#!/bin/sh\ncase $* in */grapevine-test-??????) exec 5>"${0%/*}/removed" ;; esac\nexec /bin/rm "$@"\n' });
  execFileSync('mkfifo', [`${tools}/removed`]);
  const runner = spawn(process.execPath, [path.join(__dirname, 'runner.mjs'), chaincode], {
    env: { ...process.env, MARK: mark, PATH: `${tools}:${process.env.PATH}` },
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true,
  });
  await says(runner.stdout, pattern);
  // Only root can read the environment of the network, so its children are found as grandchildren.
  const childrenOf = (parents) => parents.flatMap((pid) => processesWith(`PPid:\t${pid}\n`, 'status'));
  const started = processesWith(mark, 'environ');
  const children = childrenOf([...new Set([...started, ...childrenOf(started)])]);
  assert.ok(children.length >= 4, 'the shell, its watcher, the network, and a chaincode or its build');
  const [shell] = processesWith(`PPid:\t${runner.pid}\n`, 'status');
  end(runner);
  const [status] = await once(runner, 'exit');
  await fs.promises.readFile(`${tools}/removed`);
  assert.deepEqual(networkFolders(), []);
  assert.deepEqual(processesWith('', 'cmdline').filter((pid) => children.includes(pid) && pid !== shell), []);
  return status;
}

test('a runner that forgets stop() ends by itself, and its network with it', async () => {
  assert.equal(await assertNothingIsLeft(probe, /committed/, (runner) => runner.stdin.end()), 0);
});

test("kill -9 of the runner's process group ends the network", async () => {
  await assertNothingIsLeft(probe, /committed/, (runner) => process.kill(-runner.pid, 'SIGKILL'));
});

test('kill -9 of the runner ends a network that still builds its chaincode', async () => {
  const chaincode = folderWith({ 'package.json': '{}', 'tsconfig.json': '{}' });
  fs.mkdirSync(`${chaincode}/node_modules/.bin`, { recursive: true });
  fs.writeFileSync(`${chaincode}/node_modules/.bin/tsc`, '#!/bin/sh\necho building >&2; tail -f /dev/null\n', { mode: 0o755 });
  await assertNothingIsLeft(chaincode, /] building/, (runner) => runner.kill('SIGKILL'));
});

test('stop() rejects if the network was killed', async () => {
  const network = await start({ organizations: 1, log() {} });
  const [pid] = processesWith(`--folder=${network.folder}`, 'cmdline').filter((one) => !processesWith('watcher', 'cmdline').includes(one));
  process.kill(Number(pid), 'SIGKILL');
  await assert.rejects(network.stop(), /has failed \(status 137\)/);
  assert.deepEqual(networkFolders(), []);
});
