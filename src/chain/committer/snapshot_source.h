// Where the snapshot is with which a channel's ledger begins.
#pragma once

#include <string>

#include "base/files.h"

namespace grapevine::committer {

// The folder of a snapshot, whose files do not change. `files` is borrowed.
struct SnapshotSource {
  base::FileSystem* files = nullptr;
  std::string folder;
};

}  // namespace grapevine::committer
