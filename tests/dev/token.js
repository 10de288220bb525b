// Runs a peer of a development network as a process of its own, to check its evaluations, and with SoftHSM as its token
// what docs/operate/hsm.md promises.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const crypto = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const grpc = require('@grpc/grpc-js');
const { gateway, msp, peer } = require('@hyperledger/fabric-protos');
const connect = require('./connect');
const { Network, example, grapevine, newFolder } = require('./network');

const pin = 'right-71811222';

class Node {
  constructor(t, config, variables) {
    this.output = '';
    this.process = spawn('grapevine', ['node', 'start', '--config', config], { env: { ...process.env, FABRIC_LOGGING_SPEC: 'debug', ...variables } });
    this.closed = once(this.process, 'close');
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream.on('data', (text) => {
        this.output += text;
        this.process.emit('output');
      });
    }
    Object.assign(this, { taken: 0, clients: [], says: Network.prototype.says, stop: Network.prototype.stop });
    t.after(() => this.stop('SIGKILL'));
  }

  async connect(tlsRoot) {
    this.port = (await this.says(/ at \S+:(\d+), channels mychannel/))[1];
    this.clients.push(new peer.EndorserClient(`localhost:${this.port}`, grpc.credentials.createSsl(tlsRoot)));
  }

  endorse(proposal) {
    return new Promise((resolve, reject) => this.clients[0].processProposal(proposal, (error, response) => (error ? reject(error) : resolve(response))));
  }
}

// Returns the variables with which a node finds the token.
function moveKeysToToken(files, folder) {
  const env = { ...process.env, SOFTHSM2_CONF: path.join(folder, 'softhsm2.conf') };
  fs.mkdirSync(path.join(folder, 'tokens'));
  fs.writeFileSync(env.SOFTHSM2_CONF, `directories.tokendir = ${folder}/tokens\n`);
  execFileSync('softhsm2-util', ['--init-token', '--free', '--label', 'ForFabric', '--so-pin', '1234', '--pin', pin], { env });
  for (const file of files) {
    const point = crypto.createPublicKey(fs.readFileSync(file)).export({ type: 'spki', format: 'der' }).subarray(-65);
    const ski = crypto.createHash('sha256').update(point).digest('hex');
    execFileSync('softhsm2-util', ['--import', file, '--token', 'ForFabric', '--label', ski, '--id', ski, '--pin', pin], { env });
    fs.rmSync(file);
  }
  return { ...env, CORE_PEER_BCCSP_DEFAULT: 'PKCS11', CORE_PEER_BCCSP_PKCS11_LIBRARY: '/usr/lib/softhsm/libsofthsm2.so',
    CORE_PEER_BCCSP_PKCS11_LABEL: 'ForFabric', CORE_PEER_BCCSP_PKCS11_PIN: pin };
}

// Checks the signature, and returns all else of a response.
function withoutSignature(response) {
  assert.equal(response.getResponse().getStatus(), 200, response.getResponse().getMessage());
  const endorsement = response.getEndorsement();
  const certificate = Buffer.from(msp.SerializedIdentity.deserializeBinary(endorsement.getEndorser_asU8()).getIdBytes_asU8());
  const message = Buffer.concat([response.getPayload_asU8(), endorsement.getEndorser_asU8()]);
  assert.ok(crypto.verify('sha256', message, certificate, endorsement.getSignature_asU8()));
  endorsement.setSignature('');
  return response.toObject();
}

// A peer of `node start` neither records the reads of an evaluation nor signs it. The peers of `grapevine dev` do both.
// Returns a function that evaluates on the same connection.
async function checkEvaluations(node, variables) {
  const client = connect({ ...variables, PEER_ENDPOINT: `localhost:${node.port}` });
  node.clients.push(client);
  const evaluate = async (...args) => Buffer.from(await client.contract.evaluateTransaction(...args)).toString();
  assert.equal(await evaluate('Transfer', 'a', 'Eve'), 'Tom');
  assert.equal(await evaluate('Read', 'a'), '{"id":"a","owner":"Tom"}');
  assert.equal(await evaluate('ReadPrice', 'a'), '7');
  await assert.rejects(evaluate('Read', 'b'), /chaincode response 500, there is no asset b/);
  return evaluate;
}

