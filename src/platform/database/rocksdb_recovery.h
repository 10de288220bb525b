// Replaces a damaged RocksDB database by a verified copy of its readable records, and sets the old files aside
// (docs/internals/design.md#how-is-a-damaged-private-store-recovered).
//
// Everything happens inside the database's folder, which may be a link or a volume of its own. The functions block on
// the disk. They need the database closed and locked, and can be repeated after a crash.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"

namespace grapevine::runtime {

// This subfolder has the files that were set aside.
inline constexpr const char* kSetAsideFolder = "damaged";
// The copy is made in this subfolder. While it exists, the database needs a recovery.
inline constexpr const char* kRecoveringFolder = "recovering";
// The old files gather in this subfolder. While it exists, the copy is verified and is being moved into place.
inline constexpr const char* kReplacedFolder = "replaced";
// Earlier versions used RocksDB's RepairDB, which moves logs and unreadable tables into this subfolder.
inline constexpr const char* kRepairDbFolder = "lost";

// The copy has a new value at base::kDamageMark, and is begun only if the disk has room for it. An error or a stop
// before it is verified leaves the database as it was.
base::Result<void> RecoverRocksDb(const std::string& folder, const std::stop_token& stop);

// Completes an interrupted replacement; call it before RocksDB sees the folder. Fails with kCorrupt if version 0.4 or
// earlier has begun a repair, because RocksDB would then delete the tables.
base::Result<void> PrepareRocksDbFolder(const std::string& folder);

// Moves a folder into the database's kSetAsideFolder, durably.
base::Result<void> SetAside(const std::string& path, const std::string& folder);

}  // namespace grapevine::runtime
