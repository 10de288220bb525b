// An ordered index on disk whose removed content can be made to leave the disk: RocksDB.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>

#include "base/files.h"

namespace rocksdb {
class DB;
class Status;
}  // namespace rocksdb

namespace grapevine::runtime {

// See base/files.h for the contract. RocksDB runs threads of its own for compaction and locks its folder against other
// processes.
class RocksDbIndex final : public base::KeyValueIndex {
 public:
  // Opens the database in `folder` or creates it; the folder's parent must exist. A damaged one is repaired. kIo if it
  // is open already.
  static base::Result<std::unique_ptr<RocksDbIndex>> Open(const std::string& folder);
  ~RocksDbIndex() override;

  // Whether something could not be read. Until Repair it stays so.
  bool is_damaged() const { return is_damaged_; }
  // Keeps what can be read, and changes base::kDamageMark. Takes as long as reading everything; other calls wait. After
  // a crash on the way the next Open goes on.
  base::Result<void> Repair();
  // Tells why it was repaired last, at Open or later; empty if it never was. Worth a line in the log.
  std::string repaired() const;

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView prefix,
                          const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  base::Result<void> ScanFrom(
      base::ByteView prefix, base::ByteView start,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override;
  // The write after a failed one opens the database anew: its log must not go on behind a torn record.
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override;
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override;

 private:
  explicit RocksDbIndex(std::string folder);
  // The caller holds the mutex, but at Open.
  base::Result<void> OpenDatabase();
  base::Result<void> RepairDatabase(std::string reason);

  std::unexpected<base::Error> Refused(const char* what, const rocksdb::Status& status) const;

  const std::string folder_;
  mutable std::atomic<bool> is_damaged_ = false;
  // Readers share it, opening anew excludes them.
  mutable std::shared_mutex mutex_;
  std::string repaired_;                   // guarded by mutex_
  std::unique_ptr<rocksdb::DB> database_;  // guarded by mutex_; null after a failed attempt to open it anew
  bool write_failed_ = false;              // guarded by mutex_
};

}  // namespace grapevine::runtime
