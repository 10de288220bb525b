// The blocks of a channel as a service of this node shows them.
#pragma once

#include <cstdint>
#include <functional>

#include "base/bytes.h"
#include "base/handle.h"
#include "base/result.h"
#include "msp/channel_config.h"

namespace grapevine::services {

template <typename T>
using Done = std::move_only_function<void(base::Result<T>)>;

// One executor. Every callback runs as an event of its own; destroying a handle suppresses it.
class ChannelBlocks {
 public:
  virtual ~ChannelBlocks() = default;

  // Blocks below it are shown. At least 1; never falls.
  virtual std::uint64_t height() const = 0;
  // Blocks below it are not here, since the chain begins with a snapshot: at first as high as the height, and then
  // there is no block at all. 0 otherwise.
  virtual std::uint64_t first_block() const { return 0; }
  // Runs after each growth, which may be of several blocks, until the handle is destroyed.
  virtual base::Handle OnGrowth(std::function<void()> grown) = 0;
  // The serialised common.Block `number`, which is below the height. kNotFound if the chain began after it.
  virtual base::Handle ReadBlock(std::uint64_t number, Done<base::Bytes> done) = 0;
  // Returns the configuration in force after the last block that is shown. Not null.
  virtual msp::ChannelConfigPtr config() const = 0;
};

}  // namespace grapevine::services
