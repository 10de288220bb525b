// Adds blocks to a world state whose snapshot has their writes already.
#pragma once

#include "base/files.h"
#include "base/result.h"
#include "state/state_store.h"

namespace grapevine::state {

// Writes the validation codes, commit hash and history of a block that has no other changes. Blocks may come in any
// order. The store in `index` does not open again before StateStore::FinishSnapshot. Blocks on the disk.
base::Result<void> AddEarlierBlock(base::KeyValueIndex& index, const BlockChanges& block);

}  // namespace grapevine::state
