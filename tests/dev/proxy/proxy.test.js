// Real proxies stand before the peer and before the orderer. They retire connections and are reloaded under load.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const { test } = require('node:test');
const { common } = require('@hyperledger/fabric-protos');
const connect = require('../connect');
const { Network, example, succeed } = require('../network');
const { Proxy, haproxy, listen, nginx } = require('./proxies');

const submissions = Number(process.env.GRAPEVINE_SUBMISSIONS ?? (process.env.GRAPEVINE_QUICK ? 20 : 60));
const callers = 10;
const submissionsPerReload = 10;
// grpc-js repeats a refused call only once. So the application's connection is retired only by one reload in each round,
// and no call outlasts its round. The peer's connections to the orderer have no such protection.
const submissionsPerRound = 20;
const unlimitedCalls = 1e9;

const portOf = (address) => Number(address.split(':')[1]);

async function routeTo(address, tls, calls) {
  const socket = await listen(0, '127.0.0.1');
  return { socket, address: `127.0.0.1:${socket.address().port}`, port: portOf(address), tls, calls };
}

// Returns the envelope of a configuration update that gives the ordering organisation this endpoint.
function updateOfEndpoint(config, channel, endpoint) {
  const [[name, organization]] = config.getChannelGroup().getGroupsMap().get('Orderer').getGroupsMap().entries();
  const pathTo = (group) => {
    const [root, orderer] = [new common.ConfigGroup(), new common.ConfigGroup()];
    root.setVersion(config.getChannelGroup().getVersion()).getGroupsMap().set('Orderer', orderer);
    orderer.setVersion(config.getChannelGroup().getGroupsMap().get('Orderer').getVersion()).getGroupsMap().set(name, group);
    return root;
  };
  const [read, written] = [0, 1].map(() => new common.ConfigGroup().setVersion(organization.getVersion()));
  const value = organization.getValuesMap().get('Endpoints');
  value.setVersion(value.getVersion() + 1).setValue(new common.OrdererAddresses().setAddressesList([endpoint]).serializeBinary());
  written.getValuesMap().set('Endpoints', value);
  const update = new common.ConfigUpdate().setChannelId(channel).setReadSet(pathTo(read)).setWriteSet(pathTo(written));
  const header = new common.ChannelHeader().setType(common.HeaderType.CONFIG_UPDATE).setChannelId(channel);
  const payload = new common.Payload()
    .setHeader(new common.Header().setChannelHeader(header.serializeBinary()))
    .setData(new common.ConfigUpdateEnvelope().setConfigUpdate(update.serializeBinary()).serializeBinary());
  return new common.Envelope().setPayload(payload.serializeBinary()).serializeBinary();
}

async function moveOrderer(network, client, endpoint) {
  const env = network.variables('OrdererMSP');
  const config = await client.network.getContract('cscc').evaluateTransaction('GetChannelConfig', env.CHANNEL_NAME);
  const file = `${os.tmpdir()}/update.pb`;
  fs.writeFileSync(file, updateOfEndpoint(common.Config.deserializeBinary(config), env.CHANNEL_NAME, endpoint));
  const orderer = ['-o', env.ORDERER_ADDRESS, '--tls', '--cafile', env.ORDERER_CA];
  succeed(['peer', 'channel', 'update', '-c', env.CHANNEL_NAME, '-f', file, ...orderer], { env: { ...process.env, ...env } });
  await client.contract.submitTransaction('Create', 'after the update', 'Tom');
}

// Returns how often each transaction is in the blocks, up to the transaction `last`.
async function countTransactions(blocks, last) {
  const counts = new Map();
  for await (const block of blocks) {
    for (const transaction of block.getFilteredTransactionsList()) {
      counts.set(transaction.getTxid(), (counts.get(transaction.getTxid()) ?? 0) + 1);
    }
    if (counts.has(last)) break;
  }
  blocks.close();
  return counts;
}

for (const kind of [nginx, haproxy]) {
  test(`behind ${kind.name} none of ${submissions} submissions fails, and none is submitted twice`, async (t) => {
    const network = await Network.start(t, ['--chaincode', `assets=${example}`]);
    const env = network.variables();
    const ordererTls = `${network.variables('OrdererMSP').CRYPTO_PATH}/orderers/orderer.example.com/tls`;
    const toPeer = await routeTo(env.PEER_ENDPOINT, `${env.CRYPTO_PATH}/peers/${env.PEER_HOST_ALIAS}/tls`, unlimitedCalls);
    const toOrderer = await routeTo(env.ORDERER_ADDRESS, ordererTls, 3);
    const proxies = await Promise.all([toPeer, toOrderer].map((route) => Proxy.start(t, kind, route)));
    const direct = network.connect();
    await moveOrderer(network, direct, toOrderer.address);

    const client = connect({ ...env, PEER_ENDPOINT: toPeer.address.replace('127.0.0.1', 'localhost') });
    t.after(() => client.close());
    const blocks = await client.network.getFilteredBlockEvents({ startBlock: 0n });
    const [ids, failures] = [[], []];
    let reloading = Promise.resolve();
    const submit = async (number) => {
      if (number % submissionsPerReload === 0) {
        await reloading;
        const due = number % submissionsPerRound === 0 ? proxies : [proxies[1]];
        reloading = Promise.all(due.map((proxy) => proxy.reload()));
      }
      const proposal = client.contract.newProposal('Create', { arguments: [`asset ${number}`, 'Tom'] });
      ids.push(proposal.getTransactionId());
      const transaction = await proposal.endorse();
      await transaction.submit();
    };
    let next = 1;
    while (next <= submissions) {
      const end = Math.min(next + submissionsPerRound, submissions + 1);
      await Promise.all(Array.from({ length: callers }, async () => {
        while (next < end) await submit(next++).catch((error) => failures.push(`${error.message} ${JSON.stringify(error.details)}`));
      }));
      await reloading;
    }
    assert.deepEqual(failures, []);

    const last = await client.contract.submitAsync('Create', { arguments: ['last', 'Tom'] });
    const counts = await countTransactions(blocks, last.getTransactionId());
    assert.deepEqual(ids.filter((id) => counts.get(id) !== 1), []);
    assert.equal(ids.length, submissions);
    await assert.rejects(client.contract.evaluateTransaction('Read', 'я'.repeat(20_000)), /there is no asset я{1000}.*shortened/);
    await proxies[1].stop();
    await assert.rejects(direct.contract.submitAsync('Create', { arguments: ['without the proxy', 'Tom'] }), /no orderers/);
    t.diagnostic(`reloads: ${proxies.map((proxy) => proxy.reloads)}`);
  });
}
