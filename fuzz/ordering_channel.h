// A channel of a test network, for the fuzz targets of the ordering service.
#pragma once

#include "ordering/channel_rules.h"
#include "testnet/block_maker.h"
#include "testnet/network.h"

namespace grapevine::fuzz {

struct OrderingChannel {
  testnet::Network network{{.organizations = 1, .peers = 1}};
  testnet::BlockMaker blocks{network, testnet::LoopbackChannel(network, 17050)};
  ordering::ChannelRulesPtr rules = ordering::RulesOfBlock(blocks.genesis()).value();
  base::WallTime now = network.config().not_before;
  ordering::SigningIdentity orderer{
      .serialized = network.orderer_organization().nodes.front().SerializedIdentity(),
      .sign = [this](base::ByteView message) {
        return base::Bytes(network.orderer_organization().nodes.front().key.Sign(message));
      }};
};

}  // namespace grapevine::fuzz
