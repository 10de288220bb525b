// What docs/develop/certificate-authority.md promises, with Fabric's libraries for applications that enrol their users.
'use strict';
const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { test } = require('node:test');
const FabricCAServices = require('fabric-ca-client');
const { Gateway, Wallets } = require('fabric-network');
const { Network, copyOfChaincode, newFolder } = require('../network');

// Its function Attribute returns an attribute of the caller's certificate, and stores it. Draw is not deterministic.
function withAttributeChaincode() {
  const folder = copyOfChaincode();
  fs.rmSync(path.join(folder, 'collections_config.json'));
  fs.writeFileSync(path.join(folder, 'index.js'), `
    const { Contract } = require('fabric-contract-api');
    exports.contracts = [class Who extends Contract {
      async Attribute(ctx, name) {
        const value = ctx.clientIdentity.getAttributeValue(name) ?? 'none';
        await ctx.stub.putState(name, Buffer.from(value));
        return value;
      }
      async Draw(ctx) {
        await ctx.stub.putState('lot', Buffer.from(require('node:crypto').randomUUID()));
      }
    }];`);
  return ['--chaincode', `who=${folder}`];
}

// An application in the manner of fabric-samples. Its wallet may be that of an earlier one.
class Application {
  constructor(network, wallet = new Map()) {
    const organization = `${network.folder}/organizations/peerOrganizations/org1.example.com`;
    this.profile = JSON.parse(fs.readFileSync(`${organization}/connection-org1.json`));
    const entry = this.profile.certificateAuthorities['ca.org1.example.com'];
    this.ca = new FabricCAServices(entry.url, { trustedRoots: entry.tlsCACerts.pem, verify: true }, entry.caName);
    this.wallet = wallet;
  }

  async enroll(id, secret) {
    const { certificate, key } = await this.ca.enroll({ enrollmentID: id, enrollmentSecret: secret });
    this.wallet.set(id, { type: 'X.509', mspId: 'Org1MSP', credentials: { certificate, privateKey: key.toBytes() } });
  }

  async user(id) {
    const providers = (await Wallets.newInMemoryWallet()).getProviderRegistry();
    return providers.getProvider('X.509').getUserContext(this.wallet.get(id), id);
  }

  async register(id, more = {}) {
    return this.ca.register({ enrollmentID: id, affiliation: 'org1.department1', role: 'client', ...more }, await this.user('admin'));
  }

  async connect(t, id) {
    const gateway = new Gateway();
    t.after(() => gateway.disconnect());
    await gateway.connect(this.profile, { identity: this.wallet.get(id), discovery: { enabled: true, asLocalhost: true } });
    return gateway.getNetwork('mychannel');
  }
}

