// Cuts the blocks of a development network on demand. The functions block while they run the waiter's loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "dev/dev_nodes.h"

namespace grapevine::tools {

inline constexpr base::Duration kDevCommitTimeout = std::chrono::seconds(60);

struct CutBlock {
  std::string channel;
  std::uint64_t number = 0;
  std::size_t transactions = 0;
};

// Returns the number of transactions that are accepted and wait for a block, in all channels.
std::size_t CountWaitingTransactions(const DevNodes& nodes);

// Puts the waiting transactions of each channel into a block, and returns after AwaitCommits.
base::Result<std::vector<CutBlock>> CutBlocks(const DevWorld& world, const DevNodes& nodes);

// Waits until the peers have committed all blocks that are cut now. A peer that cannot go on is not waited for.
base::Result<void> AwaitCommits(const DevWorld& world, const DevNodes& nodes, base::Duration limit = kDevCommitTimeout);

}  // namespace grapevine::tools
