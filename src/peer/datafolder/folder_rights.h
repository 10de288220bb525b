// Keeps other users of the machine out of the stores in a data folder, which may have been made with any rights.
#pragma once

#include <string>

#include "base/log.h"

namespace grapevine::datafolder {

// Takes all rights of other users from the folders in which Grapevine and Fabric keep their stores below `folder`. The
// owner and the group keep theirs. Each change is logged, and so is a failure, with the remedy. Blocks on the disk.
void CloseStoresToOthers(const std::string& folder, const base::Logger& log);

}  // namespace grapevine::datafolder
