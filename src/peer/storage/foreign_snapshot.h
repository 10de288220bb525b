// Keeps a channel's private data away from another network with the same channel name. Internal to the library.
#pragma once

#include "base/files.h"
#include "base/result.h"
#include "follower/snapshot_source.h"

namespace grapevine::runtime {

// Fails with kInvalid if `private_data` remembers transactions from before the snapshot, and the snapshot has none of
// them. Also returns the errors of reading the snapshot. It blocks on the disk; any thread may call it.
base::Result<void> RefuseForeignSnapshot(const follower::SnapshotSource& snapshot, base::KeyValueIndex& private_data);

}  // namespace grapevine::runtime
