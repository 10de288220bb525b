// Finds the losses of files that LevelDB does not notice (docs/internals/removals.md).
//
// The database must be locked, and not be open yet. The functions block on the disk, and can be repeated after a crash.
#pragma once

#include <string>

#include "base/result.h"

namespace grapevine::runtime {

// Fails with kCorrupt if there is content but no file CURRENT. LevelDB would begin anew, and remove the tables.
base::Result<void> RequireCurrentFile(const std::string& folder);

// Removes the logs that follow a missing or short one, so that the database has the content of an earlier moment.
base::Result<void> RemoveLogsAfterGap(const std::string& folder);

}  // namespace grapevine::runtime
