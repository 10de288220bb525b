// What a world state takes over from a snapshot, where the blocks before it are not there.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "state/update_batch.h"

namespace grapevine::state {

// The definition of a chaincode's collections by a block: serialised peer.CollectionConfigPackage.
struct CollectionPackage {
  std::string chaincode;
  std::uint64_t block = 0;
  std::string content;

  friend bool operator==(const CollectionPackage&, const CollectionPackage&) = default;
};

// Any part of it.
struct SnapshotPart {
  UpdateBatch values;
  std::vector<std::pair<std::uint64_t, ExpiringKey>> expiring;  // see BlockChanges
  std::vector<std::string> transaction_ids;                     // the ids in the earlier blocks
  std::vector<CollectionPackage> collections;
};

}  // namespace grapevine::state
