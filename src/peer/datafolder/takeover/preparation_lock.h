// Makes a preparation give way to a node in the same data folder, so that a job or sidecar that still runs never keeps
// the node from starting. The node claims the folder, and the preparation watches for that claim.
//
// Any thread; all functions block on the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/files.h"
#include "base/handle.h"
#include "base/log.h"
#include "base/result.h"

namespace grapevine::datafolder {

// Claims the folder until the handle is destroyed, and waits until a running preparation has let go of it. Returns
// nothing if the folder does not exist. Claims do not exclude each other.
std::optional<base::Handle> ClaimDataFolder(const std::string& data_folder, const base::Logger& log);
bool IsDataFolderClaimed(const std::string& data_folder);

// A preparation holds this lock while it uses the folder, and checks for claims after it has taken it. kUnavailable if
// another preparation has it.
base::Result<std::unique_ptr<base::FolderLock>> LockForPreparation(base::FileSystem& files,
                                                                   const std::string& data_folder);

}  // namespace grapevine::datafolder
