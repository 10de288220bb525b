// Keeps track of the private data that new blocks lack, for as long as clients wait for it. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/executor.h"
#include "privatedata/store_job.h"

namespace grapevine::privatedata {

// A set is awaited from when the store finds it missing until it is stored, or the timeout has passed. Reads
// expect it only while a peer may give it. One executor.
class AwaitedSets {
 public:
  // Further sets are not tracked one by one. All of their blocks' transactions then count as awaited until the timeout.
  static constexpr std::size_t kMaxSets = 200'000;

  // `executor` is borrowed. `timed_out` runs as an event of its own when sets are no longer awaited because of the
  // timeout, and may destroy this object.
  AwaitedSets(base::Executor& executor, base::Duration timeout, std::function<void()> timed_out,
              std::size_t max_sets = kMaxSets);

  // Takes note of what a job of the store has found missing, and what it has stored.
  void Update(const StoreOutcome& outcome, const StoreConfig& config = {});
  // Notes that no reachable peer has the set. Returns whether reads have expected it.
  bool GiveUp(const SetPlace& place);
  // Lets queries go on without the set. The read of a key could only fail without it, and expects it until GiveUp.
  void ReleaseQueries(const SetPlace& place);

  bool InBlock(std::uint64_t block) const { return blocks_.contains(block); }
  // These two ignore the sets of invalid transactions, which no client can read.
  bool InTransaction(std::uint64_t block, std::uint64_t index) const;
  // Returns whether reads expect a set of the transactions from `first` to `last`, both included.
  bool IsExpected(const CollectionName& collection, const state::Version& first, const state::Version& last) const;

 private:
  struct Block {
    base::SteadyTime until;
    std::map<SetPlace, bool> sets{};  // The value says whether the transaction is valid.
  };

  void Add(const SetPlace& place, bool is_valid, bool is_requested, base::SteadyTime until);
  void Remove(const SetPlace& place);
  void SetTimer();
  void RemoveOverdue();

  base::Executor& executor_;
  const base::Duration timeout_;
  const std::function<void()> timed_out_;
  const std::size_t max_sets_;
  std::map<std::uint64_t, Block> blocks_;  // Blocks are stored in order, so the first one times out first.
  std::size_t sets_ = 0;
  std::map<CollectionName, std::set<state::Version>> expected_;
  std::set<SetPlace> expected_by_keys_;     // Only a read of exactly such a set expects it.
  std::set<std::uint64_t> with_untracked_;  // These blocks lack further sets.
  base::Handle timer_;
};

}  // namespace grapevine::privatedata
