// genesis.js BLOCK CHANNEL: prints a genesis block of `grapevine testnet` with that channel's and the cluster's names.
'use strict';
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const { common, peer } = require('@hyperledger/fabric-protos');

const [file, channel] = process.argv.slice(2);
const block = common.Block.deserializeBinary(fs.readFileSync(file));
const envelope = common.Envelope.deserializeBinary(block.getData().getDataList_asU8()[0]);
const payload = common.Payload.deserializeBinary(envelope.getPayload_asU8());
const config = common.ConfigEnvelope.deserializeBinary(payload.getData_asU8());
const organisations = (section) => config.getConfig().getChannelGroup().getGroupsMap().get(section).getGroupsMap();

organisations('Orderer').forEach((group) => {
  const addresses = new common.OrdererAddresses().setAddressesList(['orderer.example.com:7050']);
  group.getValuesMap().get('Endpoints').setValue(addresses.serializeBinary());
});
organisations('Application').forEach((group, name) => {
  const anchors = new peer.AnchorPeers();
  anchors.addAnchorPeers().setHost(`peer0.org${name.match(/\d/)[0]}.example.com`).setPort(7051);
  group.getValuesMap().get('AnchorPeers').setValue(anchors.serializeBinary());
});

const header = common.ChannelHeader.deserializeBinary(payload.getHeader().getChannelHeader_asU8());
payload.getHeader().setChannelHeader(header.setChannelId(channel).serializeBinary());

const data = envelope.setPayload(payload.setData(config.serializeBinary()).serializeBinary()).serializeBinary();
block.getData().setDataList([data]);
block.getHeader().setDataHash(createHash('sha256').update(data).digest());
process.stdout.write(block.serializeBinary());
