// Makes the gatherer look again at blocks that it has passed. It then obeys their purges, and commits their pushed
// sets.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Records this durably for the blocks from `first` on. No gatherer of the channel may exist. It blocks on the disk, and
// returns the store's errors.
inline base::Result<void> RevisitBlocks(CommittedStore& store, std::uint64_t first) {
  GRAPEVINE_TRY(store.Load());
  GatherProgress progress = store.progress().value_or(GatherProgress());
  if (first >= progress.next) return {};
  progress.Revisit(first);
  progress.is_comparing = true;
  store.SetProgress(progress);
  return store.Sync();
}

}  // namespace grapevine::privatestore
