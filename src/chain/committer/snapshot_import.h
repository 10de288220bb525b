// Makes a snapshot the beginning of a world state (docs/protocol/state.md#joining-by-snapshot).
#pragma once

#include <stop_token>

#include "base/result.h"
#include "committer/snapshot_info.h"
#include "committer/snapshot_source.h"
#include "state/state_store.h"

namespace grapevine::committer {

// `store` is open and new; its savepoint is the snapshot's last block then. Takes long; any thread. After an error the
// store is to be removed. kCorrupt and kInvalid: the files are damaged, and trying again does not help; kCancelled if
// `stop` asks for it.
base::Result<void> ImportSnapshot(const SnapshotSource& snapshot, const SnapshotInfo& info, state::StateStore& store,
                                  const std::stop_token& stop);

}  // namespace grapevine::committer
