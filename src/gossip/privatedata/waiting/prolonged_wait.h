// Decides for how long blocks wait beyond pullRetryThreshold (docs/reference/serving.md#waiting-in-a-partition).
//
// An unreachable holder may be dead, or behind a partition. One that endorses a transaction of a later block is alive,
// so its data will come when the partition ends. Showing the blocks before that would only make queries fail.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "base/executor.h"
#include "privatestore/sets/missing_set.h"
#include "privatestore/sets/set_keys.h"

namespace grapevine::privatedata {

// MissingTable owns it. It is a state machine without callbacks, timers, I/O or errors.
class ProlongedWait {
 public:
  // The oldest block waits at most so many thresholds.
  static constexpr int kMaxThresholds = 10;
  // A peer gets this long to find the holders before they count as unreachable.
  static constexpr base::Duration kSearchTime = std::chrono::seconds(3);

  explicit ProlongedWait(base::Duration threshold) : threshold_(std::min(threshold, kLongestThreshold)) {}

  // Sets when the oldest waiting block has begun to wait, or that no block waits.
  void SetOldest(std::optional<base::SteadyTime> began, base::SteadyTime now);
  // Reports an awaited set that a round of asking has not brought, and whose endorsers are all unreachable. Its block
  // has waited `since` then. Returns true if the chain's end is needed: report that to SetChainEnd.
  bool NoteUnreachable(const privatestore::SetPlace& place, base::SteadyTime since, base::SteadyTime now);
  // Sets the chain's height. Without one, it is asked for again.
  void SetChainEnd(std::optional<std::uint64_t> height);
  // Sets the collections whose queries fail already. Their sets prolong no wait.
  void SetIncomplete(std::set<privatestore::CollectionName> collections);
  // Forgets what the collection's sets have shown so far.
  void Forget(const privatestore::CollectionName& collection) { signs_.erase(collection); }

  // Returns the time before which no wait ends by its timeout.
  base::SteadyTime end() const;
  // Returns the time beyond which the present wait is not prolonged.
  base::SteadyTime limit() const { return began_ ? *began_ + kMaxThresholds * threshold_ : base::SteadyTime::min(); }
  // Returns whether a set of this collection prolongs the wait.
  bool IsProlongedBy(const privatestore::CollectionName& collection, base::SteadyTime now) const;

 private:
  // Operators write "for ever" as a century, and ten of those would overflow.
  static constexpr base::Duration kLongestThreshold = std::chrono::years(1);

  base::Duration threshold_;
  std::optional<base::SteadyTime> began_;
  // Blocks have no time of their ordering, and a peer that catches up gets old ones late. So it asks for the chain's
  // height during the wait. The blocks from that height on were ordered after the wait began.
  std::uint64_t chain_end_ = 0;
  base::SteadyTime asked_ = base::SteadyTime::min();
  bool is_asking_ = false;
  std::set<privatestore::CollectionName> incomplete_;
  // This says when the newest block of a collection has come that shows an unreachable holder to be alive.
  std::map<privatestore::CollectionName, base::SteadyTime> signs_;
};

}  // namespace grapevine::privatedata
