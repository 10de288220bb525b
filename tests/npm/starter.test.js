// Tests the default project of `grapevine dev new`. The tutorials cover the other languages.
'use strict';
const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { test } = require('node:test');

test('the npm command writes a project whose test passes quietly, and whose errors name a line of TypeScript', () => {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'starter '));
  const commands = 'exec 2>&1; "$0" dev new assets; cd assets; npm test --ignore-scripts=false';
  const { status, stdout } = spawnSync('bash', ['-ec', commands, path.resolve('node_modules/.bin/grapevine')], { cwd, encoding: 'utf8' });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /pass 5/);
  assert.doesNotMatch(stdout, /does not own|error:/i);
  assert.ok(require(`${cwd}/assets/package-lock.json`).packages['node_modules/grapevine-fabric'].link, 'the library came from a registry');

  const source = fs.readFileSync(`${cwd}/assets/src/index.ts`, 'utf8');
  fs.writeFileSync(`${cwd}/assets/src/index.ts`, source.replace('does not own', 'has no'));
  const failed = spawnSync('bash', ['-c', 'exec 2>&1; npm test'], { cwd: `${cwd}/assets`, encoding: 'utf8' });
  assert.equal(failed.status, 1, failed.stdout);
  const line = source.split('\n').findIndex((text) => text.includes('does not own')) + 1;
  assert.match(failed.stdout, new RegExp(`output of the development network:.*/assets/src/index.ts:${line}:`, 's'));

  fs.appendFileSync(`${cwd}/assets/src/index.ts`, "export const wrong: number = 'text';\n");
  assert.notEqual(spawnSync('npm', ['run', 'build'], { cwd: `${cwd}/assets` }).status, 0);
  assert.ok(!fs.existsSync(`${cwd}/assets/dist`), 'a build with a type error has left output');
});
