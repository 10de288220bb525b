#include "database/log_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <system_error>
#include <utility>

#include "base/ascii.h"
#include "base/damage_mark.h"
#include "database/log_batches.h"
#include "database/log_format.h"
#include "database/rocksdb_recovery.h"
#include "ledger/chain_start.h"
#include "ledger/varint.h"
#include "os/copy_file.h"
#include "os/posix_files.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct NamedLog : ParsedLog {
  std::string name;
  bool follows_lost_log = false;

  bool is_damaged() const { return has_gap || has_bad_end; }
};

struct DatabaseLogs {
  NamedLog manifest;
  std::map<std::uint64_t, NamedLog> logs;  // The keys are the files' numbers.
  bool has_newer_manifest = false;         // CURRENT does not name the newest one.
};

Result<std::string> ReadDatabaseFile(const std::string& path) {
  const auto file = PosixFileSystem().OpenForRead(path);
  return file ? (*file)->ReadAt(0, SIZE_MAX) : std::unexpected(file.error());
}

std::uint64_t NumberOfManifest(base::ByteView name) {
  constexpr base::ByteView kPrefix = "MANIFEST-";
  return name.starts_with(kPrefix) ? base::ParseNumber<std::uint64_t>(name.substr(kPrefix.size())).value_or(0) : 0;
}

// A library that finds no CURRENT would make a new database, remove the tables and keep what the logs have.
// Only RocksDB's databases have a number `synced`.
Result<DatabaseLogs> ReadDatabaseLogs(const std::string& folder, std::optional<std::uint64_t> synced = std::nullopt) {
  GRAPEVINE_ASSIGN(const auto& names, PosixFileSystem().List(folder));
  const auto current = ReadDatabaseFile(folder + "/CURRENT");
  if (!current && current.error().code != ErrorCode::kNotFound) return std::unexpected(current.error());
  DatabaseLogs database;
  bool has_content = false;
  for (const std::string& name : names) {
    const auto number = base::ParseNumber<std::uint64_t>(base::ByteView(name).substr(0, name.find('.')));
    const bool is_log = number && name.ends_with(".log");
    has_content = has_content || name.ends_with(".ldb") || name.ends_with(".sst");
    if (!is_log && name + "\n" != current.value_or("")) continue;
    GRAPEVINE_ASSIGN(const auto& content, ReadDatabaseFile(folder + "/" + name));
    has_content = has_content || !content.empty();
    NamedLog& log = is_log ? database.logs[*number] : database.manifest;
    ParsedLog parsed = is_log && synced ? ParseBatchLog(content, *synced) : ParseLog(content);
    log = NamedLog{std::move(parsed), name};
  }
  if (database.manifest.name.empty() && (current || has_content)) {
    return Fail(ErrorCode::kCorrupt, "the file CURRENT names no manifest");
  }
  database.has_newer_manifest = std::ranges::any_of(names, [&](const std::string& name) {
    return NumberOfManifest(name) > NumberOfManifest(database.manifest.name);
  });
  return database;
}

Result<void> CutLog(const std::string& path, std::size_t size) {
  GRAPEVINE_ASSIGN(const auto& file, PosixFileSystem().OpenForAppend(path));
  auto cut = file->Truncate(size);
  return cut ? file->Sync() : cut;
}

// LevelDB removes a log only after the record that replaces it by a table is durable. So the last record may be dropped
// if the log that the one before it needs is still there. LevelDB itself notices missing tables.
bool HasTornManifest(const DatabaseLogs& database) {
  if (database.manifest.has_gap || database.manifest.records.empty()) return false;
  ledger::ByteReader last(database.manifest.records.back().content);
  return last.Varint() == std::to_underlying(ManifestTag::kLog) && database.logs.contains(last.Varint().value_or(0));
}

bool HasChanges(const ParsedLog::Record& batch) { return !ChangesOfBatch(batch.content).empty(); }

// Returns the sequence numbers of the marks of damage. RocksDB aborts or fails if a key has one number twice.
Result<std::set<std::uint64_t>> FindDamageMarks(const DatabaseLogs& database) {
  std::set<std::uint64_t> marks;
  for (const auto& [number, log] : database.logs) {
    for (const ParsedLog::Record& batch : log.records) {
      const std::uint64_t sequence = FirstSequenceOfBatch(batch.content);
      std::string beginning = MakeBatch(sequence, base::kDamageMark, "");
      beginning.pop_back();  // This is the length of the value.
      if (!batch.content.starts_with(beginning) || marks.insert(sequence).second) continue;
      return Fail(ErrorCode::kCorrupt, "the log {} repeats a mark of damage", log.name);
    }
  }
  return marks;
}

// The mark takes the last sequence number of the lost batches, unless another mark has it.
void AppendMarkBefore(base::ByteView next_batch, std::set<std::uint64_t>& marks, std::string& log) {
  const std::uint64_t sequence = std::max<std::uint64_t>(FirstSequenceOfBatch(next_batch), 2) - 1;
  if (marks.insert(sequence).second) AppendLogRecord(log, MakeBatch(sequence, base::kDamageMark, NewDamageMark()));
}

