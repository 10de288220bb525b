#include "database/rocksdb_index.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/iterator.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>
#include <rocksdb/write_buffer_manager.h>
#include <unistd.h>

// Newer releases of RocksDB define Cache here.
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <bit>
#include <cerrno>
#include <chrono>
#include <cstdarg>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "base/damage_mark.h"
#include "base/handle.h"
#include "database/empty_ranges.h"
#include "database/fail_stop_files.h"
#include "database/log_batches.h"
#include "database/log_recovery.h"
#include "database/race_detection.h"
#include "database/rocksdb_calls.h"
#include "database/rocksdb_checkpoint.h"
#include "database/rocksdb_recovery.h"
#include "database/storage_memory.h"
#include "database/storage_usage.h"
#include "database/synced_sequence.h"
#include "os/remove_folder.h"
#include "os/throwaway_data.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

// The least free space with which opening for writing is tried: each attempt reads the whole write-ahead log.
constexpr std::uintmax_t kRoomToOpen = 1UL << 20;
// A larger write buffer only makes a start read a longer write-ahead log.
constexpr std::size_t kMaxWriteBufferBytes = 16UL << 20;
// The cache keeps no block that is larger than one of its shards, and a write set can have megabytes.
constexpr std::size_t kMinCacheShardBytes = 4UL << 20;
constexpr std::size_t kMaxCacheShards = 64;

// The index that this thread is scanning, and whose lock it therefore holds.
thread_local const RocksDbIndex* scanned_index = nullptr;

// RocksDB's own log file asserts that the disk has room. Failures reach the caller as errors.
class NoInfoLog final : public rocksdb::Logger {
 public:
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
  void Logv(rocksdb::InfoLogLevel /*level*/, const char* /*format*/, va_list /*arguments*/) override {}
};

// Accounts for all databases of the process. It is never destroyed, because RocksDB's threads may outlive main.
struct AllRocksDatabases {
  static AllRocksDatabases& Instance() {
    static auto* const kInstance = new AllRocksDatabases();
    return *kInstance;
  }

  std::shared_ptr<rocksdb::Cache> MakeCache(std::size_t capacity) {
    const std::size_t shards =
        std::bit_floor(std::clamp<std::size_t>(capacity / kMinCacheShardBytes, 1, kMaxCacheShards));
    std::shared_ptr<rocksdb::Cache> cache =
        InLibrary([&] { return rocksdb::NewLRUCache(capacity, std::countr_zero(shards)); });
    const std::scoped_lock lock(mutex);
    std::erase_if(caches, [](const auto& earlier) { return earlier.expired(); });
    caches.push_back(cache);
    return cache;
  }

  // RocksDB counts only if there is a bound. This one is never reached.
  const std::shared_ptr<rocksdb::WriteBufferManager> write_buffers =
      std::make_shared<rocksdb::WriteBufferManager>(SIZE_MAX / 16);
  std::atomic<std::uint64_t> waited_nanoseconds = 0;
  std::mutex mutex;  // guards `caches`
  std::vector<std::weak_ptr<rocksdb::Cache>> caches;
};

// Tables without filters, or with an index in one piece, are read as well.
rocksdb::BlockBasedTableOptions MakeTableOptions() {
  rocksdb::BlockBasedTableOptions table;
  // Each opening has its own cache. A shared one would answer for a damaged copy of a table that it has read before.
  table.block_cache = AllRocksDatabases::Instance().MakeCache(StorageMemory::private_data_bytes() / 2);
  // A large record begins a block of its own, so that reading the small ones before it does not cost its size.
  table.block_size_deviation = 99;
  // Most keys that are looked up do not exist, and a filter tells so without a search.
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  // Indexes and filters grow with the data, so they are read in small parts and kept only in the cache.
  table.cache_index_and_filter_blocks = true;
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  // A recovery must be able to read the tables (table_reader.h), whatever a later RocksDB prefers.
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  return table;
}

