#include "database/rocksdb_recovery.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "base/damage_mark.h"
#include "database/log_recovery.h"
#include "database/rocksdb_index.h"
#include "database/rocksdb_salvage.h"
#include "database/synced_sequence.h"
#include "ledger/checksum.h"
#include "os/posix_files.h"
#include "os/remove_folder.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The copy gets this name when all old files have left the database's folder.
constexpr const char* kRecoveredFolder = "recovered";
constexpr std::size_t kRecoveryBatchBytes = 256UL << 10;
// The copy's logs need up to this much space besides its tables.
constexpr std::uintmax_t kRecoveryLogBytes = 64UL << 20;

bool IsTableOrLog(const std::string& name) { return name.ends_with(".sst") || name.ends_with(".log"); }

// The lock file stays in place, and so does whatever else a volume may have.
bool MovesWithDatabase(const std::string& name) {
  return IsTableOrLog(name) || name.starts_with("MANIFEST-") || name.starts_with("OPTIONS-") || name == "CURRENT" ||
         name == "IDENTITY" || name == "SYNCED" || name.ends_with(".log.new") || name == kRepairDbFolder;
}

Result<void> ListTablesAndLogs(const std::string& folder, std::vector<std::string>& paths) {
  GRAPEVINE_ASSIGN(const auto& names, PosixFileSystem().List(folder));
  for (const std::string& name : names) {
    if (IsTableOrLog(name)) paths.push_back(folder + "/" + name);
  }
  if (!std::ranges::binary_search(names, kRepairDbFolder)) return {};
  return ListTablesAndLogs(folder + "/" + kRepairDbFolder, paths);
}

Result<void> MoveDatabaseFiles(const std::string& from, const std::string& to) {
  PosixFileSystem files;
  GRAPEVINE_ASSIGN(const auto& names, files.List(from));
  for (const std::string& name : names) {
    if (!MovesWithDatabase(name)) continue;
    GRAPEVINE_TRY(files.Rename(from + "/" + name, to + "/" + name));
  }
  auto synced = files.SyncFolder(to);
  return synced ? files.SyncFolder(from) : synced;
}

// The sum does not depend on the order of the records.
std::uint64_t AddRecordToSum(std::uint64_t sum, base::ByteView key, base::ByteView value) {
  return sum + std::rotl(std::uint64_t{ledger::Crc32c(key)}, 32) + ledger::Crc32c(value) + 1;
}

std::unexpected<base::Error> RecoveryIsStopped() {
  return Fail(ErrorCode::kUnavailable, "it was stopped, and begins again at the next start");
}

// Returns the sum of the records that the copy must have.
Result<std::uint64_t> CopyReadableRecords(const std::vector<std::string>& paths, std::uint64_t synced,
                                          const std::string& to, const std::stop_token& stop) {
  GRAPEVINE_ASSIGN(const auto& copy, RocksDbIndex::OpenUnrepaired(to));
  base::IndexBatch batch;
  std::size_t bytes = 0;
  std::uint64_t sum = 0;
  const auto add = [&](std::string key, std::string value) {
    sum = AddRecordToSum(sum, key, value);
    bytes += key.size() + value.size();
    batch.Put(std::move(key), std::move(value));
  };
  add(std::string(base::kDamageMark), NewDamageMark());
  auto copied = SalvageRocksDb(paths, synced, [&](std::string key, std::string value) -> Result<void> {
    if (stop.stop_requested()) return RecoveryIsStopped();
    if (key != base::kDamageMark) add(std::move(key), std::move(value));
    if (bytes < kRecoveryBatchBytes) return {};
    bytes = 0;
    return copy->Write(std::exchange(batch, {}), false);
  });
  if (copied) copied = copy->Write(batch, true);
  if (!copied) return std::unexpected(copied.error());
  return sum;
}

