// The ordered index on disk: LevelDB, readable by Fabric's tools.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <shared_mutex>
#include <string>
#include <utility>

#include "base/files.h"

namespace leveldb {
class DB;
class Snapshot;
class Status;
}  // namespace leveldb

namespace grapevine::runtime {

class EmptyRanges;
class LevelDbEnvironment;
class LevelDbWriteBuffer;

// See base/files.h for the contract. LevelDB runs a thread of its own for compaction and locks its folder against other
// processes. All databases of the process share their cache and the bound on their write buffers.
class LevelDbIndex final : public base::KeyValueIndex {
 public:
  // What to do with a damaged database. With kDiscard and kReport, a bad record in the log costs only the batches from
  // there on.
  enum class Damage {
    kDiscard,  // throw it away and begin anew, because everything in it is rebuilt from the block files
    kRepair,   // keep what can be read
    kReport,   // nothing: the caller of Open decides
    kAsFabric  // skip damaged records of the log, which a power cut can leave, and report all other damage
  };

  // Opens the database in `folder` or creates it; the folder's parent must exist. See discarded() for damage. kIo if
  // it is open already.
  static base::Result<std::unique_ptr<LevelDbIndex>> Open(const std::string& folder, Damage damage = Damage::kDiscard);
  ~LevelDbIndex() override;

  // Tells why the content found at Open was thrown away or repaired; empty if it was not. Worth a line in the log.
  const std::string& discarded() const { return discarded_; }
  // Passes every later error of the disk to `report`, on the thread that meets it. Call it before the index is shared.
  void ReportErrorsTo(std::function<void(const base::Error&)> report) { report_ = std::move(report); }
  // Returns whether a call has failed with kCorrupt. With Damage::kDiscard, closing the index then discards it.
  bool is_damaged() const { return is_damaged_; }
  // Removes all content, also from a damaged database.
  base::Result<void> Discard();

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView prefix,
                          const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  base::Result<void> ScanFrom(
      base::ByteView prefix, base::ByteView start,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override;
  // The write after a failed one opens the database anew: LevelDB's log must not go on behind a torn record.
  // If that fails, every call tries again.
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override;
  base::Result<void> WriteEach(const base::IndexChanges& changes, bool sync) override;
  base::Result<std::unique_ptr<base::KeyValueIndex>> TakeSnapshot() const override;
  // Rewrites all tables that overlap the range. It also deletes the keys `first` and `end`, so neither may be in use.
  base::Result<void> Erase(base::ByteView first, base::ByteView end);
  // Returns about how many bytes of the tables have the keys of this range.
  std::uint64_t SizeOf(base::ByteView first, base::ByteView end) const;

 private:
  class SnapshotIndex;

  LevelDbIndex(std::string folder, Damage damage);
  // These need mutex_. A null snapshot means the current content, and `view` is as EmptyRanges takes it.
  base::Result<std::optional<std::string>> Get(base::ByteView key, const leveldb::Snapshot* snapshot) const;
  base::Result<void> ScanFrom(base::ByteView prefix, base::ByteView start,
                              const std::function<bool(base::ByteView key, base::ByteView value)>& visit,
                              const leveldb::Snapshot* snapshot, std::uint64_t view) const;
  base::Result<void> OpenDatabase();
  void CloseDatabase();
  leveldb::Status CheckLogs();
  base::Result<void> DestroyDatabase();
  // These lock mutex_.
  base::Result<void> OpenAfterFailure();
  base::Result<std::shared_lock<std::shared_mutex>> LockForReading() const;
  bool FlushWriteBuffer();

  std::unexpected<base::Error> Refused(const char* what, const leveldb::Status& status) const;

  const std::string folder_;
  const Damage damage_;
  std::string discarded_;
  std::function<void(const base::Error&)> report_;
  mutable std::atomic<bool> is_damaged_ = false;
  mutable std::atomic<bool> is_reader_opening_ = false;
  // Readers and writers share it, so that no long scan holds up a write; opening anew excludes them.
  mutable std::shared_mutex mutex_;
  std::unique_ptr<leveldb::DB> database_;  // guarded by mutex_; null after a failed attempt to open it anew
  bool write_failed_ = false;              // guarded by mutex_
  std::uint64_t openings_ = 0;             // guarded by mutex_
  mutable std::mutex snapshots_mutex_;     // locked after mutex_
  // The open snapshots of database_; guarded by snapshots_mutex_.
  mutable std::set<const leveldb::Snapshot*> snapshots_;
  const std::unique_ptr<EmptyRanges> empty_ranges_;
  const std::unique_ptr<LevelDbEnvironment> environment_;
  const std::unique_ptr<LevelDbWriteBuffer> write_buffer_;  // is destroyed first, because it calls this object
};

}  // namespace grapevine::runtime
