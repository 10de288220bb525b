// The blocks of a channel as a service of this node shows them.
#pragma once

#include <cstdint>
#include <functional>

#include "base/bytes.h"
#include "base/handle.h"
#include "base/result.h"
#include "msp/channel_config.h"

namespace grapevine::follower {

// Applications get the judged blocks (ChannelView), other peers the stored ones. One executor. Every callback runs as
// an event of its own; destroying a handle suppresses it.
class ChannelBlocks {
 public:
  using BlockDone = std::move_only_function<void(base::Result<base::Bytes>)>;

  virtual ~ChannelBlocks() = default;

  // Blocks below this height are shown. It is at least 1, and never falls.
  virtual std::uint64_t height() const = 0;
  // Returns the first block behind the snapshot with which the chain begins, or 0. It equals the height until a block
  // comes.
  virtual std::uint64_t first_block() const { return 0; }
  // Runs `grown` after each growth, which may be of several blocks, until the handle is destroyed.
  virtual base::Handle OnGrowth(std::function<void()> grown) = 0;
  // Reads the serialised common.Block `number`, which is below the height. kNotFound if the chain began after it.
  virtual base::Handle ReadBlock(std::uint64_t number, BlockDone done) = 0;
  // Returns the configuration that clients are checked against. It is not null, and never older than the last block
  // that is shown; it may come from a stored block that is not shown yet.
  virtual msp::ChannelConfigPtr config() const = 0;
};

}  // namespace grapevine::follower