// A manifest names the first and last key of each table that it has ever listed, and keys can be private data. So each
// change begins a new manifest. Only newer releases of RocksDB have the second option.
void KeepNoManifestHistory(auto& options) {
  options.max_manifest_file_size = 1;
  if constexpr (requires { options.max_manifest_space_amp_pct; }) options.max_manifest_space_amp_pct = 0;
}

rocksdb::Options MakeOptions(rocksdb::Env& environment) {
  auto options = InLibrary([] { return rocksdb::Options(); });
  options.env = &environment;
  options.create_if_missing = true;
  options.compression = rocksdb::kSnappyCompression;
  // One write buffer fills while another one goes to the disk. The cache has the other half of the memory.
  options.write_buffer_size = std::min(StorageMemory::private_data_bytes() / 4, kMaxWriteBufferBytes);
  options.write_buffer_manager = AllRocksDatabases::Instance().write_buffers;
  // Keys are hashes, so each compaction of level 0 rewrites all of level 1, which must not be much larger.
  options.max_bytes_for_level_base = 4 * options.write_buffer_size;
  options.target_file_size_base = options.write_buffer_size;
  options.target_file_size_multiplier = 2;
  options.max_open_files = 256;
  options.max_file_opening_threads = 1;  // With that bound, opening reads only a few tables.
  KeepNoManifestHistory(options);
  const rocksdb::BlockBasedTableOptions table = MakeTableOptions();
  options.table_factory.reset(InLibrary([&] { return rocksdb::NewBlockBasedTableFactory(table); }));
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = 0.02;
  options.info_log = std::make_shared<NoInfoLog>();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

rocksdb::Slice AsSlice(base::ByteView bytes) { return {bytes.data(), bytes.size()}; }
base::ByteView ToView(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

// Returns the work of this thread's iterators on deleted keys, as EmptyRanges counts it.
std::uint64_t WorkOnDeletedKeys() {
  constexpr std::uint64_t kComparisonsPerKey = 8;
  return kComparisonsPerKey * rocksdb::get_perf_context()->internal_delete_skipped_count;
}

bool HasEntry(const std::string& folder, const char* name) {
  std::error_code ignored;
  return fs::exists(folder + "/" + name, ignored);
}

// Classifies the status of a read: a missing file is damage, like wrong bytes.
rocksdb::Status WithDamage(const rocksdb::Status& status) {
  return status.IsPathNotFound() ? rocksdb::Status::Corruption(status.ToString()) : status;
}

rocksdb::Status WriteAndCountWait(rocksdb::DB& database, const rocksdb::WriteOptions& options,
                                  rocksdb::WriteBatch& batch) {
  const rocksdb::PerfLevel level = rocksdb::GetPerfLevel();
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableTimeExceptForMutex);
  rocksdb::Status status = LibraryCall(&database)->Write(options, &batch);
  rocksdb::SetPerfLevel(level);
  AllRocksDatabases::Instance().waited_nanoseconds += std::exchange(rocksdb::get_perf_context()->write_delay_time, 0);
  return status;
}

// A new manifest has the state before a change, and then the change. So it names the tables that a compaction has
// removed until there is another change. This makes one, by flushing the deletion of a key that is never used.
rocksdb::Status ForgetRemovedTables(rocksdb::DB& database) {
  rocksdb::WriteBatch batch;
  batch.Delete("\xff\xff new manifest");
  const rocksdb::Status written = WriteAndCountWait(database, {}, batch);
  return written.ok() ? LibraryCall(&database)->Flush({}) : written;
}

std::uint64_t LastSequenceOf(const rocksdb::DB& database) { return LibraryCall(&database)->GetLatestSequenceNumber(); }

// The content of the logs and the manifest is still in memory, and a flush replaces them. A needless one is harmless.
rocksdb::Status ReplaceBadLogs(rocksdb::DB& database, const std::string& folder) {
  std::uint64_t unflushed = 0;
  LibraryCall(&database)->GetIntProperty(rocksdb::DB::Properties::kNumEntriesActiveMemTable, &unflushed);
  if (HasSoundLogs(folder, unflushed > 0 ? LastSequenceOf(database) : 0)) return {};
  return ForgetRemovedTables(database);
}

bool IsDiskFull(const std::string& folder) {
  std::error_code error;
  const fs::space_info space = fs::space(folder, error);
  return !error && (geteuid() == 0 ? space.free : space.available) < kRoomToOpen;
}

}  // namespace