Result<void> VerifyRecoveredCopy(const std::string& path, std::uint64_t expected, const std::stop_token& stop) {
  GRAPEVINE_ASSIGN(const auto& copy, RocksDbIndex::OpenUnrepaired(path));
  std::uint64_t sum = 0;
  auto scanned = copy->Scan({}, [&](base::ByteView key, base::ByteView value) {
    sum = AddRecordToSum(sum, key, value);
    return !stop.stop_requested();
  });
  if (!scanned || sum == expected) return scanned;
  if (stop.stop_requested()) return RecoveryIsStopped();
  return Fail(ErrorCode::kIo, "the copy in '{}' differs from what was written to it", path);
}

// A copy that fills the disk would stop the commits of all channels.
Result<void> CheckRoomForRecovery(const std::string& folder, const std::vector<std::string>& paths) {
  std::error_code error;
  std::uintmax_t needed = 0;
  for (const std::string& path : paths) {
    const std::uintmax_t size = std::filesystem::file_size(path, error);
    if (!error) needed += size;
  }
  needed += std::min(needed, kRecoveryLogBytes);
  const std::uintmax_t available = std::filesystem::space(folder, error).available;
  if (error || available >= needed) return {};
  return Fail(ErrorCode::kIo, "a copy needs {} MiB of free space, and the disk has {}", (needed >> 20) + 1,
              available >> 20);
}

}  // namespace

Result<void> RecoverRocksDb(const std::string& folder, const std::stop_token& stop) {
  if (auto prepared = PrepareRocksDbFolder(folder); !prepared && prepared.error().code != ErrorCode::kCorrupt) {
    return prepared;
  }
  const std::string copy = folder + "/" + kRecoveringFolder;
  GRAPEVINE_TRY(RemoveFolder(copy));
  std::vector<std::string> paths;
  GRAPEVINE_TRY(ListTablesAndLogs(folder, paths));
  GRAPEVINE_TRY(CheckRoomForRecovery(folder, paths));
  const auto sum = CopyReadableRecords(paths, SyncedSequence(folder).Load(), copy, stop);
  if (auto verified = sum ? VerifyRecoveredCopy(copy, *sum, stop) : std::unexpected(sum.error()); !verified) {
    (void)RemoveFolder(copy);
    return verified;
  }
  auto decided = PosixFileSystem().MakeFolder(folder + "/" + kReplacedFolder);
  return decided ? PrepareRocksDbFolder(folder) : decided;
}

Result<void> PrepareRocksDbFolder(const std::string& folder) {
  PosixFileSystem files;
  GRAPEVINE_ASSIGN(const auto& names, files.List(folder));
  const auto has = [&](const char* name) { return std::ranges::binary_search(names, name); };
  if (!has(kReplacedFolder)) {
    if (has(kRepairDbFolder)) return Fail(ErrorCode::kCorrupt, "an earlier version has not finished its repair");
    return {};
  }
  const std::string replaced = folder + "/" + kReplacedFolder;
  const std::string recovered = folder + "/" + kRecoveredFolder;
  // An empty kRecoveringFolder only asks for a recovery, and must not replace anything.
  const auto copy = files.List(folder + "/" + kRecoveringFolder);
  if (!copy && copy.error().code != ErrorCode::kNotFound) return std::unexpected(copy.error());
  const bool has_old_files = copy && !copy->empty();
  Result<void> done;
  if (has_old_files) {
    done = MoveDatabaseFiles(folder, replaced);
    if (done) done = files.Rename(folder + "/" + kRecoveringFolder, recovered);
  }
  if (done) done = files.SyncFolder(folder);
  if (done && (has_old_files || has(kRecoveredFolder))) done = MoveDatabaseFiles(recovered, folder);
  if (done) done = RemoveFolder(recovered);
  if (done) done = files.SyncFolder(folder);
  return done ? SetAside(replaced, folder) : done;
}

Result<void> SetAside(const std::string& path, const std::string& folder) {
  PosixFileSystem files;
  const std::string aside = folder + "/" + kSetAsideFolder;
  Result<void> done = files.MakeFolder(aside);
  if (done) done = files.Rename(path, aside + "/" + NewDamageMark());
  if (done) done = files.SyncFolder(aside);
  return done ? files.SyncFolder(std::filesystem::path(path).parent_path()) : done;
}

}  // namespace grapevine::runtime
