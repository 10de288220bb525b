#include "database/leveldb_index.h"

#include <leveldb/db.h>
#include <leveldb/filter_policy.h>
#include <leveldb/iterator.h>
#include <leveldb/write_batch.h>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "base/read_attempt.h"
#include "database/empty_ranges.h"
#include "database/leveldb_cache.h"
#include "database/leveldb_environment.h"
#include "database/leveldb_lost_files.h"
#include "database/leveldb_scan.h"
#include "database/leveldb_write_buffer.h"
#include "database/log_recovery.h"
#include "database/storage_memory.h"
#include "os/posix_files.h"
#include "os/throwaway_data.h"

namespace grapevine::runtime {
namespace {

using base::ErrorCode;
using base::Fail;
using base::ReadAttempt;
using base::Result;

// Tells of most keys that a table does not have them, without reading it. Tables without filters are read as well.
const leveldb::FilterPolicy* Filter() {
  constexpr int kBitsPerKey = 10;
  static const leveldb::FilterPolicy* const kFilter = leveldb::NewBloomFilterPolicy(kBitsPerKey);
  return kFilter;
}

// An open table keeps its index and its filter in memory, some 30 KiB. LevelDB cannot share this bound among databases.
int MaxOpenTables() {
  constexpr std::size_t kMemoryPerTable = std::size_t{64} << 10;
  constexpr std::size_t kMostThatLevelDbTakes = 50'000;
  return static_cast<int>(std::min(StorageMemory::total_bytes() / kMemoryPerTable, kMostThatLevelDbTakes));
}

// An entry of a write buffer takes so much beside what it takes in a batch.
constexpr std::size_t kBufferBytesPerEntry = 32;

// When this thread's write to a database began; nothing outside a write.
thread_local std::optional<std::chrono::steady_clock::time_point> leveldb_write_began;

// A write that finds its buffer full waits until the previous one is on the disk, and then begins a new one.
void NoteWaitForNewBuffer() {
  if (leveldb_write_began) LevelDbWriteBuffer::NoteWait(std::chrono::steady_clock::now() - *leveldb_write_began);
}

leveldb::Slice ToSlice(base::ByteView bytes) { return {bytes.data(), bytes.size()}; }
base::ByteView ToView(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

std::unexpected<base::Error> Closed(const std::string& folder) {
  return Fail(ErrorCode::kIo, "the index '{}' could not be opened again after a failed write", folder);
}

}  // namespace

std::unexpected<base::Error> LevelDbIndex::Refused(const char* what, const leveldb::Status& status) const {
  const bool is_damage = status.IsCorruption();
  if (is_damage) is_damaged_ = true;
  const bool needs_restart =
      is_damage && database_ != nullptr && !report_ && (damage_ == Damage::kDiscard || damage_ == Damage::kRepair);
  auto refusal = Fail(is_damage ? ErrorCode::kCorrupt : ErrorCode::kIo, "cannot {} the index '{}': {}{}", what, folder_,
                      status.ToString(), needs_restart ? "; the next start repairs it" : "");
  if (report_) report_(refusal.error());
  return refusal;
}

Result<std::unique_ptr<LevelDbIndex>> LevelDbIndex::Open(const std::string& folder, Damage damage) {
  std::unique_ptr<LevelDbIndex> index(new LevelDbIndex(folder, damage));
  const std::unique_lock lock(index->mutex_);
  auto opened = index->OpenDatabase();
  if (!opened && opened.error().code == ErrorCode::kCorrupt &&
      (damage == Damage::kDiscard || damage == Damage::kRepair)) {
    index->discarded_ = opened.error().message;
    if (damage == Damage::kDiscard) {
      GRAPEVINE_TRY(index->DestroyDatabase());
    } else if (const leveldb::Status repaired = leveldb::RepairDB(folder, {}); !repaired.ok()) {
      return index->Refused("repair", repaired);
    }
    index->is_damaged_ = false;
    opened = index->OpenDatabase();
  }
  if (!opened) return std::unexpected(opened.error());
  return index;
}

LevelDbIndex::LevelDbIndex(std::string folder, Damage damage)
    : folder_(std::move(folder)),
      damage_(damage),
      empty_ranges_(std::make_unique<EmptyRanges>()),
      environment_(std::make_unique<LevelDbEnvironment>(
          [this] {
            NoteWaitForNewBuffer();
            write_buffer_->Clear();
          },
          [this] { return CheckLogs(); })),
      write_buffer_(std::make_unique<LevelDbWriteBuffer>([this] { return FlushWriteBuffer(); })) {}

LevelDbIndex::~LevelDbIndex() {
  const std::unique_lock lock(mutex_);  // The writer of another database may be flushing this one.
  CloseDatabase();
  if (is_damaged_ && damage_ == Damage::kDiscard) static_cast<void>(DestroyDatabase());
}

// CURRENT goes first. What a crash then leaves is damage to the next opening, and is discarded again.
Result<void> LevelDbIndex::DestroyDatabase() {
  CloseDatabase();
  static_cast<void>(PosixFileSystem().Remove(folder_ + "/CURRENT"));
  if (const leveldb::Status removed = leveldb::DestroyDB(folder_, {}); !removed.ok()) return Refused("remove", removed);
  is_damaged_ = false;
  return {};
}

Result<void> LevelDbIndex::Discard() {
  const std::unique_lock lock(mutex_);
  auto done = DestroyDatabase();
  if (done) done = OpenDatabase();
  write_failed_ = !done;
  return done;
}

leveldb::Status LevelDbIndex::CheckLogs() {
  const bool is_derived = damage_ == Damage::kDiscard || damage_ == Damage::kReport;
  auto cut = is_derived ? CutLevelDbLogs(folder_) : RequireCurrentFile(folder_);
  if (cut && is_derived) cut = RemoveLogsAfterGap(folder_);
  if (cut) return leveldb::Status::OK();
  const base::Error& error = cut.error();
  return error.code == ErrorCode::kCorrupt ? leveldb::Status::Corruption(error.message)
                                           : leveldb::Status::IOError(error.message);
}

// One reader at a time tries to open a closed database. The others take its result.
Result<std::shared_lock<std::shared_mutex>> LevelDbIndex::LockForReading() const {
  std::shared_lock lock(mutex_);
  if (database_ != nullptr || is_reader_opening_.exchange(true)) return lock;
  lock.unlock();
  const auto opened = const_cast<LevelDbIndex*>(this)->OpenAfterFailure();  // Open makes no constant index.
  is_reader_opening_ = false;
  if (!opened) return std::unexpected(opened.error());
  lock.lock();
  return lock;
}

void LevelDbIndex::CloseDatabase() {
  for (const leveldb::Snapshot* snapshot : snapshots_) database_->ReleaseSnapshot(snapshot);
  snapshots_.clear();
  ++openings_;
  const LevelDbEnvironment::Unhindered unhindered(*environment_);
  database_.reset();
  environment_->WaitUntilIdle();
  write_buffer_->Clear();
}

Result<void> LevelDbIndex::OpenDatabase() {
  empty_ranges_->Clear();
  CloseDatabase();
  leveldb::Options options;
  options.create_if_missing = true;
  // A damaged index must be noticed: silently skipping entries would make blocks disappear.
  options.paranoid_checks = damage_ != Damage::kAsFabric;
  options.comparator = CountingComparator();
  options.filter_policy = Filter();
  options.env = environment_.get();
  options.block_cache = &LevelDbCache::Shared();
  options.write_buffer_size = StorageMemory::write_buffer_bytes();
  options.max_open_files = MaxOpenTables();
  if (auto made = MakeDatabaseFolder(folder_); !made)
    return Refused("open", leveldb::Status::IOError(made.error().message));
  leveldb::DB* database = nullptr;
  const leveldb::Status status = leveldb::DB::Open(options, folder_, &database);
  if (!status.ok()) return Refused("open", status);
  database_.reset(database);
  return {};
}

Result<std::optional<std::string>> LevelDbIndex::Get(base::ByteView key) const {
  const auto lock = LockForReading();
  if (!lock) return std::unexpected(lock.error());
  return Get(key, nullptr);
}

Result<std::optional<std::string>> LevelDbIndex::Get(base::ByteView key, const leveldb::Snapshot* snapshot) const {
  if (database_ == nullptr) return Closed(folder_);
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.snapshot = snapshot;
  std::string value;
  const LevelDbEnvironment::Reading reading(*environment_);
  const leveldb::Status status = database_->Get(options, ToSlice(key), &value);
  // An attempt leaves faults to the worker, which reports them. A small block may have held a large compressed value.
  const bool is_for_worker = !(status.ok() || status.IsNotFound()) || value.size() > ReadAttempt::kMaxBytes;
  if (ReadAttempt::has_given_up() || (ReadAttempt::is_running() && is_for_worker)) return ReadAttempt::GiveUp();
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Refused("read", status);
  return std::optional<std::string>(std::move(value));
}

Result<void> LevelDbIndex::ScanFrom(base::ByteView prefix, base::ByteView start,
                                    const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const {
  const auto lock = LockForReading();
  if (!lock) return std::unexpected(lock.error());
  return ScanFrom(prefix, start, visit, nullptr, empty_ranges_->finished_writes());
}

Result<void> LevelDbIndex::ScanFrom(base::ByteView prefix, base::ByteView start,
                                    const std::function<bool(base::ByteView key, base::ByteView value)>& visit,
                                    const leveldb::Snapshot* snapshot, std::uint64_t view) const {
  if (database_ == nullptr) return Closed(folder_);
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.snapshot = snapshot;
  const LevelDbEnvironment::Reading reading(*environment_);
  const std::unique_ptr<leveldb::Iterator> iterator(database_->NewIterator(options));
  // An iterator skips a table that it cannot read, and then shows the older values of other tables.
  const auto without_gap = [&](base::ByteView key, base::ByteView value) {
    return iterator->status().ok() && visit(key, value);
  };
  empty_ranges_->Scan(*iterator, KeyComparisonsOfThisThread, view, prefix, start, without_gap);
  if (!iterator->status().ok()) return Refused("scan", iterator->status());
  return {};
}

Result<void> LevelDbIndex::OpenAfterFailure() {
  const std::unique_lock lock(mutex_);
  if (!write_failed_) return {};
  auto opened = OpenDatabase();
  write_failed_ = !opened;
  return opened;
}

Result<void> LevelDbIndex::Write(const base::IndexBatch& batch, bool sync) {
  return WriteEach([&](const base::VisitChange& visit) { batch.ForEach(visit); }, sync);
}

Result<void> LevelDbIndex::WriteEach(const base::IndexChanges& changes, bool sync) {
  leveldb::WriteBatch writes;
  std::size_t count = 0;
  std::vector<std::atomic<bool>*> large_values;
  changes([&](base::ByteView key, std::optional<base::ByteView> value) {
    value ? writes.Put(ToSlice(key), ToSlice(*value)) : writes.Delete(ToSlice(key));
    if (value && value->size() > ReadAttempt::kMaxBytes) large_values.push_back(&write_buffer_->LargeValueFlag(key));
    ++count;
  });
  leveldb::WriteOptions options;
  options.sync = sync && !ThrowawayData::is_declared();
  std::shared_lock lock(mutex_);
  if (write_failed_) {
    lock.unlock();
    GRAPEVINE_TRY(OpenAfterFailure());
    lock.lock();
    if (database_ == nullptr) return Closed(folder_);
  }
  empty_ranges_->BeginWrite(changes);
  leveldb_write_began = std::chrono::steady_clock::now();
  const leveldb::Status status = database_->Write(options, &writes);
  leveldb_write_began.reset();
  empty_ranges_->EndWrite();
  for (std::atomic<bool>* const flag : large_values) *flag = true;
  write_buffer_->Add(writes.ApproximateSize() + kBufferBytesPerEntry * count);
  lock.unlock();
  if (status.ok()) {
    LevelDbWriteBuffer::EnforceBound();
    return {};
  }
  const std::unique_lock exclusive(mutex_);
  write_failed_ = true;
  return Refused("write to", status);
}

// A write without a batch begins a new buffer. CompactRange does the same, but then waits for the disk. The cause of a
// failure is reported by the next write to this database.
bool LevelDbIndex::FlushWriteBuffer() {
  std::unique_lock no_attempt(snapshots_mutex_);  // A read attempt must not look like a database that is being opened.
  const std::shared_lock lock(mutex_, std::try_to_lock);
  no_attempt.unlock();
  return lock && database_ != nullptr && !write_failed_ && database_->Write({}, nullptr).ok();
}

// LevelDB rewrites a table of its lowest level only when a table above overlaps it. The first pass moves everything
// down, and the two deletions make a table that spans the range for the second pass.
Result<void> LevelDbIndex::Erase(base::ByteView first, base::ByteView end) {
  base::IndexBatch span;
  span.Delete(std::string(first));
  span.Delete(std::string(end));
  const leveldb::Slice from = ToSlice(first);
  const leveldb::Slice to = ToSlice(end);
  for (int pass = 0; pass < 2; ++pass) {
    GRAPEVINE_TRY(Write(span, false));
    const std::shared_lock lock(mutex_);
    if (database_ == nullptr) return Closed(folder_);
    const LevelDbEnvironment::Unhindered unhindered(*environment_);
    database_->CompactRange(&from, &to);
  }
  return Write({}, false);  // A failed compaction shows only in the next write.
}

std::uint64_t LevelDbIndex::SizeOf(base::ByteView first, base::ByteView end) const {
  const leveldb::Range range(ToSlice(first), ToSlice(end));
  std::uint64_t bytes = 0;
  const std::shared_lock lock(mutex_);
  if (database_ != nullptr) database_->GetApproximateSizes(&range, 1, &bytes);
  return bytes;
}

// The index as it was at one moment.
class LevelDbIndex::SnapshotIndex final : public base::KeyValueIndex, public base::AttemptableIndex {
 public:
  // The caller holds the index's lock.
  SnapshotIndex(const LevelDbIndex& index, const leveldb::Snapshot* snapshot, std::uint64_t view)
      : index_(index), snapshot_(snapshot), view_(view), opening_(index.openings_) {}
  ~SnapshotIndex() override {
    const std::shared_lock lock(index_.mutex_);
    if (!IsCurrent()) return;
    const std::scoped_lock snapshots_lock(index_.snapshots_mutex_);
    index_.snapshots_.erase(snapshot_);
    index_.database_->ReleaseSnapshot(snapshot_);
  }
  SnapshotIndex(const SnapshotIndex&) = delete;
  SnapshotIndex& operator=(const SnapshotIndex&) = delete;

  Result<std::optional<std::string>> Get(base::ByteView key) const override {
    if (ReadAttempt::is_running()) {
      // Writes, scans and background jobs use the disk while they hold LevelDB's mutex, so none of them may run.
      const std::unique_lock attempt(index_.snapshots_mutex_, std::try_to_lock);
      if (!attempt) return ReadAttempt::GiveUp();
      const std::unique_lock alone(index_.mutex_, std::try_to_lock);
      if (!alone || !IsCurrent() || !index_.environment_->IsIdle() || index_.write_buffer_->LargeValueFlag(key)) {
        return ReadAttempt::GiveUp();
      }
      return index_.Get(key, snapshot_);
    }
    const std::shared_lock lock(index_.mutex_);
    if (!IsCurrent()) return Lost();
    return index_.Get(key, snapshot_);
  }
  Result<void> Scan(base::ByteView prefix,
                    const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  Result<void> ScanFrom(base::ByteView prefix, base::ByteView start,
                        const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    const std::shared_lock lock(index_.mutex_);
    if (!IsCurrent()) return Lost();
    return index_.ScanFrom(prefix, start, visit, snapshot_, view_);
  }
  Result<void> ScanBackward(base::ByteView first, base::ByteView end,
                            const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    const std::shared_lock lock(index_.mutex_);
    if (!IsCurrent()) return Lost();
    leveldb::ReadOptions options;
    options.verify_checksums = true;
    options.snapshot = snapshot_;
    const LevelDbEnvironment::Reading reading(*index_.environment_);
    const std::unique_ptr<leveldb::Iterator> iterator(index_.database_->NewIterator(options));
    iterator->Seek(ToSlice(end));
    iterator->Valid() ? iterator->Prev() : iterator->SeekToLast();
    for (; iterator->Valid() && iterator->status().ok(); iterator->Prev()) {
      const base::ByteView key = ToView(iterator->key());
      if (key < first || !visit(key, ToView(iterator->value()))) break;
    }
    if (!iterator->status().ok()) return index_.Refused("scan", iterator->status());
    return {};
  }
  Result<void> Write(const base::IndexBatch& /*batch*/, bool /*sync*/) override {
    return Fail(ErrorCode::kInternal, "a snapshot of the index '{}' cannot be written to", index_.folder_);
  }

 private:
  bool IsCurrent() const { return index_.openings_ == opening_; }
  std::unexpected<base::Error> Lost() const {
    return Fail(ErrorCode::kUnavailable, "the index '{}' was reopened after a failed write: begin again",
                index_.folder_);
  }

  const LevelDbIndex& index_;
  const leveldb::Snapshot* const snapshot_;
  const std::uint64_t view_;
  const std::uint64_t opening_;
};

Result<std::unique_ptr<base::KeyValueIndex>> LevelDbIndex::TakeSnapshot() const {
  const auto lock = LockForReading();
  if (!lock) return std::unexpected(lock.error());
  if (database_ == nullptr) return Closed(folder_);
  const std::uint64_t view = empty_ranges_->finished_writes();
  const leveldb::Snapshot* const snapshot = database_->GetSnapshot();
  const std::scoped_lock snapshots_lock(snapshots_mutex_);
  snapshots_.insert(snapshot);
  return std::make_unique<SnapshotIndex>(*this, snapshot, view);
}

}  // namespace grapevine::runtime
