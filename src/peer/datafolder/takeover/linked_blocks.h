// Earlier releases imported a Fabric peer's complete block files as hard links. Fabric's `peer node reset` and
// `rollback` truncate such a file in place, for both programs.
#pragma once

#include <string>

#include "base/files.h"
#include "base/result.h"
#include "datafolder/takeover/fabric_import.h"

namespace grapevine::datafolder {

// Replaces those links by copies, in the data folder of a node that does not run. A file that was truncated already,
// and a disk without space for the copies, are logged with the remedy and are no errors: the other blocks can be used.
// Fails with kCancelled, and with the errors of DataFolder::Open. Blocks on the disk, only briefly if there is no link.
base::Result<void> CopyLinkedBlocks(base::FileSystem& files, const std::string& data_folder,
                                    const ImportControl& control);

}  // namespace grapevine::datafolder
