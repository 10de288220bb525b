// Connects Fabric's official client as an application does, with the variables of `grapevine dev env`.
'use strict';
const crypto = require('node:crypto');
const fs = require('node:fs');
const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const { connect, signers } = require('@hyperledger/fabric-gateway');

const onlyFile = (folder) => fs.readFileSync(path.join(folder, fs.readdirSync(folder)[0]));

module.exports = (env = process.env) => {
  const client = new grpc.Client(env.PEER_ENDPOINT, grpc.credentials.createSsl(fs.readFileSync(env.TLS_CERT_PATH)));
  const gateway = connect({
    client,
    identity: { mspId: env.MSP_ID, credentials: onlyFile(env.CERT_DIRECTORY_PATH) },
    signer: signers.newPrivateKeySigner(crypto.createPrivateKey(onlyFile(env.KEY_DIRECTORY_PATH))),
  });
  const network = gateway.getNetwork(env.CHANNEL_NAME);
  return { network, contract: network.getContract(process.env.CHAINCODE_NAME ?? 'assets'), close: () => client.close() };
};
