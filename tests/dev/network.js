// Starts `grapevine dev` for a test, and waits for what it writes.
'use strict';
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const connect = require('./connect');

const example = path.resolve(__dirname, '..');

// Runs a command to its end.
function grapevine(args, options = {}) {
  const { status, stdout, stderr } = spawnSync('grapevine', args, { encoding: 'utf8', ...options });
  return { status, stdout, stderr, output: stdout + stderr };
}

function succeed(args, options) {
  const result = grapevine(args, options);
  if (result.status !== 0) throw new Error(`grapevine ${args.join(' ')}: status ${result.status}\n${result.output}`);
  return result.stdout;
}

const newFolder = () => fs.mkdtempSync(path.join(os.tmpdir(), 'with space '));

// Returns a copy of the example's chaincode that a test may change. It finds its libraries further up.
function copyOfChaincode() {
  const folder = fs.mkdtempSync(path.join(example, 'test', 'copy '));
  for (const name of ['package.json', 'index.js', 'collections_config.json']) {
    fs.copyFileSync(path.join(example, name), path.join(folder, name));
  }
  return folder;
}

class Network {
  // The network is killed when the test ends.
  constructor(test, args, options) {
    this.output = '';
    this.taken = 0;
    this.clients = [];
    this.process = spawn('grapevine', ['dev', '--port', '0', ...args], options);
    this.closed = once(this.process, 'close');
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream.on('data', (text) => {
        this.output += text;
        this.process.emit('output');
      });
    }
    test.after(() => {
      if (this.awaited) console.error(`The test has ended while it waited for ${this.awaited}:\n${this.output}`);
      return this.stop('SIGKILL');
    });
  }

  static async start(test, args, options) {
    const network = new Network(test, args, options);
    network.folder = (await network.says(/below (.*?)( \(removed at the end\))?:\n[^]*Ctrl-C/))[1];
    return network;
  }

  // Waits for output that comes after what was waited for before.
  async says(pattern) {
    this.awaited = pattern;
    for (let isClosed = false; ; ) {
      const match = pattern.exec(this.output.slice(this.taken));
      if (match) {
        this.awaited = undefined;
        this.taken += match.index + match[0].length;
        return match;
      }
      if (isClosed) throw new Error(`the network has ended without ${pattern}:\n${this.output}`);
      await Promise.race([once(this.process, 'output'), this.closed.then(() => (isClosed = true))]);
    }
  }

  run(...args) {
    return succeed(args, { env: { ...process.env, GRAPEVINE_DEV: this.folder } });
  }

  try(...args) {
    return grapevine(args, { env: { ...process.env, GRAPEVINE_DEV: this.folder } });
  }

  variables(organization = 'Org1') {
    return JSON.parse(this.run('dev', 'env', organization, '--json'));
  }

  connect(organization) {
    this.clients.push(connect(this.variables(organization)));
    return this.clients.at(-1);
  }

  // Returns the exit status.
  async stop(signal = 'SIGINT') {
    for (const client of this.clients) client.close();
    this.process.kill(signal);
    return (await this.closed)[0];
  }
}

module.exports = { Network, copyOfChaincode, example, grapevine, newFolder, succeed };
