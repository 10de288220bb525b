// The measurements of compare.sh, which runs this file in a copy of examples/assets.
'use strict';
const { execFile, execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const { promisify } = require('node:util');
const connect = require('./connect');

const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];
const row = (name, value, unit) => console.log(`${name.padEnd(62)} ${value.toFixed(value < 100 ? 1 : 0).padStart(8)} ${unit}`);

async function timed(times, action) {
  const durations = [];
  for (let i = 0; i < times; ++i) {
    const start = performance.now();
    await action(i);
    durations.push(performance.now() - start);
  }
  return durations;
}

// Starts a program as the leader of its own processes, and waits until it says that it is ready.
async function start(program, args, ready, cwd) {
  const since = performance.now();
  const child = spawn(program, args, { cwd, detached: true });
  let output = '';
  await new Promise((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => output !== null && (output += text).includes(ready) && resolve());
    child.on('exit', () => reject(new Error(`${program} has ended:\n${output}`)));
  });
  output = null;
  const stop = async () => {
    process.kill(-child.pid, 'SIGTERM');
    await once(child, 'close');
  };
  return { pid: child.pid, milliseconds: performance.now() - since, stop };
}

// Returns the resident megabytes of a process and of its descendants that have one of these names.
function memory(pid, names) {
  const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
  const own = names.includes(/Name:\s+(.*)/.exec(status)[1]) ? Number(/VmRSS:\s+(\d+)/.exec(status)[1]) / 1024 : 0;
  const children = fs.readdirSync(`/proc/${pid}/task`).flatMap((task) => fs.readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' '));
  return children.filter(Boolean).reduce((sum, child) => sum + memory(child, names), own);
}

function submitRows(durations, cpu) {
  row(`  submit until the commit is known, median of ${durations.length}`, median(durations), 'ms');
  row('  the slowest of them', Math.max(...durations), 'ms');
  row("  the client's own CPU for each", cpu / durations.length, 'ms');
}

async function measureSubmits(variables, times) {
  const { contract, close } = connect(variables);
  await contract.submitTransaction('Create', 'a', 'Tom');
  const cpu = process.cpuUsage();
  const durations = await timed(times, (i) => contract.submitTransaction('Transfer', 'a', `owner${i}`));
  const { user, system } = process.cpuUsage(cpu);
  submitRows(durations, (user + system) / 1000);
  return { contract, close };
}

const dev = (...args) => start('grapevine', ['dev', ...args], 'Ctrl-C');

async function measureGrapevine() {
  console.log('grapevine dev: one ordering node, two peers');
  for (const [name, args] of [['ready', []], ['ready with the chaincode running', ['--chaincode', 'assets=.']]]) {
    const starts = [];
    for (let i = 0; i < 5; ++i) {
      const network = await dev(...args);
      starts.push(network.milliseconds);
      await network.stop();
    }
    row(`  ${name}, median of 5`, median(starts), 'ms');
  }
  const network = await dev('--chaincode', 'assets=.');
  const { contract, close } = await measureSubmits(JSON.parse(execFileSync('grapevine', ['dev', 'env', '--json'])), 1000);
  row('  memory of the nodes', memory(network.pid, ['grapevine']), 'MB');
  row("  memory of the chaincode's processes", memory(network.pid, ['node']), 'MB');
  row('  save, median of 5', median(await timed(5, () => execFileSync('grapevine', ['dev', 'save', 'state']))), 'ms');
  row('  restore and the first submit after it, median of 20', median(await timed(20, () => {
    execFileSync('grapevine', ['dev', 'restore', 'state']);
    return contract.submitTransaction('Transfer', 'a', 'Ann');
  })), 'ms');
  close();
  await network.stop();
  const ten = await Promise.all([...Array(10)].map(() => dev('--port', '0')));
  row('  ten networks started at once: all are ready', Math.max(...ten.map((each) => each.milliseconds)), 'ms');
  row('  their memory', ten.reduce((sum, each) => sum + memory(each.pid, ['grapevine']), 0), 'MB');
  await Promise.all(ten.map((each) => each.stop()));
}

async function measureGo(programs) {
  const network = await dev('--chaincode', `assets=${programs}/assets`);
  const variables = JSON.parse(execFileSync('grapevine', ['dev', 'env', '--json']));
  console.log('the chaincode in Go, the client in Go');
  const { durations, cpu } = JSON.parse((await promisify(execFile)(`${programs}/submits`, { env: variables })).stdout);
  submitRows(durations, cpu);
  row('  memory of nodes and chaincodes', memory(network.pid, ['grapevine', 'assets']), 'MB');
  console.log('the chaincode in Go, the client in JavaScript');
  (await measureSubmits(variables, 1000)).close();
  await network.stop();
}

// The chaincode runs as a service, which spares Fabric's peers a build. That network's policy wants one endorsement.
async function measureNano(cwd) {
  console.log('test-network-nano-bash: three orderers, four peers');
  const network = await start('./network.sh', ['start'], 'Fabric network running', cwd);
  row('  ready', network.milliseconds, 'ms');
  const since = performance.now();
  const orderer = '-o 127.0.0.1:6050 --tls --cafile "$PWD"/crypto-config/ordererOrganizations/example.com/orderers/orderer.example.com/tls/ca.crt';
  const admin = (script) => execFileSync('bash', ['-ec', `. ./peer1admin.sh; ${script}`], { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
  const id = admin(`echo '{"address": "127.0.0.1:9999", "dial_timeout": "10s"}' > connection.json; echo '{"type": "ccaas", "label": "assets"}' > metadata.json
    tar czf code.tar.gz connection.json; tar czf assets.tgz metadata.json code.tar.gz
    peer lifecycle chaincode install assets.tgz; peer lifecycle chaincode calculatepackageid assets.tgz`).split('\n').at(-1);
  const service = await start('node_modules/.bin/fabric-chaincode-node', ['server', '--chaincode-address=127.0.0.1:9999', `--chaincode-id=${id}`], 'metadata');
  const terms = `${orderer} -C mychannel -n assets -v 1 --sequence 1`;
  // The orderers refuse until they have elected a leader.
  admin(`until peer lifecycle chaincode approveformyorg ${terms} --package-id ${id} 2> /dev/null; do [ $SECONDS -lt 30 ]; done
    peer lifecycle chaincode commit ${terms}`);
  row('  ready with the chaincode running', network.milliseconds + performance.now() - since, 'ms');
  const organization = `${cwd}/crypto-config/peerOrganizations/org1.example.com`;
  const user = `${organization}/users/User1@org1.example.com/msp`;
  const { close } = await measureSubmits({ PEER_ENDPOINT: '127.0.0.1:7051', MSP_ID: 'Org1MSP', CHANNEL_NAME: 'mychannel', CERT_DIRECTORY_PATH: `${user}/signcerts`,
    KEY_DIRECTORY_PATH: `${user}/keystore`, TLS_CERT_PATH: `${organization}/peers/peer0.org1.example.com/tls/ca.crt` }, 7);
  row('  memory of the nodes', memory(network.pid, ['peer', 'orderer']), 'MB');
  close();
  await Promise.all([service.stop(), network.stop()]);
}

const { GO_PROGRAMS, NANO } = process.env;
measureGrapevine().then(() => GO_PROGRAMS && measureGo(GO_PROGRAMS)).then(() => NANO && measureNano(NANO));
