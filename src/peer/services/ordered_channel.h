// A channel as other peers see it who take this node for an orderer.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/bytes.h"
#include "base/handle.h"
#include "committer/channel_directory.h"
#include "delivery/orderer_sources.h"
#include "msp/channel_config.h"
#include "services/done.h"

namespace grapevine::ledger {
class Ledger;
}

namespace grapevine::services {

// The real orderers of a channel.
struct OrderingService {
  std::vector<delivery::OrdererAddress> orderers;
  bool is_byzantine = false;
};

// All blocks that are stored, validated or not. What their metadata says about transactions may be anybody's claim.
// Use it on one executor. Every callback runs as an event of its own; destroying a handle suppresses it.
class OrderedChannel {
 public:
  virtual ~OrderedChannel() = default;

  // Blocks below this height are shown. It is at least 1, and never falls.
  virtual std::uint64_t height() const = 0;
  // Returns the first block behind the snapshot with which the chain begins, or 0.
  virtual std::uint64_t first_block() const { return 0; }
  // Runs `grown` after each growth, which may be of several blocks, until the handle is destroyed.
  virtual base::Handle OnGrowth(std::function<void()> grown) = 0;
  // Reads the serialised common.Block `number`, which is below the height. kNotFound if the chain began after it.
  virtual base::Handle ReadBlock(std::uint64_t number, Done<base::Bytes> done) = 0;
  // Returns the configuration that callers are checked against. It is not null.
  virtual msp::ChannelConfigPtr config() const = 0;
  // Whether new blocks reach this node. OnGrowth's function runs when that changes, too.
  virtual bool is_supplied() const = 0;
  // Returns the ordering service of the configuration in force.
  virtual const OrderingService& ordering_service() const = 0;
  // Returns a ledger whose blocks may be read in runs instead of by ReadBlock, or null.
  virtual const ledger::Ledger* stored_blocks() const { return nullptr; }
  committer::ServiceStates& states() { return states_; }

 private:
  committer::ServiceStates states_;
};

using OrderedChannels = committer::ChannelDirectory<OrderedChannel>;

}  // namespace grapevine::services
