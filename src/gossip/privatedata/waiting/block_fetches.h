// Tracks the private data that blocks lack while applications wait for it, and logs the result. Internal to the
// library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "privatedata/gathering/store_job.h"

namespace grapevine::privatedata {

class ListenerWaits;
class Outage;

struct LackingSet {
  std::string tx_id;
  bool leaves_gap = false;
};
using LackingSets = std::map<SetPlace, LackingSet>;

// These peers and organisations may have missing sets.
struct Holders {
  std::set<wire::PkiId> endorsers;
  std::set<std::string> organizations;

  void Add(const MissingSet& set);
};

struct FetchRules {
  StoreConfig config{};
  // Returns whether each endorser, and a peer of each organisation, is reachable.
  std::function<bool(const Holders&)> reaches = [](const Holders&) { return true; };
  std::shared_ptr<ReaderHeights> readers = std::make_shared<ReaderHeights>();
};

// A block's sets belong to its fetch until they are here, or `patience` is over. What comes later is reconciled. The
// sets of new blocks are pending: listeners of private data wait for them. Those of valid transactions are also
// awaited: their block is not shown. The time begins anew when an awaited set of the block, or of an earlier one,
// arrives.
//
// A set that expires or is purged during the wait leaves a gap: the states from its block up to its removal can never
// be whole, so these blocks are shown together. Fleeting sets, whose lifetime is within btlPullMargin, leave none,
// because on a busy channel their gaps would never end. One executor.
class BlockFetches {
 public:
  // One entry without a chaincode stands for all further sets of a block, until its time is over.
  static constexpr std::size_t kMaxSets = 200'000;

  // `timed_out` runs in an event of its own, and may destroy this object.
  BlockFetches(base::Environment environment, const std::string& channel, base::Duration patience,
               std::function<void()> timed_out, std::size_t max_sets = kMaxSets, FetchRules rules = {});
  ~BlockFetches();
  BlockFetches(const BlockFetches&) = delete;
  BlockFetches& operator=(const BlockFetches&) = delete;

  // Takes note of what a job of the store has found missing, and what it has stored.
  void Update(const StoreOutcome& outcome);
  // Reports that a set is no longer missing.
  void Found(const SetPlace& place);
  // Reports that a round of asking has not brought the set. Returns whether that ends a wait.
  bool EndRound(const MissingSet& set, const std::vector<wire::PkiId>& asked);
  // Ends the wait for fleeting sets whose holders are unreachable. Returns whether there were any.
  bool EndFleeting();
  // Reports that nothing is being asked for now.
  void Settled();
  // Returns the pending sets whose time has ended since the last call.
  std::vector<SetPlace> TakeOverdue() { return std::exchange(overdue_, {}); }

  bool Has(const SetPlace& place) const { return sets_.contains(place); }
  // Returns whether the set belongs to a fetch, or listeners still wait for it.
  bool IsWanted(const SetPlace& place) const;
  // Returns whether the set belongs to the fetch of a pending block, even if there was no room for its own entry.
  bool IsUrgent(const SetPlace& place) const;
  std::size_t size() const { return sets_.size(); }
  bool empty() const;
  bool IsPending(std::uint64_t block) const;
  // Returns when an awaited set of a block below `end` has last arrived. Times older than `patience` may be forgotten.
  base::SteadyTime LastArrival(std::uint64_t end) const;
  // Returns the first awaited set of these transactions, both included, or null. Without `collection` any one counts.
  const SetPlace* FindAwaited(const state::Version& first, const state::Version& last,
                              const CollectionName* collection = nullptr) const;
  // Returns the least height from this one on that is in no gap.
  std::uint64_t SkipGap(std::uint64_t height) const;

 private:
  struct Fetch {
    base::SteadyTime since;
    base::SteadyTime renewed = since;  // This is its time in oldest_first_.
    std::size_t missing = 0;
    std::size_t found = 0;
    Holders holders{};
  };

  void Add(const MissingSet& set, bool is_new);
  void Overtake(const OvertakenSet& set);
  bool EndWait(const SetPlace& place);
  void UpdateOldestWait();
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
  LackingSets sets_;
  std::map<std::uint64_t, base::SteadyTime> arrivals_;  // Later blocks have later times.
  std::set<SetPlace> pending_;
  std::set<SetPlace> fleeting_;  // These are pending too, but not in pending_.
  std::set<SetPlace> awaited_;
  std::vector<SetPlace> overdue_;
  std::size_t reconciled_ = 0;  // sets since it was told last, and their blocks
  std::optional<BlockRange> reconciled_blocks_;
  base::Handle timer_;
  FetchRules rules_;
  std::map<std::uint64_t, std::uint64_t> gaps_;  // The height that ends a gap maps to its first block. None overlap.
  std::unique_ptr<ListenerWaits> listeners_;
  std::unique_ptr<Outage> outage_;
  std::uint64_t listener_wait_ = kNoOutage;  // The store has this block, or gets it with its next job.
  base::Gauge& listener_gauge_;
};

}  // namespace grapevine::privatedata
