// What the writer, the readers and the maintenance of one block store share across threads.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>

#include "base/handle.h"
#include "base/worker_lock.h"
#include "base/worker_shared.h"

namespace grapevine::ledger {

// The blocks that reads have found damaged.
class DamagedBlocks {
 public:
  // Further blocks are not remembered. The repair of their file or the next scrub finds them again.
  static constexpr std::size_t kMaxBlocks = 10'000;

  // Only workers call these. Add returns whether the block is new.
  bool Add(std::uint64_t number) {
    return Change([&](auto& numbers) { return numbers.size() < kMaxBlocks && numbers.insert(number).second; });
  }
  void Remove(std::uint64_t number) {
    Change([&](auto& numbers) { return numbers.erase(number) > 0; });
  }
  std::set<std::uint64_t> numbers() const {
    return numbers_.Read([](const auto& numbers) { return numbers; });
  }

  // Any thread may call these.
  std::size_t count() const { return count_; }
  std::uint64_t lowest() const { return lowest_; }
  std::uint64_t highest() const { return highest_; }

 private:
  bool Change(const std::function<bool(std::set<std::uint64_t>&)>& change) {
    return numbers_.Change([&](std::set<std::uint64_t>& numbers) {
      const bool has_changed = change(numbers);
      if (!numbers.empty()) {
        lowest_ = *numbers.begin();
        highest_ = *numbers.rbegin();
      }
      count_ = numbers.size();
      return has_changed;
    });
  }

  base::WorkerShared<std::set<std::uint64_t>> numbers_;
  std::atomic<std::size_t> count_ = 0;
  std::atomic<std::uint64_t> lowest_ = 0;
  std::atomic<std::uint64_t> highest_ = 0;
};

struct StoreSharing {
  // Only worker jobs take these locks, in this order.
  base::WorkerLock appending;  // guards the members of the BlockStore
  base::WorkerLock rewriting;  // is held while stored files or their index entries are changed
  base::WorkerLock replacing;  // is held while a repaired file and the index disagree; a failed read waits for it

  std::atomic<std::uint64_t> newest_file = 0;     // The files below this one are full.
  std::atomic<std::uint64_t> max_file_bytes = 0;  // See BlockFilesLimits.
  DamagedBlocks damaged;
  // A reader calls this for each new damaged block. The Ledger sets it before its first job, to post `on_damage`.
  std::function<void()> report_damage;
  base::Task on_damage;  // Only the executor uses it. It may be empty.
};

}  // namespace grapevine::ledger