StorageUsage StorageUsage::OfRocksDb() {
  AllRocksDatabases& all = AllRocksDatabases::Instance();
  StorageUsage usage{.write_buffer_bytes = all.write_buffers->memory_usage(),
                     .write_wait = std::chrono::nanoseconds(all.waited_nanoseconds.load())};
  const std::scoped_lock lock(all.mutex);
  for (const auto& known : all.caches) {
    const LibraryCode library;  // This may be the cache's last owner.
    if (const auto cache = known.lock()) usage.cache_bytes += cache->GetUsage();
  }
  return usage;
}

std::unexpected<base::Error> RocksDbIndex::Refused(const char* what, const rocksdb::Status& status) const {
  // After a failed write RocksDB misses what it believes to have written: that is no damage.
  const bool has_failed = files_->has_failed();
  const bool is_damage = !has_failed && status.IsCorruption();
  if (is_damage) NoteDamage(status.ToString());
  auto refusal = Fail(is_damage ? ErrorCode::kCorrupt : ErrorCode::kIo, "cannot {} the index '{}': {}", what, folder_,
                      has_failed ? files_->failure().ToString() : status.ToString());
  if (report_) report_(refusal.error());
  return refusal;
}

void RocksDbIndex::NoteDamage(const std::string& reason) const {
  const std::scoped_lock lock(damage_mutex_);
  if (!is_damaged_.exchange(true)) damage_ = reason;
}

Result<std::unique_ptr<RocksDbIndex>> RocksDbIndex::Open(const std::string& folder) {
  auto index = OpenUnrepaired(folder);
  GRAPEVINE_TRY(index ? (*index)->Repair() : Result<void>());
  return index;
}

Result<std::unique_ptr<RocksDbIndex>> RocksDbIndex::OpenUnrepaired(const std::string& folder) {
  std::unique_ptr<RocksDbIndex> index(new RocksDbIndex(folder));
  const auto opened = index->OpenDatabase(Access::kWrite);
  if (!opened && !index->is_damaged_) return std::unexpected(opened.error());
  if (HasEntry(folder, kRecoveringFolder)) index->NoteDamage("an earlier run has found damage");
  return index;
}

Result<void> RocksDbIndex::Verify(const std::stop_token& stop) {
  using Table = rocksdb::LiveFileMetaData;
  const auto list_tables = [this]() -> Result<std::vector<Table>> {
    const auto lock = Use(Access::kRead);
    if (!lock) return std::unexpected(lock.error());
    std::vector<Table> tables;
    LibraryCall(database_)->GetLiveFilesMetaData(&tables);
    return tables;
  };
  const auto is_live = [&](const Table& table) -> Result<bool> {
    GRAPEVINE_ASSIGN(const auto& live, list_tables());
    return std::ranges::count(live, table.relative_filename, &Table::relative_filename) > 0;
  };
  GRAPEVINE_ASSIGN(const auto& tables, list_tables());
  if (const auto lock = Use(Access::kRead); lock && access_ == Access::kWrite) {
    files_->Check(ReplaceBadLogs(*database_, folder_));  // RocksDB takes no more writes after an error.
  }
  for (const Table& table : tables) {
    const std::string path = folder_ + "/" + table.relative_filename;
    const auto checked = stop.stop_requested() ? Result<void>() : CheckRocksDbTable(path);
    if (checked) continue;
    std::error_code error;
    const bool is_missing = !fs::exists(path, error) && !error;
    auto live = is_live(table);  // A compaction may have replaced it meanwhile.
    if (live.value_or(false) && is_missing) {
      (void)Compact(table.smallestkey, table.largestkey);  // A deleted table can be rewritten while it is still open.
      live = is_live(table);
    }
    if (!live) return std::unexpected(live.error());
    if (!*live) continue;
    const bool is_damage = is_missing || checked.error().code == ErrorCode::kCorrupt;
    const std::string reason = fmt::format("{}: {}", table.relative_filename, checked.error().message);
    if (is_damage) NoteDamage(reason);  // The damage can make writes fail, after which Refused would not count it.
    return Refused("verify", is_damage ? rocksdb::Status::Corruption(reason) : rocksdb::Status::IOError(reason));
  }
  return {};
}