// RocksDB does not notice that an older log is missing or short. This gives the log after it a gap, and returns whether
// changes are lost between the files or at their end.
bool FindLostLogs(DatabaseLogs& database, const std::set<std::uint64_t>& marks, std::uint64_t synced) {
  std::uint64_t next = FindEndOfTables(database.manifest).sequence + 1;
  bool has_lost = false;
  bool follows_bad_end = false;
  for (auto& [number, log] : database.logs) {
    if (log.records.empty()) continue;
    const std::uint64_t first = FirstSequenceOfBatch(log.records.front().content);
    const bool skips = first > next && !marks.contains(first);
    has_lost = has_lost || skips;
    if (skips && !follows_bad_end && !log.records.front().follows_damage) {
      log.follows_lost_log = log.has_gap = log.records.front().follows_damage = true;
    }
    next = std::max(next, SequenceAfterBatch(log.records.back().content));
    follows_bad_end = log.has_bad_end;
  }
  return has_lost || next <= synced;
}

bool HasLostSyncedEnd(const ParsedLog& log, std::uint64_t synced) {
  return log.has_bad_end && !log.records.empty() && SequenceAfterBatch(log.records.back().content) <= synced;
}

Result<void> SetLogAside(const std::string& folder, const std::string& name) {
  PosixFileSystem files;
  const std::string aside = folder + "/" + kSetAsideFolder;
  Result<void> done = files.MakeFolder(aside);
  if (done) done = CopyFile(files, folder + "/" + name, aside + "/" + name);
  return done ? files.SyncFolder(aside) : done;
}

std::string DescribeLogDamage(const std::string& folder, const NamedLog& log) {
  if (log.follows_lost_log) return fmt::format("the log before '{}/{}' is missing or short", folder, log.name);
  return fmt::format("'{}/{}' has a bad record at offset {}", folder, log.name, log.intact_bytes);
}

}  // namespace

Result<void> MakeDatabaseFolder(const std::string& folder) {
  std::error_code error;
  if (std::filesystem::create_directory(folder, error)) return PosixFileSystem().SyncFolder(folder + "/..");
  if (!error) return {};
  return Fail(ErrorCode::kIo, "cannot make the folder '{}': {}", folder, error.message());
}

Result<bool> HasBadLogRecord(const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& database, ReadDatabaseLogs(folder));
  return std::ranges::any_of(database.logs, [](const auto& log) { return log.second.is_damaged(); });
}

bool HasSoundLogs(const std::string& folder, std::uint64_t sequence) {
  const auto database = ReadDatabaseLogs(folder);
  if (!database || database->logs.empty()) return false;
  if (database->manifest.is_damaged() || database->manifest.records.empty()) return false;
  bool is_reached = sequence == 0;
  for (const auto& [number, log] : database->logs) {
    if (log.is_damaged()) return false;
    is_reached = is_reached || (!log.records.empty() && SequenceAfterBatch(log.records.back().content) > sequence);
  }
  return is_reached;
}

Result<void> CutLevelDbLogs(const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& database, ReadDatabaseLogs(folder));
  if (const NamedLog& manifest = database.manifest; manifest.is_damaged()) {
    if (!HasTornManifest(database)) return Fail(ErrorCode::kCorrupt, "{}", DescribeLogDamage(folder, manifest));
    GRAPEVINE_TRY(CutLog(folder + "/" + manifest.name, manifest.intact_bytes));
  }
  const auto first = std::ranges::find_if(database.logs, [](const auto& log) { return log.second.is_damaged(); });
  // The newest log goes first, so that a crash leaves no gap.
  for (auto log = database.logs.end(); log != first;) {
    --log;
    GRAPEVINE_TRY(CutLog(folder + "/" + log->second.name, log == first ? log->second.intact_bytes : 0));
  }
  return {};
}

Result<std::string> BridgeRocksDbLogs(const std::string& folder, std::uint64_t synced) {
  GRAPEVINE_ASSIGN(auto&& database, ReadDatabaseLogs(folder, synced));
  // Each change makes a new manifest, which is durable before CURRENT names it. So it is never torn.
  if (database.manifest.is_damaged())
    return Fail(ErrorCode::kCorrupt, "{}", DescribeLogDamage(folder, database.manifest));
  GRAPEVINE_ASSIGN(auto&& marks, FindDamageMarks(database));
  // RocksDB would delete the newer tables, which may have the lost changes.
  if (FindLostLogs(database, marks, synced) && database.has_newer_manifest) {
    return Fail(ErrorCode::kCorrupt, "the file CURRENT names an outdated manifest");
  }
  std::string damage;
  const ParsedLog::Record* next = nullptr;  // It is the first change in the later logs.
  for (const auto& [number, log] : database.logs | std::views::reverse) {
    const bool has_gap = log.has_gap || (log.has_bad_end && next != nullptr);
    if (has_gap || HasLostSyncedEnd(log, synced)) {
      GRAPEVINE_TRY(SetLogAside(folder, log.name));
    }
    if (has_gap) {
      std::string bridged;
      for (const ParsedLog::Record& record : log.records) {
        if (record.follows_damage) AppendMarkBefore(record.content, marks, bridged);
        AppendLogRecord(bridged, record.content);
      }
      if (log.has_bad_end && next != nullptr) AppendMarkBefore(next->content, marks, bridged);
      PosixFileSystem files;
      GRAPEVINE_TRY(ledger::WriteFileOnce(files, folder, log.name, bridged));
      damage = DescribeLogDamage(folder, log);
    }
    if (const auto first = std::ranges::find_if(log.records, HasChanges); first != log.records.end()) next = &*first;
  }
  return damage;
}

std::string NewDamageMark() { return std::to_string(std::chrono::system_clock::now().time_since_epoch().count()); }

}  // namespace grapevine::runtime
