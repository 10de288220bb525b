// Checks the logs and the manifest of a database before its library reads them. The libraries cannot tell a torn write
// from damage, and take some damage for the end of a file (docs/internals/design.md#how-are-damaged-logs-recovered).
//
// No process may have the database open. All functions block on the disk, and can be repeated after a crash. kCorrupt
// means that the database must not be opened as it is.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace grapevine::runtime {

// Makes the folder durably if it is missing, which neither library does. Its parent must exist.
base::Result<void> MakeDatabaseFolder(const std::string& folder);

// Returns whether a log has a bad record. It only reads.
base::Result<bool> HasBadLogRecord(const std::string& folder);

// Returns whether the manifest and the logs can be read, have no bad record, and reach this sequence number unless it
// is 0. The answer can also be false while the database writes one of them.
bool HasSoundLogs(const std::string& folder, std::uint64_t sequence);

// Cuts a LevelDB database's logs at the first bad record, so that it has the content of an earlier moment.
base::Result<void> CutLevelDbLogs(const std::string& folder);

// Replaces each stretch of bad or missing records in a RocksDB database's logs by a change of base::kDamageMark. A bad
// end is left to RocksDB, which drops it. A log that has lost more than an end above the sequence number `synced` is
// first copied into kSetAsideFolder (rocksdb_recovery.h). Returns a description of what was replaced, or an empty text.
base::Result<std::string> BridgeRocksDbLogs(const std::string& folder, std::uint64_t synced);

// Returns a value for base::kDamageMark that no earlier call has returned.
std::string NewDamageMark();

}  // namespace grapevine::runtime
