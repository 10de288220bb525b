// Removed private data leaves the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "privatedata/store/committed_store.h"

namespace grapevine::privatedata {

// Erases the removed sets of `blocks` and the deleted `entries` from the disk, and blocks until that is done. Ranges
// that are at most `max_gap` blocks apart are compacted together. Any thread.
base::Result<void> CompactRemoved(base::KeyValueIndex& index, const std::string& channel,
                                  std::vector<BlockRange> blocks, std::uint64_t max_gap, const IndexGarbage& entries);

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
  // Content of sets of these blocks was removed.
  void Removed(const BlockRange& blocks);
  // Entries in these ranges of the indexes were deleted.
  void RemovedEntries(const IndexGarbage& entries);
  // Reports both with their cause. A purge also erases what has expired, because that may have values of its key.
  void Add(Removal cause, const std::vector<BlockRange>& blocks, const IndexGarbage& entries);
  // Nothing that was removed is on the disk, except in a copy that remembers it by itself.
  bool is_done() const { return !is_due() && !expired_ && !is_compacting_; }

 private:
  struct Expired {
    std::vector<BlockRange> blocks{};
    IndexGarbage entries{};
    bool is_only_uncommitted = true;
    base::SteadyTime due{};
    base::Handle timer{};
  };

  bool is_due() const { return !garbage_.empty() || !entries_.ranges.empty(); }
  bool has_planned_round() const { return expired_ && !expired_->is_only_uncommitted; }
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
  base::Duration pause_ = std::chrono::seconds(10);
  base::Handle step_;
};

}  // namespace grapevine::privatedata
