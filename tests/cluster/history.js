// history.js CRYPTO CHANNEL COUNT: gives a channel a history, by sending COUNT transactions without endorsements to the orderer.
'use strict';
const assert = require('node:assert/strict');
const { createPrivateKey } = require('node:crypto');
const fs = require('node:fs');
const grpc = require('@grpc/grpc-js');
const { hash, signers } = require('@hyperledger/fabric-gateway');
const { common, msp, orderer } = require('@hyperledger/fabric-protos');

async function main(crypto, channel, count) {
  const user = `${crypto}/peerOrganizations/org1.example.com/users/User1@org1.example.com/msp`;
  const sign = signers.newPrivateKeySigner(createPrivateKey(fs.readFileSync(`${user}/keystore/priv_sk`)));
  const creator = new msp.SerializedIdentity().setMspid('Org1MSP').setIdBytes(fs.readFileSync(`${user}/signcerts/User1@org1.example.com-cert.pem`));
  const header = new common.Header()
    .setChannelHeader(new common.ChannelHeader().setType(common.HeaderType.ENDORSER_TRANSACTION).setChannelId(channel).serializeBinary())
    .setSignatureHeader(new common.SignatureHeader().setCreator(creator.serializeBinary()).serializeBinary());
  const payload = new common.Payload().setHeader(header).setData(Buffer.alloc(4000)).serializeBinary();
  const envelope = new common.Envelope().setPayload(payload).setSignature(await sign(hash.sha256(payload)));
  const authority = fs.readFileSync(`${crypto}/ordererOrganizations/example.com/orderers/orderer.example.com/tls/ca.crt`);
  const stream = new orderer.AtomicBroadcastClient('orderer.example.com:7050', grpc.credentials.createSsl(authority)).broadcast();
  for (let sent = 0; sent < Number(count); ++sent) stream.write(envelope);
  for await (const answer of stream.end()) assert.equal(answer.getStatus(), common.Status.SUCCESS, answer.getInfo());
}

main(...process.argv.slice(2));
