#include "runtime/platform/rocksdb_index.h"

#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/iterator.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <utility>

#include "base/damage_mark.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

rocksdb::Options MakeOptions() {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.compression = rocksdb::kSnappyCompression;
  // Small, because a node may be in many channels and have little to keep.
  options.write_buffer_size = 8UL << 20;
  options.max_open_files = 256;
  // Most keys that are looked up are not there: this tells so without a search. Tables without filters are read as
  // well.
  rocksdb::BlockBasedTableOptions table;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = 0.02;
  options.keep_log_file_num = 1;
  options.info_log_level = rocksdb::WARN_LEVEL;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

rocksdb::Slice AsSlice(base::ByteView bytes) { return {bytes.data(), bytes.size()}; }
base::ByteView ToView(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

// The first key behind all that begin with the prefix; empty if there is none.
std::string BehindPrefix(base::ByteView prefix) {
  std::string behind(prefix);
  while (!behind.empty() && behind.back() == '\xff') behind.pop_back();
  if (!behind.empty()) ++behind.back();
  return behind;
}

bool HasEntry(const std::string& folder, const char* name) {
  std::error_code ignored;
  return fs::exists(folder + name, ignored);
}

// Classifies the status of a read: an unreadable sector or a missing file is damage, like wrong bytes.
rocksdb::Status WithDamage(const rocksdb::Status& status) {
  const bool is_damage =
      status.IsPathNotFound() || (status.IsIOError() && status.ToString().contains(std::strerror(EIO)));
  return is_damage ? rocksdb::Status::Corruption(status.ToString()) : status;
}

// Where RocksDB puts what a repair leaves out.
constexpr const char* kLeftOut = "/lost";

// A table is left out for one byte that is wrong: what stands before and behind it is taken over, unless the database
// has something newer.
rocksdb::Status SaveLeftOut(rocksdb::DB& database, const std::string& folder) {
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    rocksdb::SstFileReader table(MakeOptions());
    if (entry->path().extension() != ".sst" || !table.Open(entry->path()).ok()) continue;
    rocksdb::Status saved;
    const auto save = [&](const rocksdb::Iterator& at) {
      std::string known;
      const auto found = database.Get({}, at.key(), &known);
      if (found.IsNotFound()) saved = database.Put({}, at.key(), at.value());
    };
    std::string last;  // before the damage
    const std::unique_ptr<rocksdb::Iterator> forward(table.NewIterator({}));
    for (forward->SeekToFirst(); forward->Valid() && saved.ok(); forward->Next()) {
      last = forward->key().ToString();
      save(*forward);
    }
    const std::unique_ptr<rocksdb::Iterator> back(table.NewIterator({}));
    for (back->SeekToLast(); back->Valid() && back->key().compare(last) > 0 && saved.ok(); back->Prev()) save(*back);
    if (!saved.ok()) return saved;
  }
  return {};
}

std::unexpected<base::Error> NotOpen(const std::string& folder) {
  return Fail(ErrorCode::kIo, "the index '{}' could not be opened again", folder);
}

}  // namespace

std::unexpected<base::Error> RocksDbIndex::Refused(const char* what, const rocksdb::Status& status) const {
  if (!status.IsCorruption()) {
    return Fail(ErrorCode::kIo, "cannot {} the index '{}': {}", what, folder_, status.ToString());
  }
  is_damaged_ = true;
  return Fail(ErrorCode::kCorrupt, "cannot {} the index '{}': {}", what, folder_, status.ToString());
}

Result<std::unique_ptr<RocksDbIndex>> RocksDbIndex::Open(const std::string& folder) {
  std::unique_ptr<RocksDbIndex> index(new RocksDbIndex(folder));
  const bool is_half_repaired = HasEntry(folder, kLeftOut);
  auto opened = is_half_repaired ? Fail(ErrorCode::kCorrupt, "a repair has left out parts of the index '{}'", folder)
                                 : index->OpenDatabase();
  if (!opened && opened.error().code == ErrorCode::kCorrupt) opened = index->RepairDatabase(opened.error().message);
  if (!opened) return std::unexpected(opened.error());
  return index;
}

Result<void> RocksDbIndex::Repair() {
  const std::unique_lock lock(mutex_);
  return is_damaged_ ? RepairDatabase("something in it could not be read") : Result<void>();
}

