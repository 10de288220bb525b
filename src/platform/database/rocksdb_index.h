// An ordered index on disk whose removed content can be made to leave the disk: RocksDB.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>

#include "base/files.h"

namespace rocksdb {
class DB;
class Env;
class Status;
}  // namespace rocksdb

namespace grapevine::runtime {

class EmptyRanges;
class FailStopFiles;
class SyncedSequence;

// See base/files.h for the contract. RocksDB runs threads of its own for compaction and locks its folder against other
// processes. While the disk refuses, writes fail and reads go on; each write tries to open the database anew.
class RocksDbIndex final : public base::KeyValueIndex {
 public:
  // Opens the database in `folder` or creates it; the folder's parent must exist. A damaged one is repaired. kIo if it
  // is open already.
  static base::Result<std::unique_ptr<RocksDbIndex>> Open(const std::string& folder);
  ~RocksDbIndex() override;

  // Whether something could not be read. It stays so until Repair, or until the next Open.
  bool is_damaged() const { return is_damaged_; }
  // Keeps what can be read, and changes base::kDamageMark. Takes as long as reading everything; other calls wait. After
  // a crash on the way the next Open goes on.
  base::Result<void> Repair();
  // Tells why it was repaired last, at Open or later; empty if it never was. Worth a line in the log.
  std::string repaired() const;
  // Passes every later error of the disk to `report`, on the thread that meets it. Call it before the index is shared.
  void ReportErrorsTo(std::function<void(const base::Error&)> report) { report_ = std::move(report); }

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView prefix,
                          const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  base::Result<void> ScanFrom(
      base::ByteView prefix, base::ByteView start,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override;
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override;
  base::Result<void> ScanBackward(
      base::ByteView first, base::ByteView end,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override;
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override;
  std::uint64_t EstimateBytes(base::ByteView first, base::ByteView end) const override;

 private:
  enum class Access { kRead, kWrite };

  explicit RocksDbIndex(std::string folder);
  // Opens the database anew if a write has failed. It allows `access` as long as the caller holds the lock.
  base::Result<std::shared_lock<std::shared_mutex>> Use(Access access) const;
  // The caller holds the mutex, but at Open.
  base::Result<void> OpenDatabase(Access access) const;
  rocksdb::Status CheckLogs() const;
  base::Result<void> MarkDamage(rocksdb::DB& database, std::string reason) const;
  base::Result<void> RepairDatabase(std::string reason);

  std::unexpected<base::Error> Refused(const char* what, const rocksdb::Status& status) const;

  const std::string folder_;
  std::function<void(const base::Error&)> report_;
  const std::shared_ptr<FailStopFiles> files_;
  const std::unique_ptr<rocksdb::Env> environment_;
  mutable std::atomic<bool> is_damaged_ = false;
  // Readers share it, opening anew excludes them.
  mutable std::shared_mutex mutex_;
  mutable std::string repaired_;                   // guarded by mutex_
  mutable std::unique_ptr<rocksdb::DB> database_;  // guarded by mutex_; null after a failed attempt to open it anew
  mutable Access access_ = Access::kWrite;         // guarded by mutex_
  const std::unique_ptr<EmptyRanges> empty_ranges_;
  const std::unique_ptr<SyncedSequence> synced_;
};

}  // namespace grapevine::runtime
