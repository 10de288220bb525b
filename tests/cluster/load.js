// load.js CRYPTO COUNT BLOCK: submits transactions through both organisations' gateway Services with Fabric's client library,
// and listens at Org1's from BLOCK on. Each line of its input names a situation that has ended, which passes once it has had
// COUNT calls. It stops at the end of its input. No call is repeated, and a listener resumes only after UNAVAILABLE.
// The first situation also needs COUNT evaluations at Org1.
'use strict';
const assert = require('node:assert/strict');
const { createPrivateKey } = require('node:crypto');
const { EventEmitter, once } = require('node:events');
const fs = require('node:fs');
const readline = require('node:readline');
const grpc = require('@grpc/grpc-js');
const { checkpointers, connect, signers } = require('@hyperledger/fabric-gateway');

const [crypto, count, firstBlock] = process.argv.slice(2);
const committed = [];
const failures = [];
const progress = new EventEmitter();
const callsPerTransaction = 3;  // Endorse, Submit and CommitStatus
const evaluationsPerTransaction = 5;
const evaluationTimeoutMs = 25_000;  // After 30 s, the gateway could hide a lost call by asking another peer.
let evaluations = 0;
let isFirstSituation = true;
let isOver = false;

function openNetwork(organisation) {
  const user = `User1@org${organisation}.example.com`;
  const read = (file) => fs.readFileSync(`${crypto}/peerOrganizations/org${organisation}.example.com/users/${user}/${file}`);
  return connect({
    client: new grpc.Client(`org${organisation}-gateway:7051`, grpc.credentials.createSsl(read('tls/ca.crt'))),
    identity: { mspId: `Org${organisation}MSP`, credentials: read(`msp/signcerts/${user}-cert.pem`) },
    signer: signers.newPrivateKeySigner(createPrivateKey(read('msp/keystore/priv_sk'))),
    evaluateOptions: () => ({ deadline: Date.now() + evaluationTimeoutMs }),
  }).getNetwork('mychannel');
}

async function evaluate(network) {
  await network.getContract('basic').evaluate('Write', { arguments: ['first'], endorsingOrganizations: ['Org1MSP'] });
  ++evaluations;
}

async function submit(network, name, isOwn) {
  for (let number = 0; failures.length === 0 && !isOver; ++number) {
    const proposal = network.getContract('basic').newProposal('Write', { arguments: [`${name}-${number}`] });
    try {
      const status = await (await (await proposal.endorse()).submit()).getStatus();
      assert.ok(status.successful, `the transaction has the code ${status.code}`);
      if (committed.push(proposal.getTransactionId()) === 1) console.log('running');
      if (isOwn && isFirstSituation) await Promise.all(Array(evaluationsPerTransaction).fill(network).map(evaluate));
    } catch (error) {
      failures.push(error);
      console.log(`FAIL: ${new Date().toISOString()} ${name}-${number}: ${error} ${JSON.stringify(error.details)}`);
    }
  }
}

// `take` checkpoints an event, and returns the ids of its transactions.
function listen(open, take) {
  const listener = { heard: [], resumed: 0 };
  const checkpoint = checkpointers.inMemory();
  const follow = async () => {
    try {
      for await (const event of await open({ checkpoint, startBlock: BigInt(firstBlock) })) {
        listener.heard.push(...(await take(event, checkpoint)));
        progress.emit('event');
      }
    } catch (error) {
      if (error.code !== grpc.status.UNAVAILABLE || !error.message.includes('the peer stops')) throw error;
      ++listener.resumed;
      return follow();
    }
    assert.fail('a stream of events has ended without an error');
  };
  follow().catch(end);
  return listener;
}

function end(error) {
  if (error) console.log(`FAIL: ${new Date().toISOString()} ${error.stack}`);
  process.exit(error ? 1 : 0);
}

async function reportSituations() {
  let first = 0;
  const calls = () => (committed.length - first) * callsPerTransaction;
  for await (const situation of readline.createInterface({ input: process.stdin })) {
    const during = calls();
    const evaluationsDuring = evaluations;
    while (Math.min(calls(), evaluations) < Number(count)) await once(progress, 'event');
    const further = isFirstSituation ? `, nor any of ${evaluations} evaluations (${evaluationsDuring})` : '';
    console.log(`pass: ${situation}: none of ${calls()} calls failed (${during} before it had ended)${further}`);
    isFirstSituation = false;
    first = committed.length;
  }
  isOver = true;
}

async function main() {
  reportSituations().catch(end);
  const [own, other] = [openNetwork(1), openNetwork(2)];
  const listeners = [
    listen(
      (options) => own.getChaincodeEvents('basic', options),
      async (event, checkpoint) => {
        await checkpoint.checkpointChaincodeEvent(event);
        return [event.transactionId];
      },
    ),
    listen(
      (options) => own.getFilteredBlockEvents(options),
      async (block, checkpoint) => {
        await checkpoint.checkpointBlock(BigInt(block.getNumber()));
        const hasEvent = (transaction) => transaction.getTransactionActions()?.getChaincodeActionsList().length > 0;
        return block.getFilteredTransactionsList().filter(hasEvent).map((transaction) => transaction.getTxid());
      },
    ),
  ];
  // Fewer clients than fill a block, so that the orderer's block time paces them.
  const clients = [...Array(6).fill(own), ...Array(3).fill(other)];
  await Promise.all(clients.map((network, index) => submit(network, `client${index}`, network === own)));
  assert.equal(failures.length, 0, `calls have failed after ${committed.length} transactions`);
  for (const listener of listeners) {
    while (listener.heard.length < committed.length) await once(progress, 'event', { signal: AbortSignal.timeout(60_000) });
    assert.deepEqual([...listener.heard].sort(), [...committed].sort());
    assert.ok(listener.resumed >= 2, 'a listener has missed a restart');
  }
  console.log(`pass: none of ${committed.length} transactions failed, and two listeners heard each once`);
}

main().then(() => end(), end);