Result<void> RocksDbIndex::Repair(const std::stop_token& stop) {
  if (scanned_index == this) return Fail(ErrorCode::kIo, "the index '{}' cannot be repaired during a scan", folder_);
  const std::unique_lock lock(mutex_);
  if (!is_damaged_) return {};
  DeleteInLibrary(std::move(database_));
  const auto recovered = WithLockedFolder([&] { return RecoverRocksDb(folder_, stop); });
  {
    const std::scoped_lock damage_lock(damage_mutex_);
    if (!recovered) {
      return Fail(ErrorCode::kIo, "cannot recover the damaged index '{}': {}; the damage is: {}", folder_,
                  recovered.error().message, damage_);
    }
    repaired_ = damage_;
    is_damaged_ = false;
  }
  return OpenDatabase(Access::kWrite);
}

Result<void> RocksDbIndex::RemoveSetAside(const std::string& mark) {
  GRAPEVINE_TRY(Write({}, true));  // The records that replace the lost ones must be durable.
  const auto lock = Use(Access::kWrite);
  if (!lock) return std::unexpected(lock.error());
  std::string current;
  const rocksdb::Status status = LibraryCall(database_)->Get({}, AsSlice(base::kDamageMark), &current);
  if (!status.ok() && !status.IsNotFound()) return Refused("read", WithDamage(status));
  if (is_damaged_ || current != mark) return Fail(ErrorCode::kUnavailable, "the index '{}' has new damage", folder_);
  return RemoveFolder(folder_ + "/" + kSetAsideFolder);
}

std::string RocksDbIndex::repaired() const {
  const std::shared_lock lock(mutex_);
  return repaired_;
}

Result<void> RocksDbIndex::MarkDamage(rocksdb::DB& database, std::string reason) const {
  rocksdb::WriteOptions durable;
  durable.sync = true;
  const std::string mark = NewDamageMark();
  const auto marked = LibraryCall(&database)->Put(durable, AsSlice(base::kDamageMark), mark);
  if (!marked.ok() || files_->has_failed()) return Refused("write to", marked);
  synced_->Advance(LastSequenceOf(database));
  repaired_ = std::move(reason);
  return {};
}

RocksDbIndex::RocksDbIndex(std::string folder)
    : folder_(std::move(folder)),
      files_(std::make_shared<FailStopFiles>()),
      environment_(MakeRocksDbEnvironment(files_)),
      empty_ranges_(std::make_unique<EmptyRanges>()),
      synced_(std::make_unique<SyncedSequence>(folder_)) {}

RocksDbIndex::~RocksDbIndex() {
  const bool is_writable = database_ != nullptr && access_ == Access::kWrite && !files_->has_failed();
  if (is_writable && HasEntry(folder_, "LOCK")) (void)ReplaceBadLogs(*database_, folder_);
  std::error_code ignored;
  if (is_damaged_) fs::create_directory(folder_ + "/" + kRecoveringFolder, ignored);
  DeleteInLibrary(std::move(database_));
}

