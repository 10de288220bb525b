// Private data of a channel's judged blocks, as those see it who listen to its events.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/handle.h"
#include "base/result.h"
#include "msp/policy.h"

namespace grapevine::services {

// Belongs to a JudgedChannel, and lives as long. One executor.
class PrivateBlocks {
 public:
  virtual ~PrivateBlocks() = default;

  // Serialised rwset.TxPvtReadWriteSet messages by the index of their transaction.
  using Sets = std::map<std::uint64_t, std::string>;
  // Reads the private data of a judged block that the signer of `request` may see. Data that is on its way to this peer
  // is waited for, though not for long. `done` runs as an event of its own; destroying the handle suppresses it.
  virtual base::Handle Read(std::uint64_t block, msp::SignedData request,
                            std::move_only_function<void(base::Result<Sets>)> done) = 0;
};

}  // namespace grapevine::services
