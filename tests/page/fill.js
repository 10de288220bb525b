// Fills the ledger of a development network without TLS, at little cost: no chaincode runs. Transactions are endorsed
// with the key of the organisation's peer, and go straight to the orderer.
'use strict';
const crypto = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const http2 = require('node:http2');
const path = require('node:path');

const CURVE_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
const UNANSWERED = 200; // broadcasts at a time

const varint = (number) => (number < 128 ? [number] : [(number % 128) + 128, ...varint(Math.floor(number / 128))]);

// Encodes a message of protobuf from its fields by their numbers. An array is a repeated field.
function message(fields) {
  return Buffer.concat(Object.entries(fields).flatMap(([field, values]) => [values ?? []].flat().flatMap((value) => {
    if (typeof value === 'number') return [Buffer.from([field * 8, ...varint(value)])];
    const bytes = Buffer.from(value);
    return [Buffer.from([field * 8 + 2, ...varint(bytes.length)]), bytes];
  })));
}

const sha256 = (...parts) => crypto.createHash('sha256').update(Buffer.concat(parts)).digest();

// Returns the policy that asks for a peer of the organisation.
const peerPolicy = (mspId) => message({ 2: message({ 2: message({ 1: 1, 2: message({ 1: 0 }) }) }), 3: message({ 2: message({ 1: mspId, 2: 3 }) }) });

function signerOf(mspId, folder) {
  const firstFile = (name) => fs.readFileSync(path.join(folder, name, fs.readdirSync(path.join(folder, name))[0]));
  const key = crypto.createPrivateKey(firstFile('keystore'));
  const integer = (number) => {
    const hex = number.toString(16);
    const bytes = Buffer.from(hex.length % 2 === 1 ? `0${hex}` : hex[0] >= '8' ? `00${hex}` : hex, 'hex');
    return [2, bytes.length, ...bytes];
  };
  // Fabric takes only the lower of the two valid values of s.
  const sign = (data) => {
    const raw = crypto.sign('sha256', data, { key, dsaEncoding: 'ieee-p1363' });
    const [r, s] = [0, 32].map((at) => BigInt(`0x${raw.toString('hex', at, at + 32)}`));
    const pair = [...integer(r), ...integer(s > CURVE_ORDER / 2n ? CURVE_ORDER - s : s)];
    return Buffer.from([0x30, pair.length, ...pair]);
  };
  return { identity: message({ 1: mspId, 2: firstFile('signcerts') }), sign };
}

function envelopeOf({ client, peer, channel, chaincode }, { args, reads = [], privateReads = {}, writes, owners = {}, event }) {
  const nonce = crypto.randomBytes(24);
  const id = sha256(nonce, client.identity).toString('hex');
  const name = message({ 2: chaincode, 3: '1' });
  const channelHeader = message({ 1: 3, 3: message({ 1: Math.floor(new Date() / 1000) }), 4: channel, 5: id, 7: message({ 2: name }) });
  const signatureHeader = message({ 1: client.identity, 2: nonce });
  const proposal = message({ 1: message({ 1: message({ 2: name, 3: message({ 1: args }) }) }) });
  const set = message({ 1: reads.map((key) => message({ 1: key })), 3: Object.entries(writes).map(([key, value]) => message({ 1: key, 3: value })),
    4: Object.entries(owners).map(([key, mspId]) => message({ 1: key, 2: message({ 1: 'VALIDATION_PARAMETER', 2: peerPolicy(mspId) }) })) });
  const hashed = Object.entries(privateReads).map(([collection, key]) => message({ 1: collection, 2: message({ 1: message({ 1: sha256(Buffer.from(key)) }) }) }));
  const action = message({ 1: message({ 2: message({ 1: chaincode, 2: set, 3: hashed }) }),
    2: event && message({ 1: chaincode, 2: id, 3: event[0], 4: event[1] }), 3: message({ 1: 200 }), 4: name });
  const response = message({ 1: sha256(channelHeader, signatureHeader, proposal), 2: action });
  const endorsement = message({ 1: peer.identity, 2: peer.sign(Buffer.concat([response, peer.identity])) });
  const transaction = message({ 1: message({ 1: signatureHeader, 2: message({ 1: proposal, 2: message({ 1: response, 2: endorsement }) }) }) });
  const payload = message({ 1: message({ 1: channelHeader, 2: signatureHeader }), 2: transaction });
  return { id, envelope: message({ 1: payload, 2: client.sign(payload) }) };
}

// Submits what `make` returns for 0 to count - 1: {args, writes: {key: value}, reads: keys that were absent, event: [name,
// payload], owners: {key: the MSP id in its policy}, privateReads: {collection: a key that was absent}}.
// `variables` are those of `grapevine dev env`.
// Returns the ids when the orderer has accepted all.
async function fill(variables, chaincode, count, make) {
  const parties = { channel: variables.CHANNEL_NAME, chaincode,
    client: signerOf(variables.MSP_ID, path.dirname(variables.KEY_DIRECTORY_PATH)),
    peer: signerOf(variables.MSP_ID, path.join(variables.CRYPTO_PATH, 'peers', variables.PEER_HOST_ALIAS, 'msp')) };
  const session = http2.connect(`http://${variables.ORDERER_ADDRESS.replace('localhost', '127.0.0.1')}`);
  const ids = [];
  const frame = (bytes) => Buffer.concat([Buffer.from(`00${bytes.length.toString(16).padStart(8, '0')}`, 'hex'), bytes]);
  const success = frame(message({ 1: 200 }));
  while (ids.length < count) {
    const stream = session.request({ ':method': 'POST', ':path': '/orderer.AtomicBroadcast/Broadcast', 'content-type': 'application/grpc', te: 'trailers' });
    const made = Array.from({ length: Math.min(UNANSWERED, count - ids.length) }, (_, i) => envelopeOf(parties, make(ids.length + i)));
    const answers = [];
    stream.on('data', (part) => answers.push(part)).end(Buffer.concat(made.map(({ envelope }) => frame(envelope))));
    await once(stream, 'close');
    if (!Buffer.concat(answers).equals(Buffer.concat(made.map(() => success)))) throw new Error(`the orderer answers: ${Buffer.concat(answers)}`);
    ids.push(...made.map(({ id }) => id));
  }
  session.close();
  return ids;
}

module.exports = { fill, message, sha256, signerOf };
