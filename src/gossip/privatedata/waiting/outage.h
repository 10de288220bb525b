// An outage is a long wait for private data. Fabric's peer stands still at the waiting block, so nothing expires there.
// This peer validates later blocks, and keeps in memory what they expire: listeners still get these sets, and a query
// fails instead of lacking their rows.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "base/executor.h"
#include "privatedata/store/reader_heights.h"

namespace grapevine::privatedata {

// Tells the readers at which block an outage has begun. One executor.
class Outage {
 public:
  // Shorter waits are part of ordinary fetching.
  static constexpr base::Duration kShortest = std::chrono::seconds(1);
  // An outage lasts this much longer than its wait, so that listeners can catch up.
  static constexpr base::Duration kCatchUpTime = std::chrono::seconds(10);

  Outage(base::Executor& executor, std::shared_ptr<ReaderHeights> readers)
      : executor_(executor), readers_(std::move(readers)) {}

  // Reports the oldest block that waits, or kNoOutage, and how long it has waited.
  void SetOldestWait(std::uint64_t block, base::Duration age);

 private:
  void Publish();

  base::Executor& executor_;
  std::shared_ptr<ReaderHeights> readers_;
  std::uint64_t oldest_ = kNoOutage;
  bool is_long_ = false;
  base::Handle timer_;
  std::deque<std::pair<std::uint64_t, base::Handle>> ended_;  // Each block has the timer that removes it.
};

}  // namespace grapevine::privatedata
