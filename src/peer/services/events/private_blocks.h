// Private data of a channel's validated blocks, as those see it who listen to its events.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/handle.h"
#include "base/result.h"
#include "msp/policy.h"

namespace grapevine::services {

// Belongs to a ChannelView, and lives as long. One executor.
class PrivateBlocks {
 public:
  virtual ~PrivateBlocks() = default;

  // Serialised rwset.TxPvtReadWriteSet messages by the index of their transaction.
  using Sets = std::map<std::uint64_t, std::string>;
  // Reads the private data of a validated block that the signer of `request` may see. Data that is on its way to this
  // peer is waited for. `done` runs as an event of its own; destroying the handle suppresses it.
  virtual base::Handle Read(std::uint64_t block, msp::SignedData request,
                            std::move_only_function<void(base::Result<Sets>)> done) = 0;

  // Returns whether private data of a validated block is still on its way to this peer's store.
  virtual bool IsPending(std::uint64_t /*block*/) const { return false; }

  // Returns what Read would for the first blocks of a range that ends with `last`: for at least one, or that one's
  // error. It blocks on the disk, and runs once on a worker.
  using ReadRun = std::move_only_function<base::Result<std::vector<Sets>>(std::uint64_t last)>;
  // Returns such a function for the range that begins with block `first`, or null if Read must be used for that block.
  virtual ReadRun PrepareRun(std::uint64_t /*first*/, const msp::SignedData& /*request*/) { return nullptr; }
};

}  // namespace grapevine::services