std::string RocksDbIndex::repaired() const {
  const std::shared_lock lock(mutex_);
  return repaired_;
}

// RocksDB begins with an empty database, which would make it delete the tables after a crash: as long as the folder of
// what was left out is there, the repair is done again.
Result<void> RocksDbIndex::RepairDatabase(std::string reason) {
  database_.reset();
  const std::string left_out = folder_ + kLeftOut;
  std::error_code error;
  fs::create_directories(left_out, error);
  if (error) return Fail(ErrorCode::kIo, "cannot make the folder '{}': {}", left_out, error.message());
  if (const auto repaired = rocksdb::RepairDB(folder_, MakeOptions()); !repaired.ok()) {
    return Refused("repair", repaired);
  }
  if (auto opened = OpenDatabase(); !opened) return opened;
  if (auto saved = SaveLeftOut(*database_, left_out); !saved.ok()) return Refused("repair", saved);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  rocksdb::WriteOptions durable;
  durable.sync = true;
  const auto marked = database_->Put(durable, AsSlice(base::kDamageMark), std::to_string(now.count()));
  if (!marked.ok()) return Refused("write to", marked);
  fs::remove_all(left_out, error);
  if (error) return Fail(ErrorCode::kIo, "cannot remove the folder '{}': {}", left_out, error.message());
  repaired_ = std::move(reason);
  is_damaged_ = false;
  return {};
}

RocksDbIndex::RocksDbIndex(std::string folder) : folder_(std::move(folder)) {}

RocksDbIndex::~RocksDbIndex() = default;

Result<void> RocksDbIndex::OpenDatabase() {
  database_.reset();
  rocksdb::DB* database = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(MakeOptions(), folder_, &database);
  // A missing CURRENT file means that there is no database, and perhaps no place for one either.
  if (!status.ok()) return Refused("open", HasEntry(folder_, "/CURRENT") ? WithDamage(status) : status);
  database_.reset(database);
  return {};
}

Result<std::optional<std::string>> RocksDbIndex::Get(base::ByteView key) const {
  const std::shared_lock lock(mutex_);
  if (database_ == nullptr) return NotOpen(folder_);
  std::string value;
  const rocksdb::Status status = database_->Get({}, AsSlice(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Refused("read", WithDamage(status));
  return std::optional<std::string>(std::move(value));
}

Result<void> RocksDbIndex::ScanFrom(base::ByteView prefix, base::ByteView start,
                                    const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const {
  const std::shared_lock lock(mutex_);
  if (database_ == nullptr) return NotOpen(folder_);
  // An upper bound keeps the iterator from going through removed entries behind the last key.
  const std::string behind = BehindPrefix(prefix);
  const rocksdb::Slice end(behind);
  rocksdb::ReadOptions options;
  if (!behind.empty()) options.iterate_upper_bound = &end;
  const std::unique_ptr<rocksdb::Iterator> iterator(database_->NewIterator(options));
  for (iterator->Seek(AsSlice(std::max(prefix, start))); iterator->Valid(); iterator->Next()) {
    const base::ByteView key = ToView(iterator->key());
    if (!key.starts_with(prefix) || !visit(key, ToView(iterator->value()))) break;
  }
  if (!iterator->status().ok()) return Refused("scan", WithDamage(iterator->status()));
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
  options.sync = sync;
  {
    const std::unique_lock lock(mutex_);
    if (std::exchange(write_failed_, false)) {
      if (auto opened = OpenDatabase(); !opened) {
        write_failed_ = true;
        return opened;
      }
    }
  }
  std::shared_lock lock(mutex_);
  if (database_ == nullptr) return NotOpen(folder_);
  const rocksdb::Status status = database_->Write(options, &writes);
  if (status.ok()) return {};
  lock.unlock();
  const std::unique_lock exclusive(mutex_);
  write_failed_ = true;
  return Refused("write to", status);
}

Result<void> RocksDbIndex::Compact(base::ByteView first, base::ByteView end) {
  const std::shared_lock lock(mutex_);
  if (database_ == nullptr) return NotOpen(folder_);
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  const rocksdb::Slice from = AsSlice(first);
  const rocksdb::Slice to = AsSlice(end);
  const rocksdb::Status status = database_->CompactRange(options, &from, &to);
  if (!status.ok()) return Refused("compact", status);
  return {};
}

}  // namespace grapevine::runtime
