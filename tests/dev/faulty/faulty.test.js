// What docs/develop/development.md promises about calls, with a chaincode that makes the usual mistakes.
'use strict';
const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const path = require('node:path');
const { test } = require('node:test');
const { Network } = require('../network');

const withFaulty = ['--chaincode', `assets=${path.join(__dirname, process.env.CHAINCODE_LANGUAGE)}`];
const text = (bytes) => Buffer.from(bytes).toString();

test('the terminal shows each call, and what is wrong with it', async (t) => {
  const network = await Network.start(t, withFaulty);
  const { contract, network: channel } = network.connect();
  const fails = async (name, args, pattern) => {
    await assert.rejects(contract.submitTransaction(name, ...args));
    return network.says(pattern);
  };

  await t.test('submits and queries', async () => {
    await contract.submitTransaction('Put', 'a', '<b>\u001b[2J');
    await network.says(/assets Put {2}valid {2}\[by User1@org1.example.com \(Org1MSP\); arguments 'a' '<b>\\u001b\[2J'; read nothing]\n/);
    await contract.evaluateTransaction('Get', 'a');
    await network.says(/^query {2}\w{8} {2}assets Get {2}answered {2}\[by User1.*; arguments 'a'; read 'a']\n/m);
    await contract.evaluateTransaction('Put', 'b', 'x'.repeat(100000));
    await network.says(/Warning: .*assets Put: it wrote 'b' of assets in a query.*\[dropped-write]/);
    await network.says(/assets Put {2}answered; what a query writes is not stored .*'x{80}\.\.\. \(100000 bytes\)'/);
  });

  await t.test('errors, and the options that cure them', async () => {
    await fails('Refuse', ['b'], /^submit .* assets Refuse {2}failed: the price is too low {2}\[.*'b'; read 'b' \(not there\)]\n/m);
    await fails('Search', [], /assets Search {2}failed: no luck; .*--couchdb .*read rich query '{"selector":{}}'/);
    await fails('Secret', [], /assets Secret {2}failed: .*collection.*--collections/);
    await assert.rejects(channel.getContract('other').evaluateTransaction('Get', 'a'));
    await network.says(/other Get {2}failed: .*--chaincode NAME/);
    assert.equal(network.try('chaincode', 'invoke', '--init', 'assets', 'Put').status, 1);
    await network.says(/assets Put {2}failed: .*--init-required/);
    await assert.rejects(contract.submit('Put', { arguments: ['a', '1'], endorsingOrganizations: ['Org1MSP'] }));
    await network.says(/assets Put {2}ENDORSEMENT_POLICY_FAILURE: .*--policy/);
  });

  await t.test('endorsements that differ', async () => {
    const differ = (name, what, value, cause) => fails(name, [], new RegExp(
      `assets ${name}  failed: the endorsements differ .*\n +${what}\n +peer0.org1.example.com +(${value}.*)\n` +
      ` +peer0.org2.example.com +(${value}.*)\n +likely cause: ${cause}`));
    const [, first, second] = await differ('Clock', "write of 'stamp' in assets", '\'{"at":\\d+}', 'the chaincode reads the clock');
    assert.notEqual(first, second);
    await differ('RandomKey', 'written key', "'\\\\0order\\\\0[-0-9a-f]+\\\\0' in assets", 'random numbers');
    await differ('RandomEvent', 'payload of the event', "'[-0-9a-f]+'", 'random numbers');
    await contract.evaluate('Count', { endorsingOrganizations: ['Org1MSP'] });
    await differ('Count', 'response', "'[12]'", 'a global variable');
  });

  await t.test('a request after the end of the transaction', async () => {
    await contract.submitTransaction('Forget');
    await contract.evaluateTransaction('Get', 'a');
    await network.says(/Warning: \w{8} {2}assets Forget: the chaincode used the ledger \(\w+_STATE '[ab]'\) after .* await missing/);
  });

  assert.equal(await network.stop(), 0);
  assert.equal(network.output.match(/^Warning: \w{8} /gm).length, 2, network.output);
  assert.doesNotMatch(network.output, /\[node |\x1b\[2J/); // eslint-disable-line no-control-regex
});

test('a stuck process is replaced, also if its caller has left, and the next call is answered', async (t) => {
  process.env.CORE_CHAINCODE_EXECUTETIMEOUT = '10s'; // The other calls must survive a pause of the machine.
  const network = await Network.start(t, ['--orgs', '1', ...withFaulty]);
  const { contract } = network.connect();
  assert.equal(text(await contract.evaluateTransaction('Count')), '1');
  const caller = spawn('grapevine', ['chaincode', 'query', 'assets', 'Spin', '--folder', network.folder]);
  await network.says(/spinning/);
  caller.kill('SIGKILL');
  await network.says(/assets Spin {2}failed: .*--debug/);
  // A process of Node.js cannot answer while it spins, so this call waits for the new one.
  const waiting = contract.evaluateTransaction('Get', 'a');
  await network.says(/assets Spin: chaincode assets is stuck .* replaced/);
  await waiting;
  assert.equal(text(await contract.evaluateTransaction('Count')), '1');
});
