// Builds, updates and removes the indexes of rich queries.
//
// These functions keep nothing in memory, and each write holds entries and catalog together, so a crash or an error at
// any point leaves a state from which they go on. They block on the disk, and must not run while anything else writes
// to the state. Error (kCorrupt): the state must be rebuilt.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/config.h"
#include "committer/validated_blocks.h"
#include "state/update_batch.h"

namespace grapevine::committer {

// Returns what the next blocks change in the indexes. It must be written in one batch with these blocks.
base::Result<base::IndexBatch> IndexChangesOf(const OpenState& state, std::span<const state::BlockChanges> blocks);

// One part reads and writes about so many bytes, which takes some milliseconds.
inline constexpr std::size_t kBytesOfIndexPart = std::size_t{512} << 10;

struct IndexProgress {
  bool has_more = false;
  std::vector<std::string> news = {};  // These sentences are for the log.
};
// Does the next part of the work that Committer::KeepIndexes describes.
base::Result<IndexProgress> UpdateIndexes(const OpenState& state, std::span<const IndexedFields> wanted,
                                          std::size_t part_bytes = kBytesOfIndexPart);

}  // namespace grapevine::committer
