// Consecutive blocks that one job reads together (docs/internals/design.md#how-is-a-chain-replayed). The functions
// block on the disk, and may run on any thread. Internal to the libraries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block.h"

namespace grapevine::ledger {

class BlockReader;

// A run ends at the latest with the block that reaches this size.
inline constexpr std::size_t kRunBytes = 256UL << 10;

struct BlockRun {
  std::vector<BlockView> blocks;  // They borrow from the buffers.
  std::vector<base::Bytes> buffers;
  std::size_t bytes = 0;  // the size of what was read for the blocks
};

// Makes a run as BlockReader::ReadRun does, from a function that returns one serialised common.Block.
base::Result<BlockRun> ReadRunSingly(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                                     const std::function<base::Result<base::Bytes>(std::uint64_t)>& read_block);

// Returns what `serialize` makes of the blocks from `first` to `last`. It stops as Ledger::ReadBlocks does.
base::Result<std::vector<base::Bytes>> ReadSerialized(const BlockReader& reader, std::uint64_t first,
                                                      std::uint64_t last, std::size_t max_bytes,
                                                      const std::function<base::Bytes(BlockView&)>& serialize);

}  // namespace grapevine::ledger
