// Keeps listeners of private data waiting after a block's timeout, while a member that may have its data is
// unreachable. Fabric's peer gives up one block per timeout, and a listener never gets a set that its block lacked.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "base/executor.h"
#include "privatedata/waiting/block_fetches.h"

namespace grapevine::privatedata {

// Holds the sets of blocks whose timeout has passed, and gives up one block per timeout. One executor.
class ListenerWaits {
 public:
  // `given_up` runs in an event of its own, and may destroy this object.
  ListenerWaits(base::Executor& executor, base::Duration timeout, std::function<void()> given_up)
      : executor_(executor), timeout_(timeout), given_up_(std::move(given_up)) {}

  // Takes the sets of one block. It is given up at once if it is the first within a timeout, or if no block waits and
  // all members were asked.
  void Add(LackingSets sets, bool were_all_asked);
  // Takes the sets for which listeners have waited before a restart.
  void Resume(LackingSets sets);
  // Reports that a block's set has expired or was purged during its wait. Fabric's peer would still spend a timeout on
  // that block, so it keeps its turn until ForgetRemoved passes it.
  void NoteRemoved(std::uint64_t block);
  void ForgetRemoved(std::uint64_t end) { removed_.erase(removed_.begin(), removed_.lower_bound(end)); }
  // Returns whether the set was waited for.
  bool Remove(const SetPlace& place) { return sets_.erase(place) > 0; }
  const LackingSets& sets() const { return sets_; }

 private:
  void GiveUpFirst();
  void SetTimer();

  base::Executor& executor_;
  base::Duration timeout_;
  std::function<void()> given_up_;
  LackingSets sets_;
  std::set<std::uint64_t> removed_;
  base::SteadyTime next_ = base::SteadyTime::min();  // No block is given up before this time.
  base::Handle timer_;
};

}  // namespace grapevine::privatedata
