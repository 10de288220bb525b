// The packages' contents, and the command `grapevine` that they install.
'use strict';
const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { folderWith, says } = require('./support');

const command = path.resolve('node_modules/.bin/grapevine');
const programPackage = path.join(fs.realpathSync(command), `../../linux-${process.arch}`);
const run = (args, variables) => spawnSync(command, args, { encoding: 'utf8', env: { ...process.env, ...variables } });
const script = (body) => path.join(folderWith({ grapevine: `#!/bin/sh\n${body}\n` }), 'grapevine');
const preloading = (code) => ({ NODE_OPTIONS: `--require "${path.join(folderWith({ 'first.js': code }), 'first.js')}"` });
const glibc = (version) => `process.report.getReport = () => ({ header: { glibcVersionRuntime: ${JSON.stringify(version)} } })`;

test('the program is installed with its licences and without scripts', () => {
  assert.deepEqual(fs.readdirSync(path.join(programPackage, 'licenses')), ['library.txt']);
  const { version, scripts, types } = require('grapevine-fabric/package.json');
  assert.deepEqual([version, scripts], ['1.2.3', undefined]);
  assert.ok(fs.existsSync(path.join('node_modules/grapevine-fabric', types)));
});

test('the type FindingKind has the kinds that the program lists when it gets an unknown one', () => {
  const { stderr } = run(['dev', '--port', '0', '--folder', folderWith({}), '--chaincode', 'cc=/bin/true', '--accept', 'unknown', '--run', 'true']);
  const types = fs.readFileSync('node_modules/grapevine-fabric/dist/options.d.ts', 'utf8');
  const kindsIn = (text, pattern) => text.match(pattern)[1].match(/[a-z-]+/g).sort();
  assert.deepEqual(kindsIn(types, /type FindingKind =([^;]*)/), kindsIn(stderr, /the kinds are (.*)/));
});

test('arguments, output and status are those of the program', () => {
  assert.match(run(['--version']).stdout, /^grapevine \d/);
  const { stdout, status } = run(['a b', '$c'], { GRAPEVINE_PROGRAM: script('printf "%s|" "$@"; exit 7') });
  assert.deepEqual([stdout, status], ['a b|$c|', 7]);
  assert.equal(run([], { GRAPEVINE_PROGRAM: script('kill -s KILL $$') }).status, 137);
});

for (const signal of ['SIGTERM', 'SIGKILL']) {
  test(`${signal} to the command ends the network`, async () => {
    const child = spawn(command, ['dev', '--port', '0', '--orgs', '1'], { stdio: ['ignore', 'pipe', 'inherit'] });
    await says(child.stdout, /Ctrl-C/);
    child.kill(signal);
    // The network shares the command's output, which therefore closes only when both have ended.
    assert.deepEqual(await once(child, 'close'), signal === 'SIGTERM' ? [0, null] : [null, signal]);
  });
}

test('a system that cannot run the program is named in one line', () => {
  const pretend = (name, value) => `Object.defineProperty(process, '${name}', { value: '${value}' })`;
  for (const [code, expected] of [
    [pretend('platform', 'darwin'), /macOS: use a Linux container/],
    [pretend('platform', 'win32'), /Windows: use WSL or a container/],
    [pretend('arch', 's390x'), /s390x: use a container/],
    [glibc(undefined), /musl: use a container/],
    [glibc('2.9'), /2\.34 or later, and this is glibc 2\.9: use a container/],
  ]) {
    const { status, stderr } = run(['--version'], preloading(code));
    assert.equal(status, 1);
    assert.match(stderr, /^error: .*\n$/);
    assert.match(stderr, expected);
  }
  assert.equal(run(['--version'], preloading(glibc('2.34'))).status, 0);
});

test("without the processor's program, that comes from PATH, but is never the command itself", (t) => {
  fs.renameSync(programPackage, `${programPackage}.away`);
  t.after(() => fs.renameSync(`${programPackage}.away`, programPackage));
  const links = folderWith({});
  fs.symlinkSync(command, path.join(links, 'grapevine'));
  fs.symlinkSync(process.execPath, path.join(links, 'node'));
  // Yarn and pnpm install such scripts. This one ends at once, so that a mistake does not start processes without end.
  const shim = script(`exit 9; exec node "${fs.realpathSync(command)}" "$@"`);
  const PATH = `${path.dirname(command)}:${path.dirname(shim)}:${links}`;
  assert.match(run([], { PATH }).stderr, /^error: this package has no program for .*\n$/);
  assert.equal(run([], { PATH: `${PATH}:${path.dirname(script('echo found'))}` }).stdout, 'found\n');
  assert.match(run([], { GRAPEVINE_PROGRAM: links }).stderr, /GRAPEVINE_PROGRAM names .* not an executable file/);
});

test('pack.sh refuses what is not a set of archives of one version', () => {
  const pack = (...files) => spawnSync(`${process.env.SOURCES}/packaging/npm/pack.sh`, files, { encoding: 'utf8' }).stderr;
  const other = path.join(folderWith({ 'grapevine-2.0.0-linux-arm64.tar.gz': '' }), 'grapevine-2.0.0-linux-arm64.tar.gz');
  assert.match(pack('absent.tar.gz'), /there is no file 'absent.tar.gz'/);
  assert.match(pack('package.json'), /is not named grapevine-VERSION/);
  assert.match(pack(`${process.env.PACKAGES}/grapevine-1.2.3-linux-x86_64.tar.gz`, other), /is not of version 1\.2\.3/);
});