Result<void> RocksDbIndex::WithLockedFolder(const std::function<Result<void>()>& change) const {
  GRAPEVINE_TRY(MakeDatabaseFolder(folder_));
  rocksdb::FileLock* lock = nullptr;
  const rocksdb::Status locked = LibraryCall(environment_)->LockFile(folder_ + "/LOCK", &lock);
  if (!locked.ok()) return Fail(ErrorCode::kIo, "{}", locked.ToString());
  const base::Handle unlock([&] { (void)LibraryCall(environment_)->UnlockFile(lock); });
  return change();
}

// RocksDB would stop at the first bad record, and drop all later ones without an error.
rocksdb::Status RocksDbIndex::CheckLogs() const {
  const auto checked = WithLockedFolder([&]() -> Result<void> {
    GRAPEVINE_TRY(PrepareRocksDbFolder(folder_));
    GRAPEVINE_ASSIGN(const auto& damage, BridgeRocksDbLogs(folder_, synced_->Load()));
    if (!damage.empty()) repaired_ = damage;
    return {};
  });
  if (checked) return {};
  const base::Error& error = checked.error();
  return error.code == ErrorCode::kCorrupt ? rocksdb::Status::Corruption(error.message)
                                           : rocksdb::Status::IOError(error.message);
}

Result<void> RocksDbIndex::OpenDatabase(Access access) const {
  DeleteInLibrary(std::move(database_));
  files_->Resume();
  empty_ranges_->Clear();
  if (const rocksdb::Status checked = CheckLogs(); !checked.ok()) return Refused("open", checked);
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> opened;
#else
  rocksdb::DB* opened = nullptr;
#endif
  const rocksdb::Options options = MakeOptions(*environment_);
  const rocksdb::Status status = InLibrary([&] {
    return access == Access::kWrite ? rocksdb::DB::Open(options, folder_, &opened)
                                    : rocksdb::DB::OpenForReadOnly(options, folder_, &opened);
  });
  std::unique_ptr<rocksdb::DB> database(std::exchange(opened, nullptr));
  if (!status.ok() || files_->has_failed()) {
    DeleteInLibrary(std::move(database));
    // A missing CURRENT file means that there is no database, and perhaps no place for one either.
    return Refused("open", HasEntry(folder_, "CURRENT") ? WithDamage(status) : status);
  }
  if (access == Access::kWrite && LastSequenceOf(*database) < synced_->Load()) {
    auto marked = MarkDamage(*database, fmt::format("the log in '{}' has lost synced writes at its end", folder_));
    if (!marked) {
      DeleteInLibrary(std::move(database));
      return marked;
    }
  }
  database_ = std::move(database);
  access_ = access;
  return {};
}

// Reads need a new database, too: the old one shows the batch that did not reach the disk.
Result<std::shared_lock<std::shared_mutex>> RocksDbIndex::Use(Access access) const {
  const auto is_usable = [&] { return database_ != nullptr && !files_->has_failed() && access <= access_; };
  if (scanned_index == this) {  // opening anew would wait for the caller's own scan
    if (is_usable()) return std::shared_lock<std::shared_mutex>();
    return Fail(ErrorCode::kIo, "the index '{}' cannot be reopened during a scan", folder_);
  }
  while (true) {
    if (std::shared_lock lock(mutex_); is_usable()) return lock;
    if (access == Access::kWrite && IsDiskFull(folder_)) {
      return Fail(ErrorCode::kIo, "cannot write to the index '{}': {}", folder_, std::strerror(ENOSPC));
    }
    const std::unique_lock lock(mutex_);
    if (is_usable()) continue;
    GRAPEVINE_TRY(OpenDatabase(access));
  }
}

