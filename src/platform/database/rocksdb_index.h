// An ordered index on disk whose removed content can be made to leave the disk: RocksDB.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <stop_token>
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
  // Opens it likewise, but leaves a damaged one to Repair. Until then, the calls that meet the damage fail.
  static base::Result<std::unique_ptr<RocksDbIndex>> OpenUnrepaired(const std::string& folder);
  ~RocksDbIndex() override;

  // Returns whether a file is missing or has wrong bytes, until Repair or the next Open. An I/O error is no damage.
  bool is_damaged() const { return is_damaged_; }
  // Reads all tables from the disk, past the cache, and fails like a read of the damaged place. Other calls go on.
  // A damaged or missing log or manifest is replaced from memory.
  base::Result<void> Verify(const std::stop_token& stop = {});
  // Copies the readable records into a new database, changes base::kDamageMark, and sets the old files aside. Other
  // calls wait. After an error, a stop or a crash nothing is lost, and the next Repair or Open tries again.
  base::Result<void> Repair(const std::stop_token& stop = {});
  // Removes the files that were set aside, unless base::kDamageMark differs from `mark` by now.
  base::Result<void> RemoveSetAside(const std::string& mark);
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
  base::Result<void> WithLockedFolder(const std::function<base::Result<void>()>& change) const;
  rocksdb::Status CheckLogs() const;
  void NoteDamage(const std::string& reason) const;
  base::Result<void> MarkDamage(rocksdb::DB& database, std::string reason) const;

  std::unexpected<base::Error> Refused(const char* what, const rocksdb::Status& status) const;

  const std::string folder_;
  std::function<void(const base::Error&)> report_;
  const std::shared_ptr<FailStopFiles> files_;
  const std::unique_ptr<rocksdb::Env> environment_;
  mutable std::atomic<bool> is_damaged_ = false;
  mutable std::mutex damage_mutex_;
  mutable std::string damage_;  // guarded by damage_mutex_
  // Readers share it, opening anew excludes them.
  mutable std::shared_mutex mutex_;
  mutable std::string repaired_;                   // guarded by mutex_
  mutable std::unique_ptr<rocksdb::DB> database_;  // guarded by mutex_; null after a failed attempt to open it anew
  mutable Access access_ = Access::kWrite;         // guarded by mutex_
  const std::unique_ptr<EmptyRanges> empty_ranges_;
  const std::unique_ptr<SyncedSequence> synced_;
};

}  // namespace grapevine::runtime
