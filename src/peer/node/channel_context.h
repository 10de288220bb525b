// What the parts of a Channel share.
#pragma once

#include <memory>
#include <vector>

#include "delivery/orderer_endpoints.h"
#include "node/channel.h"

namespace grapevine::node {

// The references are members of the Channel, so `setup` always has the newest configuration. Use it on one
// executor.
struct ChannelContext {
  const base::Environment& environment;
  const ChannelParts& parts;
  const ChannelSetup& setup;
  const ChannelSettings& config;
  const std::unique_ptr<ChannelChaincodes>& chaincodes;  // null while applications are not served

  // Returns the channel's gossip, or null if it has been left.
  channel::Channel* FindChannel() const { return parts.gossip.FindChannel(setup.name); }

  // Returns the orderers that take transactions.
  services::OrderingService FindOrderers() const {
    const delivery::OrdererSources& sources = setup.configuration.orderers;
    return {.orderers = delivery::OrdererAddresses(sources, config.orderer_overrides),
            .is_byzantine = sources.consensus_type == "BFT"};
  }

  // Returns the orderers that deliver blocks, which include the declared ones.
  std::vector<delivery::OrdererAddress> FindBlockSources() const {
    return delivery::BlockSources(setup.configuration.orderers, config.orderer_overrides);
  }

  delivery::OrdererStreamContext MakeOrdererContext(const char* logger) const {
    return {base::WithLogger(environment, logger),
            parts.orderers,
            parts.crypto,
            setup.name,
            parts.identity,
            config.deliver.conn_timeout};
  }
};

}  // namespace grapevine::node
