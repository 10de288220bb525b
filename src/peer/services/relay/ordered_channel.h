// A channel as other peers see it who take this node for an orderer.
#pragma once

#include <vector>

#include "delivery/orderer_sources.h"
#include "follower/channel_blocks.h"

namespace grapevine::ledger {
class Ledger;
}

namespace grapevine::services {

// The real orderers of a channel.
struct OrderingService {
  std::vector<delivery::OrdererAddress> orderers;
  bool is_byzantine = false;
};

// All blocks that are stored, judged or not. What their metadata says about transactions may be anybody's claim.
class OrderedChannel : public follower::ChannelBlocks {
 public:
  // Whether new blocks reach this node. OnGrowth's function runs when that changes, too.
  virtual bool is_supplied() const = 0;
  // Returns the ordering service of the configuration in force.
  virtual const OrderingService& ordering_service() const = 0;
  // Returns a ledger whose blocks may be read in runs instead of by ReadBlock, or null.
  virtual const ledger::Ledger* stored_blocks() const { return nullptr; }
};

}  // namespace grapevine::services
