// A backup of blocks is restored to `ledgersData/chains/chains` (docs/operate/backup.md). In a shared folder
// that path is the Fabric peer's, and the node's blocks are in its subfolder.
#pragma once

#include <string>

#include "base/files.h"
#include "base/log.h"
#include "base/result.h"

namespace grapevine::datafolder {

// Moves such blocks into `data_folder`, the node's part of `shared_folder`, if no Fabric peer has databases beside
// them. Logs the blocks that it leaves although no Fabric peer lists them. The node must not run. Fails with kIo, and
// with the errors of DataFolder::Open. Blocks on the disk.
base::Result<void> AdoptRestoredBlocks(base::FileSystem& files, const std::string& shared_folder,
                                       const std::string& data_folder, const base::Logger& log);

}  // namespace grapevine::datafolder