test('a node evaluates, endorses the same with a token as with files, and again after the token was away', async (t) => {
  const folder = newFolder();
  const network = await Network.start(t, ['--chaincode', `assets=${example}`, '--folder', path.join(folder, 'net')]);
  const { contract } = network.connect();
  await contract.submitTransaction('Create', 'a', 'Tom');
  await contract.submit('SetPrice', { arguments: ['a'], transientData: { price: '7' } });
  const proposals = [];
  for (const [name, ...args] of [['Create', 'b', 'Ann'], ['Transfer', 'a', 'Ann'], ['ReadPrice', 'a']]) {
    const proposal = contract.newProposal(name, { arguments: args });
    await proposal.evaluate(); // signs it
    proposals.push(gateway.ProposedTransaction.deserializeBinary(proposal.getBytes()).getProposal());
  }
  const user = network.variables();
  const tlsRoot = fs.readFileSync(user.TLS_CERT_PATH);
  assert.equal(await network.stop(), 0);

  const config = path.join(folder, 'net/grapevine-dev/nodes/peer0.org1.example.com');
  const endorseAll = async (node) => (await Promise.all(proposals.map((one) => node.endorse(one)))).map(withoutSignature);
  const withFiles = new Node(t, config, {});
  await withFiles.connect(tlsRoot);
  const expected = await endorseAll(withFiles);
  assert.equal(await withFiles.stop(), 0);

  const own = path.join(folder, 'net/organizations/peerOrganizations/org1.example.com/peers/peer0.org1.example.com');
  const variables = moveKeysToToken([path.join(own, 'msp/keystore/priv_sk'), path.join(own, 'tls/server.key')], folder);
  const check = (more) => grapevine(['node', 'check', '--config', config], { env: { ...variables, ...more } });
  const refused = check({ CORE_PEER_BCCSP_PKCS11_PIN: 'wrong-4711' });
  assert.equal(refused.status, 1);
  assert.match(refused.output, /has refused the PIN/);
  assert.doesNotMatch(refused.output, /wrong-4711/);
  assert.equal(check({}).status, 0);

  const withToken = new Node(t, config, variables);
  await withToken.connect(tlsRoot);
  assert.deepEqual(await endorseAll(withToken), expected);
  const evaluate = await checkEvaluations(withToken, user);

  // Both command lines sign with the token too, and show a TLS certificate whose key is in it.
  const asPeer = (more) => grapevine(['channel', 'getinfo', '-c', 'mychannel'], { argv0: 'peer',
    env: { ...variables, FABRIC_CFG_PATH: config, CORE_PEER_ADDRESS: `localhost:${withToken.port}`, CORE_PEER_TLS_CLIENTAUTHREQUIRED: 'true',
      CORE_PEER_TLS_CLIENTCERT_FILE: path.join(own, 'tls/server.crt'), ...more } });
  const queried = asPeer({});
  assert.match(queried.stdout, /Blockchain info: /, queried.output);
  assert.match(asPeer({ CORE_PEER_BCCSP_PKCS11_LABEL: 'Other' }).stderr, /no token with the label 'Other'/);
  const lookedUp = grapevine(['chaincode', 'outcome', 'absent'], { env: { ...variables, CORE_PEER_ADDRESS: `localhost:${withToken.port}`,
    CORE_PEER_LOCALMSPID: 'Org1MSP', CORE_PEER_MSPCONFIGPATH: path.join(own, 'msp'), CORE_PEER_TLS_ROOTCERT_FILE: path.join(own, 'tls/ca.crt'),
    CORE_PEER_TLS_CLIENTCERT_FILE: path.join(own, 'tls/server.crt') } });
  assert.match(lookedUp.stderr, /has no transaction absent in channel mychannel/);

  fs.renameSync(path.join(folder, 'tokens'), path.join(folder, 'away'));
  fs.mkdirSync(path.join(folder, 'tokens'));
  assert.match((await withToken.endorse(proposals[0])).getResponse().getMessage(), /endorsing with plugin failed: .*token.*'ForFabric'/);
  await withToken.says(/the peer cannot sign: no token with the label 'ForFabric'/);
  assert.equal(await evaluate('ReadPrice', 'a'), '7', 'an evaluation needs no signature');
  fs.renameSync(path.join(folder, 'away'), path.join(folder, 'tokens'));
  await withToken.says(/the token signs again/);
  assert.deepEqual(await endorseAll(withToken), expected);

  withToken.process.kill('SIGUSR1');
  await withToken.says(/metrics: /);
  assert.equal(await withToken.stop(), 0);
  assert.ok(!withToken.output.includes(pin));
});
