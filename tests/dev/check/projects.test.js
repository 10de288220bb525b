// Tests chaincodes that are written as services, and findings that need a project of their own.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { test } = require('node:test');
const { Network, grapevine, newFolder } = require('../network');

// A defect here shows as a line that never comes, so only a failing test reaches this timeout.
const limited = { timeout: 900_000 };

function project(files) {
  const folder = fs.mkdtempSync(path.join(__dirname, 'a project '));
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
  return folder;
}

const manifest = (scripts) => ({ name: 'cc', version: '1.0.0', main: 'index.js', scripts, dependencies: { 'fabric-shim': '^2.5.8' } });
const contract = (...lines) => ["exports.contracts = [class Shop extends require('fabric-contract-api').Contract {", ...lines, '}];'].join('\n');

// The chaincode's function Put draws a random number, writes, and answers 'first'. It prints its address when it starts.
async function assertService(t, file, options) {
  const network = await Network.start(t, ['--check', '--chaincode', `cc=${path.dirname(file)}`, ...options]);
  assert.equal(network.run('chaincode', 'invoke', '-C', 'mychannel', 'cc', 'Put'), 'first\n');
  await network.says(/cc Put: it drew random numbers at/);
  fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('first', 'second'));
  const [, port] = await network.says(/listens at 127.0.0.1:(\d+)[^]*chaincode cc has changed/);
  assert.equal(network.run('chaincode', 'query', '--channel', 'mychannel', 'cc', 'Put'), 'second\n');
  // The service ends with its network, even after SIGKILL.
  const socket = net.connect(port, '127.0.0.1').resume();
  await once(socket, 'connect');
  const closed = new Promise((resolve) => socket.on('close', resolve).on('error', resolve));
  await network.stop('SIGKILL');
  await closed;
}

test('JavaScript: a service with a fixed port starts at two peers, is checked and reloads', limited, async (t) => {
  const folder = project({
    'package.json': manifest({ start: 'npm run serve', serve: 'fabric-chaincode-node server --chaincode-address=127.0.0.1:9999 --chaincode-id=$CHAINCODE_ID' }),
    'index.js': contract(
      "static { console.log('listens at', process.env.CHAINCODE_SERVER_ADDRESS); }",
      "async Put(ctx) { await ctx.stub.putState('large', Buffer.alloc(1e6 + Math.floor(Math.random()))); return 'first'; }"),
  });
  await assertService(t, `${folder}/index.js`, []);
});

test('Go: a service starts, is checked and reloads; as a finished program it needs --service', limited, async (t) => {
  const module = Object.fromEntries(['go.mod', 'go.sum'].map((name) => [name, fs.readFileSync(`${__dirname}/go/${name}`, 'utf8')]));
  const folder = project({ ...module, 'main.go': `package main
    import ("math/rand"; "os"; "github.com/hyperledger/fabric-chaincode-go/v2/shim"; "github.com/hyperledger/fabric-protos-go-apiv2/peer")
    type shop struct{ shim.Chaincode }
    func (shop) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
      for i := 0; i < 100+rand.Intn(1); i++ { stub.PutState("a", []byte("b")) }
      return shim.Success([]byte("first"))
    }
    func main() {
      server := shim.ChaincodeServer{CCID: os.Getenv("CHAINCODE_ID"), Address: os.Getenv("CHAINCODE_SERVER_ADDRESS"), CC: shop{}}
      server.TLSProps.Disabled = true
      println("listens at", server.Address)
      panic(server.Start())
    }` });
  const kept = newFolder();
  await assertService(t, `${folder}/main.go`, ['--folder', kept]);
  const args = ['dev', '--port=0', `--chaincode=cc=${kept}/grapevine-dev/chaincodes/cc/chaincode`, '--run=grapevine chaincode invoke cc Put'];
  assert.match(grapevine(args).stderr, /does not run.*--service/);
  const { status, output } = grapevine([...args, '--service=cc', '--check']);
  assert.equal(status, 0, output);
});

test('JavaScript: errors have a line, and --strict and --fail-on fail for their findings', limited, () => {
  const folder = project({
    'package.json': manifest({ start: 'fabric-chaincode-node start' }),
    'package-lock.json': { packages: { 'node_modules/fabric-shim': { version: '2.5.7' } } },
    'index.js': contract(
      'async beforeTransaction(ctx) { this.id = ctx.stub.getTxID(); }',
      "async Owner() { return JSON.parse('{}').owner.name; }",
      "async Sell(ctx) { try { await ctx.stub.putState('a', `${Math.random() < 1}`); JSON.parse(''); } catch (error) { return error; } }",
      'async Draw() { return Math.floor(Math.random()); }',
      "async Stamp(ctx) { await ctx.stub.getState('b'); await ctx.stub.putState('b', this.id); }"),
  });
  const calls = ['invoke cc Owner', 'invoke cc Sell', 'query cc Draw', 'invoke cc Stamp'].map((call) => `grapevine chaincode ${call}`);
  const args = ['dev', '--port=0', '--orgs=1', `--chaincode=cc=${folder}`];
  const { status, output } = grapevine([...args, '--strict', '--accept=reads-random:index.js:4', '--run', `! ${calls.join(' && ')}`]);
  assert.match(output, /TypeError: Cannot read.*\n.* at Shop.Owner \(.*index.js:3:\d+\)/);
  assert.match(output, /at index.js:4: cc Sell \[returned-error]/);
  assert.match(output, /cc Stamp \[shared-field]/);
  assert.match(output, /fabric-shim 2.5.7, but package.json asks for \^2.5.8.*\[outdated-lock]/);
  assert.match(output, /Accepted findings: 1/);
  assert.equal(status, 3, output);
  assert.equal(grapevine([...args, '--fail-on=outdated-lock', '--run=true']).status, 5);
});

test('JavaScript: --check inspects the package of `chaincode deploy`, which lacks what git ignores', limited, () => {
  const folder = project({
    'package.json': manifest({ start: 'fabric-chaincode-node start' }),
    '.gitignore': 'local.js\nfee.txt\n',
    'local.js': '',
    'fee.txt': '25',
    'index.js': `require('./local');\n${contract("async Fee() { return require('fs').readFileSync('fee.txt', 'utf8'); }")}`,
  });
  const { status, output } = grapevine(['dev', '--port=0', '--orgs=1', `--chaincode=cc=${folder}`, '--check', '--run=grapevine chaincode invoke cc Fee']);
  assert.match(output, /it needs local.js, which its package leaves out/);
  assert.match(output, /it read fee.txt at index.js:3. Its package leaves that file out/);
  assert.equal(status, 5, output);
});

test('JavaScript: random numbers that a library draws in a later callback, as bcryptjs does, have a line', limited, () => {
  const folder = project({
    'package.json': manifest({ start: 'fabric-chaincode-node start' }),
    'node_modules/salt/index.js': 'exports.draw = () => new Promise((done) => setImmediate(() => process.nextTick(() => done(Math.random()))));',
    'index.js': contract("async Hash() { return require('salt').draw(); }"),
  });
  const { output } = grapevine(['dev', '--port=0', '--orgs=1', `--chaincode=cc=${folder}`, '--check', '--run=grapevine chaincode invoke cc Hash']);
  assert.match(output, /likely cause: chance: it drew random numbers at index.js:2\./);
});
