// Stores of private data that were written with LevelDB.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"

namespace grapevine::runtime {

// If `folder` is a LevelDB database, it becomes a RocksDB database with the same content; else nothing happens. After a
// crash at any moment the next call goes on, and so it does after `stop` (kUnavailable). Blocks on the disk; nobody has
// the folder open.
base::Result<void> MoveToRocksDb(const std::string& folder, const std::stop_token& stop = {});

}  // namespace grapevine::runtime
