// Copies a RocksDbIndex while another process writes to it, and checks the copy. Internal to the library.
//
// All functions block on the disk, change nothing, and may run on any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/files.h"

namespace grapevine::runtime {

struct CheckpointFile {
  std::unique_ptr<base::File> file;
  std::uint64_t size = 0;  // Later bytes do not belong to the checkpoint.
  std::string stamp;       // Only tables have one. It tells apart those that have had the same name.
};

// The files as a kill of the writer would have left them. Only open descriptors hold them, so the writer never waits,
// the volume needs no links, and nothing outlives this process.
struct RocksDbCheckpoint {
  std::map<std::string, CheckpointFile> files;  // The keys are names. Some tables may be unfinished or obsolete.
  std::uint64_t synced = 0;                     // The changes up to this sequence number were durable.
};

// The result is empty if there is no database. Fails with kUnavailable if the owner must open the database first.
base::Result<RocksDbCheckpoint> TakeRocksDbCheckpoint(base::FileSystem& files, const std::string& folder);

struct RocksDbCopy {
  std::unique_ptr<base::KeyValueIndex> index;  // It is read-only.
  std::set<std::string> tables;                // These are the names of the tables that it needs.
};

// Opens a copy whose files may lie in several folders: `paths` has the path for each name. Fails with kCorrupt if a log
// is damaged or ends before `synced`, or if a table is missing. Without paths the index is empty.
base::Result<RocksDbCopy> OpenRocksDbCopy(const std::map<std::string, std::string>& paths, std::uint64_t synced);

// Reads a whole table, and fails with kCorrupt if a checksum is wrong.
base::Result<void> CheckRocksDbTable(const std::string& path);

}  // namespace grapevine::runtime