Result<std::optional<std::string>> RocksDbIndex::Get(base::ByteView key) const {
  const auto lock = Use(Access::kRead);
  if (!lock) return std::unexpected(lock.error());
  std::string value;
  const rocksdb::Status status = LibraryCall(database_)->Get({}, AsSlice(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Refused("read", WithDamage(status));
  return std::optional<std::string>(std::move(value));
}

Result<void> RocksDbIndex::ScanFrom(base::ByteView prefix, base::ByteView start,
                                    const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const {
  const auto lock = Use(Access::kRead);
  if (!lock) return std::unexpected(lock.error());
  const base::Handle scanning([outer = std::exchange(scanned_index, this)] { scanned_index = outer; });
  // An upper bound keeps the iterator from going through removed entries behind the last key.
  const std::string behind = EmptyRanges::EndOf(prefix).value_or("");
  const rocksdb::Slice end(behind);
  rocksdb::ReadOptions options;
  if (!behind.empty()) options.iterate_upper_bound = &end;
  const std::uint64_t view = empty_ranges_->finished_writes();
  RocksDbIterator iterator(*database_, options);
  empty_ranges_->Scan(iterator, WorkOnDeletedKeys, view, prefix, start, visit);
  if (!iterator.status().ok()) return Refused("scan", WithDamage(iterator.status()));
  return {};
}

Result<void> RocksDbIndex::ScanBackward(
    base::ByteView first, base::ByteView end,
    const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const {
  if (first >= end) return {};
  const auto lock = Use(Access::kRead);
  if (!lock) return std::unexpected(lock.error());
  const base::Handle scanning([outer = std::exchange(scanned_index, this)] { scanned_index = outer; });
  const rocksdb::Slice from = AsSlice(first);
  const rocksdb::Slice to = AsSlice(end);
  rocksdb::ReadOptions options;
  options.iterate_lower_bound = &from;
  options.iterate_upper_bound = &to;
  RocksDbIterator iterator(*database_, options);
  iterator.SeekToLast();
  while (iterator.Valid() && visit(ToView(iterator.key()), ToView(iterator.value()))) iterator.Prev();
  if (!iterator.status().ok()) return Refused("scan", WithDamage(iterator.status()));
  return {};
}

Result<void> RocksDbIndex::Write(const base::IndexBatch& batch, bool sync) {
  rocksdb::WriteBatch writes;
  for (const auto& [key, value] : batch.changes) {
    if (value) {
      writes.Put(key, *value);
    } else {
      writes.Delete(key);
    }
  }
  rocksdb::WriteOptions options;
  options.sync = sync && !ThrowawayData::is_declared();
  const auto lock = Use(Access::kWrite);
  if (!lock) return std::unexpected(lock.error());
  empty_ranges_->BeginWrite(batch);
  const rocksdb::Status status = WriteAndCountWait(*database_, options, writes);
  empty_ranges_->EndWrite();
  if (status.ok() && !files_->has_failed()) {
    // RocksDB puts the sequence number into the batch when it writes it.
    if (sync && writes.Count() > 0) synced_->Advance(FirstSequenceOfBatch(writes.Data()));
    return {};
  }
  auto refusal = Refused("write to", status);
  files_->Check(status);  // RocksDB takes no more writes after an error
  return refusal;
}

Result<void> RocksDbIndex::Compact(base::ByteView first, base::ByteView end) {
  const auto lock = Use(Access::kWrite);
  if (!lock) return std::unexpected(lock.error());
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  const rocksdb::Slice from = AsSlice(first);
  const rocksdb::Slice to = AsSlice(end);
  rocksdb::Status status = LibraryCall(database_)->CompactRange(options, &from, &to);
  if (status.ok() && !files_->has_failed()) {
    status = ForgetRemovedTables(*database_);
    files_->Check(status);  // RocksDB takes no more writes after an error
  }
  if (!status.ok() || files_->has_failed()) return Refused("compact", status);
  return {};
}

std::uint64_t RocksDbIndex::EstimateBytes(base::ByteView first, base::ByteView end) const {
  const auto lock = Use(Access::kRead);
  const rocksdb::Range range(AsSlice(first), AsSlice(end));
  std::uint64_t bytes = 0;
  return lock && first < end && LibraryCall(database_)->GetApproximateSizes(&range, 1, &bytes).ok() ? bytes : 0;
}

}  // namespace grapevine::runtime
