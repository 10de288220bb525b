// An ordered index on disk whose folder appears with the first thing that is kept in it.
#pragma once

#include <atomic>
#include <chrono>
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
// readable (base/damage_mark.h). If the repair fails, the damaged database serves what it can until a later attempt.
class OnDemandIndex final : public base::KeyValueIndex {
 public:
  // The folder's parent must exist by the first write.
  explicit OnDemandIndex(std::string folder) : folder_(std::move(folder)) {}

  // Opens what is there already; takes minutes if it was written with LevelDB. The text says what was damaged, and is
  // empty if nothing was. `stop` ends the move from LevelDB, and all repairs. It repeats a failed repair at once.
  base::Result<std::string> OpenExisting(std::stop_token stop = {});

  // Reads all that is there, and so finds damage before the data is needed; repairs it. For minutes if there are many
  // gigabytes; other calls go on. The text says what was damaged, and is empty if nothing was.
  base::Result<std::string> FindDamage(const std::stop_token& stop = {});

  // A repair keeps the damaged files in this folder. RemoveSetAside is that of RocksDbIndex.
  std::string set_aside_folder() const;
  base::Result<void> RemoveSetAside(const std::string& mark);

  // Passes every later error of the disk to `report`, on the thread that meets it. Call it before the index is shared.
  void ReportErrorsTo(std::function<void(const base::Error&)> report) { report_ = std::move(report); }

  // Returns whether OpenExisting has ended, even with an error, and no repair is running.
  bool IsOpen() const override { return is_open_ && !is_repairing(); }
  bool is_repairing() const { return running_repairs_ > 0; }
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
  base::Result<RocksDbIndex*> OpenUnrepaired(bool create) const;
  base::Result<RocksDbIndex*> OpenAndRepair();
  base::Result<void> Repair(RocksDbIndex& index) const;

  const std::string folder_;
  std::function<void(const base::Error&)> report_;
  std::atomic<bool> is_open_ = false;
  mutable std::atomic<int> running_repairs_ = 0;
  mutable std::atomic<std::chrono::steady_clock::time_point> next_repair_{};
  mutable std::mutex mutex_;
  std::stop_token stop_;                             // guarded by mutex_
  mutable std::optional<base::Error> move_failure_;  // guarded by mutex_; it is tried again by the next process
  mutable std::unique_ptr<RocksDbIndex> index_;      // guarded by mutex_
};

}  // namespace grapevine::runtime
