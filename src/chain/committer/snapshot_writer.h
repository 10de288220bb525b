// Makes snapshots of channels: the same files, byte for byte, as every validating peer of the channel at the same
// height.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_files.h"
#include "committer/snapshot_info.h"
#include "committer/validated_blocks.h"

namespace grapevine::committer {

// Writes all files to `folder`, an empty one, durably but for the folder's own place. The snapshot is of one moment:
// blocks may be validated meanwhile, and those after it are no part of it. Takes long; any thread. kCancelled if `stop`
// asks for it; after an error the folder has files that are of no use.
base::Result<SnapshotInfo> WriteSnapshot(base::FileSystem& files, const std::string& folder, const std::string& channel,
                                         state::StateDatabase database, const ValidatedBlocks& blocks,
                                         const std::stop_token& stop = {});

// Writes the snapshot of a state that has no ledger, for this program's own import: the values stay as they are, also
// under CouchDB's rules. `ids` has got the chain's transaction ids, in any order. Of `info`, only the channel, the
// database and the previous block's hash count. Errors are as above.
base::Result<SnapshotInfo> WriteSnapshotOfState(base::FileSystem& files, const std::string& folder, SnapshotInfo info,
                                                const state::StateStore& store, SnapshotPairWriter& ids,
                                                const std::vector<state::CollectionPackage>& collections,
                                                const std::stop_token& stop);

// Returns the item that precedes the package's content in kCollectionsPair.
std::string SnapshotCollectionsKey(const state::CollectionPackage& package);

}  // namespace grapevine::committer
