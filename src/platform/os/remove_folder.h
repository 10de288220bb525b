// Removes folders.
#pragma once

#include <string>

#include "base/result.h"

namespace grapevine::runtime {

// Removes a folder with all that is in it, including read-only subfolders. No error if there is none; kIo names the
// file that stays. Blocks on the disk.
base::Result<void> RemoveFolder(const std::string& folder);

}  // namespace grapevine::runtime
