// pnpm and both generations of Yarn install the package with its program.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { test } = require('node:test');

const registry = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim();
const file = 'grapevine-fabric-1.2.3.tgz';
// Yarn 1 finds a local archive in its cache by its relative path, and would install the one of an earlier run.
const YARN_CACHE_FOLDER = fs.mkdtempSync(path.join(os.tmpdir(), 'yarn'));
// These managers ignore npm's lock files and its date, so they are given the locked version of each library.
const { packages } = JSON.parse(fs.readFileSync(`${process.env.SOURCES}/packaging/npm/package-lock.json`, 'utf8'));
const resolutions = Object.fromEntries(Object.entries(packages).filter(([place, { dev }]) => place && !dev)
  .map(([place, { version }]) => [place.replaceAll('node_modules/', ''), version]));

for (const [manager, command, settings] of [
  ['pnpm@12.31.0', 'pnpm', {}],
  ['yarn@1.22.22', 'yarn', { YARN_REGISTRY: registry, YARN_CACHE_FOLDER, YARN_IGNORE_SCRIPTS: 'true' }],
  ['@yarnpkg/cli-dist@4.19.0', 'yarn', { YARN_NPM_REGISTRY_SERVER: registry, YARN_ENABLE_TELEMETRY: '0' }],
]) {
  test(`${manager} installs the command and the library`, () => {
    const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'manager'));
    const env = { ...process.env, ...settings };
    const run = (...args) => execFileSync('npm', ['exec', '--yes', '--package', manager, '--', command, ...args], { cwd, env, encoding: 'utf8' });
    fs.copyFileSync(path.join(process.env.PACKAGES, file), path.join(cwd, file));
    fs.writeFileSync(path.join(cwd, 'use.js'), "console.log('start is a', typeof require('grapevine-fabric').start);");
    fs.writeFileSync(path.join(cwd, 'package.json'), JSON.stringify({ private: true, resolutions, scripts: { use: 'grapevine --version && node use.js' } }));
    // pnpm has its own file for the versions, and fails until that says which install scripts may run.
    fs.writeFileSync(path.join(cwd, 'pnpm-workspace.yaml'), JSON.stringify({ overrides: resolutions, allowBuilds: { pkcs11js: false, protobufjs: false } }));
    run('add', '-D', `./${file}`);
    assert.match(run('run', 'use'), /^grapevine \d[^]*^start is a function/m);
  });
}
