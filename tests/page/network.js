// Starts `grapevine dev` in a folder, from the text of a grapevine-dev.yaml.
'use strict';
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');

async function startNetwork(grapevine, folder, plan, args = []) {
  fs.writeFileSync(path.join(folder, 'grapevine-dev.yaml'), plan);
  const env = { PATH: process.env.PATH, HOME: folder, TMPDIR: folder };
  const child = spawn(grapevine, ['dev', '--port', '0', '--folder', folder, ...args], { env });
  const closed = once(child, 'close');
  let output = '';
  await new Promise((resolve, reject) => {
    const take = (text) => output.includes('Ctrl-C') || ((output += text).includes('Ctrl-C') && resolve());
    for (const stream of [child.stdout, child.stderr]) stream.on('data', take);
    closed.then(() => reject(new Error(`the network has ended:\n${output}`)));
  });
  // The commands have neither options nor variables that name the network: they run in its folder.
  const run = (...words) => execFileSync(grapevine, words, { env, cwd: folder, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity });
  return {
    page: /http:\/\/127\.0\.0\.\d:\d+/.exec(output)[0],
    run,
    env,
    variables: JSON.parse(run('dev', 'env', '--json')),
    stop: () => child.kill() && closed,
  };
}

// Starts `grapevine explore`, and returns its address with the token.
async function startExplorer(grapevine, args, env) {
  const child = spawn(grapevine, ['explore', ...args], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  const [output] = await Promise.race([once(child.stdout, 'data'), closed]);
  const [page] = /http:\S+/.exec(output) ?? [];
  if (!page) throw new Error(`explore has ended with status ${output}`);
  return { page, pid: child.pid, stop: () => child.kill() && closed };
}

module.exports = { startExplorer, startNetwork };
