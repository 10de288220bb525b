// Tracks the private data that blocks lack while applications wait for it, and logs the result. Internal to the
// library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "privatedata/store_job.h"

namespace grapevine::privatedata {

// A block's sets belong to its fetch until they are here, or `patience` is over. What comes later is reconciled. The
// sets of new blocks are pending: listeners of private data wait for them. Those of valid transactions are also
// awaited: their block is not shown. The time begins anew when an awaited set of the block, or of an earlier one,
// arrives. One executor.
class BlockFetches {
 public:
  // One entry without a chaincode stands for all further sets of a block, until its time is over.
  static constexpr std::size_t kMaxSets = 200'000;

  // `timed_out` runs in an event of its own, and may destroy this object.
  BlockFetches(base::Environment environment, const std::string& channel, base::Duration patience,
               std::function<void()> timed_out, std::size_t max_sets = kMaxSets);

  // Takes note of what a job of the store has found missing, and what it has stored.
  void Update(const StoreOutcome& outcome);
  // Reports that a set is no longer missing.
  void Found(const SetPlace& place);
  // Reports that a round of asking has not brought the set. Returns whether that ends a wait.
  bool EndRound(const MissingSet& set, bool waits_one_round);
  // Reports that nothing is being asked for now.
  void Settled();
  // Returns the pending sets whose time has ended since the last call.
  std::vector<SetPlace> TakeOverdue() { return std::exchange(overdue_, {}); }

  bool Has(const SetPlace& place) const { return sets_.contains(place); }
  bool empty() const { return sets_.empty(); }
  bool IsPending(std::uint64_t block) const;
  // Returns when an awaited set of a block below `end` has last arrived. Times older than `patience` may be forgotten.
  base::SteadyTime LastArrival(std::uint64_t end) const;
  // Returns the first awaited set of these transactions, both included, or null. Without `collection` any one counts.
  const SetPlace* FindAwaited(const state::Version& first, const state::Version& last,
                              const CollectionName* collection = nullptr) const;

 private:
  struct Fetch {
    base::SteadyTime since;
    base::SteadyTime renewed = since;  // This is its time in oldest_first_.
    std::size_t missing = 0;
    std::size_t found = 0;
  };

  void Add(SetPlace place, const std::string& tx_id, bool is_new, bool is_valid);
  void End(std::uint64_t block);
  void NoteArrival(std::uint64_t block);
  void SetTimer();
  void RenewOrEnd(std::uint64_t block);

  base::Environment environment_;
  std::string channel_;
  base::Duration patience_;
  std::function<void()> timed_out_;
  std::size_t max_sets_;
  base::Histogram& durations_;
  std::map<std::uint64_t, Fetch> fetches_;  // by block
  std::set<std::pair<base::SteadyTime, std::uint64_t>> oldest_first_;
  std::map<SetPlace, std::string> sets_;                // with the ids of their transactions
  std::map<std::uint64_t, base::SteadyTime> arrivals_;  // Later blocks have later times.
  std::set<SetPlace> pending_;
  std::set<SetPlace> awaited_;
  std::vector<SetPlace> overdue_;
  std::size_t reconciled_ = 0;  // sets since it was told last, and their blocks
  std::optional<BlockRange> reconciled_blocks_;
  base::Handle timer_;
};

}  // namespace grapevine::privatedata
