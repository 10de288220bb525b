// Files that have one block number in each line, such as the snapshot requests of a channel. Any thread; the calls
// block on the disk.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::datafolder {

// A missing file has no numbers. Fails with kCorrupt if a line is not a number.
base::Result<std::set<std::uint64_t>> ReadBlockNumbers(base::FileSystem& files, const std::string& folder,
                                                       const std::string& name);
// Replaces the file durably and in one step. Makes the folder if it is missing.
base::Result<void> WriteBlockNumbers(base::FileSystem& files, const std::string& folder, const std::string& name,
                                     const std::set<std::uint64_t>& blocks);

}  // namespace grapevine::datafolder
