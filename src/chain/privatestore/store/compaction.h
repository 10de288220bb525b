// Removed private data leaves the disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Erases the removed sets of `blocks` and the deleted `entries` from the disk, and blocks until that is done. Ranges
// that are at most `max_gap` blocks apart are compacted together. Any thread.
base::Result<void> CompactRemoved(base::KeyValueIndex& index, const std::string& channel,
                                  std::vector<BlockRange> blocks, std::uint64_t max_gap, const IndexGarbage& entries);

// Returns the gauge that is 1 while removed values of this kind may be on the disk.
base::Gauge& UnerasedGauge(const base::Environment& environment, const std::string& channel, const char* kind);

// An index keeps deleted content on the disk until that part of it is rewritten. It is done for many removals at once,
// and takes at most half of the time. One executor; the index must outlive the workers' jobs.
class Compaction {
 public:
  // Content that has expired is erased within about `expired_within`, and content that was never committed within that
  // time or an hour, whichever is longer. All other content is erased within about a minute.
  Compaction(base::Environment environment, base::KeyValueIndex& index, std::string channel,
             base::Duration expired_within = {});

  // The store has so many bytes in so many blocks. Removals that are far apart in a large store are compacted
  // separately.
  void SetSize(std::uint64_t bytes, std::uint64_t blocks);
  // Reports that content of these blocks and entries of the indexes were removed. A purge also erases what has expired,
  // because that may have values of its key.
  void Add(Removal cause, const std::vector<BlockRange>& blocks, const IndexGarbage& entries);
  // Nothing that was removed is on the disk, except in a copy that remembers it by itself.
  bool is_done() const { return !is_due() && !expired_ && !is_compacting_; }
  // Adds to the numbers that the log reports when the last purge has left the disk.
  void CountPurged(std::size_t keys, std::size_t values);
  // These return whether such values may still be on the disk, the copy included.
  bool has_purged() const { return std::ranges::any_of(erasures_, &Erasure::has_purged); }
  bool has_expired() const { return has_planned_round() || std::ranges::any_of(erasures_, &Erasure::has_expired); }

 private:
  // Removals whose erasure is reported together.
  struct Erasure {
    bool has_purged = false;
    bool has_expired = false;
    std::size_t keys = 0;
    std::size_t values = 0;
    std::optional<std::uint64_t>
        parts_left{};  // It is set once a pass has begun with them, and counts those of the copy.
  };
  struct Expired {
    std::vector<BlockRange> blocks{};
    IndexGarbage entries{};
    bool is_only_uncommitted = true;
    base::SteadyTime due{};
    base::Handle timer{};
  };

  bool is_due() const { return !garbage_.empty() || !entries_.ranges.empty(); }
  bool has_planned_round() const { return expired_ && !expired_->is_only_uncommitted; }
  Erasure& NextErasure();
  void ReportErased(std::uint64_t parts_left);
  void EraseExpired();
  void Schedule();
  void Work();

  base::Environment environment_;
  base::KeyValueIndex& index_;
  std::string channel_;
  std::vector<BlockRange> garbage_;
  std::uint64_t max_gap_ = UINT64_MAX;  // Ranges are joined if they are at most so many blocks apart.
  IndexGarbage entries_;
  bool pending_ = false;
  bool is_compacting_ = false;
  base::Duration expired_delay_;
  std::optional<Expired> expired_;  // This content is not due yet.
  bool is_copy_due_ = false;        // The next pass begins a round through the copy.
  std::uint64_t copy_parts_left_ = 0;
  std::deque<Erasure> erasures_;
  base::Gauge& purged_gauge_ = UnerasedGauge(environment_, channel_, "purged");
  base::Gauge& expired_gauge_ = UnerasedGauge(environment_, channel_, "expired");
  base::Duration pause_ = std::chrono::seconds(10);
  base::Handle step_;
};

}  // namespace grapevine::privatestore
