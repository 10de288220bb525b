#include "database/leveldb_migration.h"

#include <filesystem>
#include <utility>

#include "base/damage_mark.h"
#include "database/leveldb_index.h"
#include "database/rocksdb_index.h"
#include "database/rocksdb_recovery.h"
#include "os/posix_files.h"
#include "os/remove_folder.h"

namespace grapevine::runtime {

namespace fs = std::filesystem;

using base::Result;

namespace {

constexpr std::size_t kMaxBatchBytes = 16UL << 20;

// Whether the folder is LevelDB's. A RocksDB database has at least one file of its own, however damaged it is.
bool IsLevelDb(const std::string& folder) {
  bool has_current = false;
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name == "IDENTITY" || name.starts_with("OPTIONS-") || name.ends_with(".sst") || name == kReplacedFolder)
      return false;
    has_current = has_current || name == "CURRENT";
  }
  return has_current && !error;
}

// LevelDB's repair leaves the logs, and what it cannot read, in a subfolder. That outlasts an interrupted move.
bool WasLevelDbRepaired(const std::string& folder) {
  std::error_code error;
  return fs::exists(folder + "/" + kRepairDbFolder, error) || error;
}

Result<void> Copy(const std::string& from, const std::string& to, const std::stop_token& stop) {
  GRAPEVINE_ASSIGN(const auto& source, LevelDbIndex::Open(from, LevelDbIndex::Damage::kRepair));
  GRAPEVINE_ASSIGN(const auto& target, RocksDbIndex::Open(to));
  base::IndexBatch batch;
  std::size_t bytes = 0;
  Result<void> written;
  const auto scanned = source->Scan({}, [&](base::ByteView key, base::ByteView value) {
    batch.Put(std::string(key), std::string(value));
    bytes += key.size() + value.size();
    if (bytes < kMaxBatchBytes) return true;
    bytes = 0;
    written = target->Write(std::exchange(batch, {}), false);
    if (stop.stop_requested()) {
      written = base::Fail(base::ErrorCode::kUnavailable, "the move of private data goes on with the next start");
    }
    return written.has_value();
  });
  if (!scanned) return scanned;
  if (!source->discarded().empty() || WasLevelDbRepaired(from)) batch.Put(std::string(base::kDamageMark), "LevelDB");
  return written ? target->Write(batch, true) : written;
}

Result<void> RetireLevelDb(const std::string& earlier, const std::string& folder) {
  GRAPEVINE_TRY(PosixFileSystem().SyncFolder(folder + "/.."));
  return WasLevelDbRepaired(earlier) ? SetAside(earlier, folder) : RemoveFolder(earlier);
}

}  // namespace

Result<void> MoveToRocksDb(const std::string& folder, const std::stop_token& stop) {
  const std::string copy = folder + ".new";
  const std::string earlier = folder + ".old";
  std::error_code error;
  if (IsLevelDb(folder)) {
    fs::remove_all(copy, error);
    if (auto copied = Copy(folder, copy, stop); !copied) {
      fs::remove_all(copy, error);
      return copied;
    }
    fs::rename(folder, earlier, error);
  }
  // There is an earlier one only if the copy is complete.
  if (std::error_code ignored; !error && fs::exists(earlier, ignored)) {
    if (fs::exists(copy, error)) fs::rename(copy, folder, error);
    if (!error) return RetireLevelDb(earlier, folder);
  }
  if (!error) return {};
  return base::Fail(base::ErrorCode::kIo, "cannot move private data from '{}' to '{}': {}", folder, copy,
                    error.message());
}

}  // namespace grapevine::runtime
