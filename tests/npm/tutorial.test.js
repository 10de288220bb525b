// Follows docs/start/tutorial.md, or the page that TUTORIAL names: runs each block of commands, finds each excerpt in the file that
// the text names, and looks for each block of output in what the last commands printed.
'use strict';
const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { test } = require('node:test');
const { says } = require('./support');

const page = fs.readFileSync(`${process.env.SOURCES}/docs/start/${process.env.TUTORIAL ?? 'tutorial.md'}`, 'utf8');

test('the tutorial leads from an empty folder to tests that pass', async (t) => {
  let cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'tutorial '));
  let output = '';
  let outputsSeen = 0;
  for (const [, before, language, text, following] of page.matchAll(/([^]*?)```(\w+)\n([^]*?)```\n(?=\n(.*))/g)) {
    if (language === 'js' || language === 'go') {
      const file = path.join(cwd, /`([^`]+)`:\s*$/.exec(before)[1]);
      assert.ok(fs.readFileSync(file, 'utf8').includes(text), `${file} lacks:\n${text}`);
    } else if (language === 'text') {
      for (const line of text.trim().split('\n')) assert.ok(output.includes(`${line}\n`), `'${line}' is not in:\n${output}`);
      ++outputsSeen;
    } else if (following.includes('runs until Ctrl-C')) {
      const terminal = spawn('bash', ['-ec', text], { cwd, stdio: ['ignore', 'pipe', 'inherit'], detached: true });
      const closed = once(terminal, 'close');
      t.after(() => process.kill(-terminal.pid, 'SIGINT') && closed);
      await says(terminal.stdout, /Ctrl-C/);
    } else {
      const result = spawnSync('bash', ['-ec', `exec 2>&1\n${text}pwd >&3`], { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit', 'pipe'] });
      assert.equal(result.status, 0, text + result.stdout);
      [output, cwd] = [result.stdout, result.output[3].trim()];
    }
  }
  assert.equal(outputsSeen, page.match(/```text/g).length);
  assert.match(output, /^transaction \w+ is valid/m);
});
