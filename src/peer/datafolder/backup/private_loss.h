// Finds the private data of a backup that the peer no longer has. Internal to the library. It blocks on the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/files.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::datafolder {

struct PrivateLoss {
  // This is the first set that the peer should still have. The comparison ends there.
  std::optional<privatestore::SetPlace> lost;
  // The peer misses that set or has not processed its block, so it may still fetch it.
  bool may_return = false;
  // So many sets are gone that were uncommitted or unproved, or that have expired but may have had a renewed value.
  // Only the world state could tell whether the peer was right to remove them.
  std::uint64_t doubtful = 0;
};

// Compares every key and value of a channel in two copies of the private store. Purged and expired ones are no loss.
base::Result<PrivateLoss> FindPrivateLoss(base::KeyValueIndex& before, base::KeyValueIndex& now,
                                          const std::string& channel);

}  // namespace grapevine::datafolder
