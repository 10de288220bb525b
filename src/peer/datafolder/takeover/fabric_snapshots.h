// Finds the snapshot from which a channel is taken over that the Fabric peer has joined from a snapshot. That peer has
// not kept the files of its own beginning.
#pragma once

#include <cstdint>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_info.h"
#include "ledger/block_index.h"
#include "ledger/chain_start.h"

namespace grapevine::datafolder {

struct FabricSnapshot {
  std::string folder;
  committer::SnapshotInfo info;
  ledger::RecordLocation next;     // The block after the snapshot begins here in the Fabric peer's files.
  std::uint64_t record_bytes = 0;  // The snapshot's last block takes so many bytes before it; 0 if it is not there.
  ledger::RecordLocation first{};  // The Fabric peer's first block begins here.
  ledger::ChainStart chain_start{};
};

// Returns whether the channel's block files in the Fabric peer's data folder begin after a snapshot.
bool BeginsWithSnapshot(base::FileSystem& files, const std::string& fabric_folder, const std::string& channel);

// Returns the oldest snapshot that belongs to the Fabric peer's blocks. It searches
// `snapshots` in that peer's data folder, and `snapshots_folder` (ledger.snapshots.rootDir) unless that is empty.
// kNotFound has the remedy. Only reads; blocks on the disk.
base::Result<FabricSnapshot> FindFabricSnapshot(base::FileSystem& files, const std::string& fabric_folder,
                                                const std::string& channel, const std::string& snapshots_folder);

}  // namespace grapevine::datafolder
