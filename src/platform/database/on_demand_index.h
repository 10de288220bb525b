// An ordered index on disk whose folder appears with the first thing that is kept in it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "database/rocksdb_index.h"

namespace grapevine::runtime {

// See base/files.h for the contract. Opened by the first call that needs it, which takes longer. What is in it may be
// nowhere else: a database that turns out to be damaged is repaired by the next call, and keeps everything that is
// readable (base/damage_mark.h).
class OnDemandIndex final : public base::KeyValueIndex {
 public:
  // The folder's parent must exist by the first write.
  explicit OnDemandIndex(std::string folder) : folder_(std::move(folder)) {}

  // Opens what is there already; takes minutes if it was written with LevelDB. The text says what was damaged, and is
  // empty if nothing was. `stop` ends the move from LevelDB.
  base::Result<std::string> OpenExisting(std::stop_token stop = {});

  // Reads all that is there, and so finds damage before the data is needed; repairs it. For minutes if there are many
  // gigabytes; other calls go on. The text says what was damaged, and is empty if nothing was.
  base::Result<std::string> FindDamage(const std::stop_token& stop = {});

  // Passes every later error of the disk to `report`, on the thread that meets it. Call it before the index is shared.
  void ReportErrorsTo(std::function<void(const base::Error&)> report) { report_ = std::move(report); }

  // Whether OpenExisting has come to its end, a bad one too.
  bool IsOpen() const override { return is_open_; }
  base::Result<std::optional<std::string>> Get(base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView prefix,
                          const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override;
  base::Result<void> ScanFrom(
      base::ByteView prefix, base::ByteView start,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override;
  base::Result<void> ScanBackward(
      base::ByteView first, base::ByteView end,
      const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override;
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override;
  std::uint64_t EstimateBytes(base::ByteView first, base::ByteView end) const override;

 private:
  // Null if there is none and `create` is false. Never closed before this object is.
  base::Result<RocksDbIndex*> Open(bool create) const;

  const std::string folder_;
  std::function<void(const base::Error&)> report_;
  std::atomic<bool> is_open_ = false;
  mutable std::mutex mutex_;
  std::stop_token stop_;                             // guarded by mutex_
  mutable std::optional<base::Error> move_failure_;  // guarded by mutex_; it is tried again by the next process
  mutable std::unique_ptr<RocksDbIndex> index_;      // guarded by mutex_
};

}  // namespace grapevine::runtime
