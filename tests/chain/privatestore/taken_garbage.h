// Tells a test which blocks have left garbage in a store of private data.
#pragma once

#include <optional>

#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Takes the store's changes, and returns the range that spans all their garbage.
inline std::optional<BlockRange> TakeGarbage(CommittedStore& store) {
  std::optional<BlockRange> all;
  const StoreChanges changes = store.TakeChanges();
  for (const BlockRange& blocks : changes.garbage) all = BlockRange::Around(all, blocks);
  return all;
}

}  // namespace grapevine::privatestore