test('a chaincode reads the attributes of users whom an application or a command has made', async (t) => {
  const network = await Network.start(t, ['--orgs', '2', ...withAttributeChaincode()]);
  const application = new Application(network);
  await application.enroll('admin', 'adminpw');
  await application.enroll('ann', await application.register('ann', { attrs: [{ name: 'role', value: 'nurse', ecert: true }] }));
  const channel = await application.connect(t, 'ann');
  const contract = channel.getContract('who');
  assert.equal(String(await contract.submitTransaction('Attribute', 'role')), 'nurse');

  // This library asks the peers itself, and compares their answers.
  await assert.rejects(contract.submitTransaction('Draw'));
  await network.says(/proposal .* who Draw {2}failed: the endorsements differ {2}\[by ann .*\n +write of 'lot' in who\n.*\n.*\n.*random numbers/);
  await assert.rejects(channel.getContract('other').submitTransaction('Draw'));
  await network.says(/chaincode 'other' is not defined; .*--chaincode NAME/);

  const attribute = (user, name) => network.run('chaincode', 'invoke', 'who', 'Attribute', name, '--user', user);
  assert.match(network.run('dev', 'user', 'add', 'alice', '--org', 'Org1', '--attr', 'role=doctor'), /Added alice of Org1MSP.*role=doctor/);
  assert.match(attribute('alice', 'role'), /^doctor$/m);
  network.run('dev', 'user', 'add', 'alice', '--attr', 'role=a=b, "ü"');
  assert.match(attribute('alice', 'role'), /^a=b, "ü"$/m);
  await application.enroll('alice', 'alicepw');
  network.run('dev', 'user', 'add', 'ann');
  assert.match(attribute('ann', 'role'), /^nurse$/m);
  network.run('dev', 'user', 'add', 'bob', '--org', 'Org2', '--affiliation', 'org2.department1');
  assert.match(attribute('bob', 'hf.Affiliation'), /^org2.department1$/m);

  for (const [args, pattern] of [
    [['chaincode', 'query', 'who', 'Attribute', 'role', '--user', 'eve'], /grapevine dev user add eve/],
    [['dev', 'user', 'add', '../eve'], /the name of a user has/],
    [['dev', 'user', 'add', 'User1'], /choose another name/],
    [['dev', 'user', 'add', 'eve', '--attr', 'role'], /is not NAME=VALUE/],
    [['dev', 'user', 'add', 'eve', '--org', 'Org9'], /no organisation 'Org9'/],
    [['dev', 'user', 'add', 'eve', '--affiliation', 'sales'], /no affiliation 'sales', but org1/],
  ]) {
    const result = network.try(...args);
    assert.equal(result.status, 1, result.output);
    assert.match(result.stderr, pattern);
  }
  const key = `${network.folder}/organizations/peerOrganizations/org1.example.com/users/alice@org1.example.com/msp/keystore/priv_sk`;
  assert.equal(fs.statSync(key).mode & 0o077, 0);
  fs.writeFileSync(key, application.wallet.get('alice').credentials.privateKey);
  assert.match(network.try('dev', 'user', 'add', 'alice').stderr, /a key that the network did not make/);
});

test('the terminal says why the CA has refused, and the other services of the library work', async (t) => {
  const network = await Network.start(t, ['--orgs', '1']);
  const application = new Application(network);
  await application.enroll('admin', 'adminpw');
  await assert.rejects(application.register('ann', { affiliation: 'sales\x1b' }), /code: 71/);
  await network.says(/\[ca Org1MSP\] refused POST \/api\/v1\/register .*no affiliation 'sales\\u001b', but org1/);
  await assert.rejects(application.register('user1'), /is already registered/);
  await application.enroll('org1admin', 'org1adminpw');

  const admin = await application.user('admin');
  await application.ca.newAffiliationService().create({ name: 'sales.north', force: true }, admin);
  const ids = Array.from({ length: 40 }, (_, i) => `user@${i}`);
  const secrets = await Promise.all(ids.map((id) => application.register(id, { affiliation: 'sales.north' })));
  await application.enroll(ids[7], secrets[7]);
  await assert.rejects(application.enroll(ids[7], secrets[7]), /code: 20/);
  await network.says(/'user@7' has used up its enrolments/);
  const identities = application.ca.newIdentityService();
  await identities.update(ids[7], { attrs: [{ name: 'note', value: 'x'.repeat(20000), ecert: true }] }, admin);
  const renewed = await application.ca.reenroll(await application.user(ids[7]));
  assert.ok(renewed.certificate.length > 20000);
  const revoked = await application.ca.revoke({ enrollmentID: ids[7], gencrl: true }, admin);
  assert.equal(revoked.result.RevokedCerts.length, 2);
  assert.match(Buffer.from(revoked.result.CRL, 'base64').toString(), /BEGIN X509 CRL/);
});

test('the registry goes with save, restore and the folder, and wallets outlast all of them', async (t) => {
  const kept = ['--orgs', '1', '--folder', newFolder()];
  let network = await Network.start(t, kept);
  let application = new Application(network);
  network.run('dev', 'save', 'empty');
  await application.enroll('admin', 'adminpw');
  await application.enroll('ann', await application.register('ann'));
  network.run('dev', 'save', 'ann');
  network.run('dev', 'restore', 'empty');
  await application.register('ann');
  await application.register('bob');
  network.run('dev', 'restore', 'ann');
  await assert.rejects(application.register('ann'), /is already registered/);
  await application.register('bob');
  await network.stop('SIGKILL');

  const { wallet } = application;
  network = await Network.start(t, kept);
  await assert.rejects(new Application(network, wallet).register('bob'), /is already registered/);
  await network.stop();

  network = await Network.start(t, [...kept, '--fresh']);
  application = new Application(network, wallet);
  await application.register('bob');
  await application.connect(t, 'ann');
  await network.stop();

  network = await Network.start(t, ['--orgs', '1']);
  application = new Application(network, wallet);
  await assert.rejects(application.register('eve'), /code: 20/);
  await network.says(/certificate of 'admin' is not signed by this CA.*empty the wallet/);
  await assert.rejects(application.connect(t, 'ann'), /access denied/);
  await network.says(/refused discovery of channel 'mychannel' by .*CN=ann.*empty the wallet/);
});

test("a CA's port that is taken does not stop the network", async (t) => {
  const kept = ['--orgs', '1', '--folder', newFolder()];
  const urlOf = (network) => new URL(new Application(network).profile.certificateAuthorities['ca.org1.example.com'].url);
  const first = await Network.start(t, kept);
  const { port } = urlOf(first);
  await first.stop();
  const other = net.createServer().listen(Number(port), '127.0.0.1');
  t.after(() => other.close());
  await once(other, 'listening');
  const second = await Network.start(t, kept);
  assert.match(second.output, new RegExp(`port ${port} is taken, so the CA of Org1MSP is at ${urlOf(second).port}`));
  await new Application(second).enroll('admin', 'adminpw');
});

// Only root can run a client as another user.
if (process.getuid() === 0) {
  test('another user needs the token for the web UI, and a secret that is not well known for the CA, and cannot be a chaincode', async (t) => {
    const network = await Network.start(t, ['--orgs', '1']);
    const application = new Application(network);
    await application.enroll('admin', 'adminpw');
    const secret = await application.register('ann');
    const [{ page, token }] = JSON.parse(network.run('dev', 'list', '--json'));
    const { port } = new URL(application.profile.certificateAuthorities['ca.org1.example.com'].url);
    const ask = (uid, ...args) => spawnSync('curl', ['-sk', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}', ...args], { uid, cwd: '/', encoding: 'utf8' }).stdout;
    const other = 65534;
    const overview = `${page}ledger/overview.json`;
    assert.deepEqual([ask(0, overview), ask(other, overview), ask(other, `${overview}?token=${token}`)], ['200', '403', '200']);
    // The request has no body, so a client that is admitted gets 400.
    const enrol = (uid, login) => ask(uid, '-X', 'POST', '-u', login, `https://127.0.0.1:${port}/enroll`);
    assert.deepEqual([enrol(0, 'admin:adminpw'), enrol(other, 'admin:adminpw'), enrol(other, `ann:${secret}`)], ['400', '401', '400']);
    await network.says(/the secret of 'admin' is well known/);
    // The stream has one empty message, so a client that is admitted is told that it does not register itself.
    const settings = fs.readFileSync(path.join(network.folder, 'grapevine-dev/nodes/peer0.org1.example.com/core.yaml'), 'utf8');
    const register = (uid) => spawnSync('curl', ['-si', '--noproxy', '*', '--http2-prior-knowledge', '-H', 'content-type: application/grpc', '--data-binary', '@-',
      `http://${/chaincodeListenAddress: (\S+)/.exec(settings)[1]}/protos.ChaincodeSupport/Register`], { uid, cwd: '/', input: Buffer.alloc(5), encoding: 'utf8' });
    register(0);
    await network.says(/is refused: it does not register itself/);
    register(other);
    await network.says(/is refused: it is not a process of the user who has started the development network/);
  });
}
