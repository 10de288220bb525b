// Networks that start side by side share the build of a chaincode in TypeScript.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const { test } = require('node:test');
const { start } = require('grapevine-fabric');
const { folderWith, probe } = require('./support');

// This compiler counts its runs, and like many build scripts begins by removing its output.
const COMPILER = `#!/bin/sh
echo run >>node_modules/runs
rm -rf dist && mkdir dist && cp index.ts dist/index.js
`;

test('a chaincode is compiled once for all networks that run, and again after a change', async () => {
  const source = fs.readFileSync(`${probe}/index.js`, 'utf8');
  const path = folderWith({ 'package.json': '{"name": "typed", "main": "dist/index.js"}', 'tsconfig.json': '{}', 'index.ts': source });
  fs.mkdirSync(`${path}/test`);
  fs.mkdirSync(`${path}/node_modules/.bin`, { recursive: true });
  fs.writeFileSync(`${path}/node_modules/.bin/tsc`, COMPILER, { mode: 0o755 });
  const runs = () => fs.readFileSync(`${path}/node_modules/runs`, 'utf8').split('\n').length - 1;
  const options = { chaincodes: { typed: path }, organizations: 1 };

  const networks = await Promise.all([start(options), start(options)]);
  assert.equal(runs(), 1);
  // The running networks do not watch this folder, so the new one must notice the change.
  fs.writeFileSync(`${path}/test/data.json`, '');
  networks.push(await start(options));
  assert.ok(runs() > 1);
  await Promise.all(networks.map((network) => network.stop()));
});
