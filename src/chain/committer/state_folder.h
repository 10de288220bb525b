// Where the world state of one channel is on the disk.
#pragma once

#include <memory>
#include <optional>

#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_source.h"

namespace grapevine::committer {

// Nothing is there but what the ledger says, its blocks and the snapshot before them, so it may be removed at any time.
// All calls block on the disk: from worker jobs only, one at a time. Real: datafolder::LevelDbStateFolder.
class StateFolder {
 public:
  virtual ~StateFolder() = default;

  // Makes it if it is missing. Nobody else may have it open: kUnavailable or kIo then. kCorrupt if it is damaged:
  // Remove it.
  virtual base::Result<std::unique_ptr<base::KeyValueIndex>> Open() = 0;
  // Returns the snapshot with which the ledger begins; nothing if it begins with a block.
  virtual std::optional<SnapshotSource> snapshot() const { return std::nullopt; }
  // Removes the folder and everything in it. A crash removes it completely or not at all. Precondition: it is not open.
  virtual base::Result<void> Remove() = 0;
};

}  // namespace grapevine::committer
