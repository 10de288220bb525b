// Knows which sets are missing, who waits for each, and when it is asked for
// (docs/internals/design.md#the-path-of-private-data).
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "privatedata/waiting/prolonged_wait.h"
#include "privatestore/gathering/store_job.h"

namespace grapevine::privatedata {

// These peers and organisations may have missing sets.
struct Holders {
  std::set<wire::PkiId> endorsers;
  std::set<std::string> organizations;

  void Add(const privatestore::MissingSet& set) {
    endorsers.insert(set.endorsers.begin(), set.endorsers.end());
    organizations.insert(set.organizations.begin(), set.organizations.end());
  }
};

// A state machine without callbacks, timers or I/O: report an event, and carry out what Take returns. Only Advance,
// EndFleeting, NotFound, SetIncomplete and AcceptLoss end waits without data.
//
// A block's sets belong to its fetch until they are here, or `patience` is over. That time begins anew when an awaited
// set of the block, or of an earlier one, is stored. Later the rounds ask for them, and bring them back for an attempt.
// No fetch times out while its holders, or those of a later block, are alive behind a partition (see ProlongedWait).
//
// A set that expires or is purged during the wait leaves a gap: the states from its block up to its removal can never
// be whole, so these blocks are shown together. Fleeting sets, whose lifetime is within btlPullMargin, leave none,
// because on a busy channel their gaps would never end.
//
// An outage is a long wait. Fabric's peer stands still at its block, so nothing expires there. This peer keeps in
// memory what later blocks expire: listeners still get these sets.
class MissingTable {
 public:
  static constexpr base::SteadyTime kNever = base::SteadyTime::max();
  static constexpr base::Duration kShortestOutage = std::chrono::seconds(1);
  static constexpr base::Duration kCatchUpTime =
      std::chrono::seconds(10);  // An outage outlasts its wait, for listeners.
  // This many sets are read from the store at a time.
  static constexpr std::size_t kPageSets = 1000;

  // Says who waits for a set. A set belongs to its block's fetch in the first three states.
  enum class Wait : std::uint8_t {
    kBlock,      // The set is awaited: its block is not shown, and listeners wait too.
    kListeners,  // Only listeners of private data wait.
    kNobody,     // No application waits, but the set is retried until the timeout.
    kStandIn,    // The set is beyond max_missing, so a record without a chaincode waits for its whole block.
    kOver,       // The record lasts only for one attempt.
  };
  enum class Request : std::uint8_t {
    kUnread,   // Only the store can describe the set. A stand-in stays in this state.
    kDue,      // The set waits for room in the requester.
    kAsked,    // The requester has it.
    kResting,  // No peer gave it, and it waits for the next retry.
    kIdle,     // It is left to the rounds.
  };
  struct Record {
    privatestore::MissingSet set;
    Wait wait = Wait::kOver;
    Request request = Request::kIdle;
    bool is_first = false;  // The attempt is the first since the set went missing, or since a member has come.
    bool is_fleeting = false;
    bool leaves_gap = false;
    base::SteadyTime since{};  // The attempt became due then.
  };

  struct EndedFetch {
    std::uint64_t block = 0;
    base::Duration duration{};
    std::size_t found = 0;
    std::vector<privatestore::MissingSet> missing{};
  };
  struct Actions {
    std::vector<privatestore::MissingSet> ask{};     // Report each of these to NotFound or Received.
    std::vector<privatestore::SetPlace> overdue{};   // The store must not await these again after a restart.
    std::vector<EndedFetch> ended{};                 // These fetches are complete, or have timed out.
    std::vector<std::uint64_t> reconciled{};         // A set of each of these blocks has come after its fetch.
    bool has_changed = false;                        // A wait or a first attempt may have ended.
    bool owes_round = false;                         // A set was left out before any peer was asked for it.
    bool asks_chain_end = false;                     // Report the chain's height to SetChainEnd.
    base::SteadyTime deadline = kNever;              // Call Advance then.
    std::uint64_t outage = privatestore::kNoOutage;  // The present outage has begun at this block.
  };

  MissingTable(base::Duration patience, const privatestore::PrivateDataConfig& config,
               const privatestore::PrivateDataLimits& limits)
      : patience_(patience), config_(config), limits_(limits), prolonged_(patience) {}
  MissingTable(const MissingTable&) = delete;
  MissingTable& operator=(const MissingTable&) = delete;

  // Reports what a job of the store has found missing, stored or removed.
  void Update(const privatestore::StoreOutcome& outcome, base::SteadyTime now);
  // Reports a page of a round. The attempts of an owed round count as first ones.
  void Listed(std::vector<privatestore::MissingSet> sets, bool is_owed, base::SteadyTime now);
  // Reports the page that NextUnread has asked for, which is empty if it could not be read.
  void Read(std::vector<privatestore::MissingSet> sets, base::SteadyTime now);
  // Reports that the store has accepted a peer's answer for a set.
  void Received(const privatestore::SetPlace& place, base::SteadyTime now);
  // Reports that an attempt has not brought a set. `has_waited` tells that one of the peers was silent.
  void NotFound(const privatestore::SetPlace& place, std::size_t asked_peers, bool has_waited, base::SteadyTime now);
  // Sets the reachable holders. Call it before Advance and EndFleeting, and before NotFound if NeedsReached says so.
  void SetReached(Holders reached) { reached_ = std::move(reached); }
  // Ends the wait for fleeting sets whose holders are unreachable.
  void EndFleeting(base::SteadyTime now);
  void SetChainEnd(std::optional<std::uint64_t> height) { prolonged_.SetChainEnd(height); }
  // Sets the collections whose queries fail already, so that waiting longer would not help them.
  void SetIncomplete(std::set<privatestore::CollectionName> collections, base::SteadyTime now);
  // Ends the waits for the collection's sets of blocks below `end`, and the delay that they cause to other blocks.
  void AcceptLoss(const privatestore::CollectionName& collection, std::uint64_t end, base::SteadyTime now);
  void Advance(base::SteadyTime now);
  Actions Take();

  const Record* Find(const privatestore::SetPlace& place) const;
  bool NeedsReached(const privatestore::SetPlace& place) const;
  // Returns the place after which the store's missing sets should now be read upwards, if any.
  std::optional<privatestore::SetPlace> NextUnread(base::SteadyTime now) const;
  // Returns whether a set goes before the backlog.
  bool IsUrgent(const privatestore::SetPlace& place) const;
  bool IsPending(std::uint64_t block) const;
  // Returns the first awaited set of these transactions, both included, or null. Without `collection` any one counts.
  const privatestore::SetPlace* FindAwaited(const state::Version& first, const state::Version& last,
                                            const privatestore::CollectionName* collection = nullptr) const;
  // Returns whether a set of a block below `height` is in its first attempt.
  bool IsFetchingBelow(std::uint64_t height) const { return FirstBlock(kFirst) < height; }
  // Returns when an awaited set of a block below `end` has last arrived. Times older than `patience` may be forgotten.
  base::SteadyTime LastArrival(std::uint64_t end) const;
  // Returns the least height from this one on that is in no gap.
  std::uint64_t SkipGap(std::uint64_t height) const;
  const ProlongedWait& prolonged() const { return prolonged_; }
  // Returns how many sets are due or asked.
  std::size_t busy() const { return Busy(false) + Busy(true); }
  bool may_ask() const {
    return config_.reconciliation_enabled || config_.pull_retry_threshold > base::Duration::zero();
  }
  bool has_waits() const { return Count(kFetched) > 0; }

 private:
  friend struct MissingTableCheck;  // Tests derive all indexes again from the records.

  // Each group has an index that is sorted by place.
  enum Group : std::uint8_t {
    kFetched,   // These sets belong to the fetch of their block.
    kAwaited,   // Their block is not shown.
    kLasting,   // Listeners wait for them, and they are not fleeting.
    kFleeting,  // Listeners wait for them, but only briefly.
    kBeyond,    // A stand-in waits for them.
    kFirst,     // They are in their first attempt.
    kUnread,
    kDue,  // The last three states each have two groups. Add 1 for the urgent sets.
    kAsked = kDue + 2,
    kResting = kAsked + 2,
    kGroups = kResting + 2
  };
  struct Entry : Record {
    std::bitset<kGroups> groups{};  // These indexes have the record.
  };
  struct ByPlace {
    using is_transparent = void;
    bool operator()(const Entry* a, const Entry* b) const { return a->set.place < b->set.place; }
    bool operator()(const Entry* a, const privatestore::SetPlace& b) const { return a->set.place < b; }
    bool operator()(const privatestore::SetPlace& a, const Entry* b) const { return a < b->set.place; }
  };
  struct Fetch {
    base::SteadyTime since;
    base::SteadyTime renewed = since;  // This is its time in timeouts_.
    std::size_t found = 0;
    Holders holders{};
  };
  // The resting sets of the backlog, or the urgent ones, are retried together.
  struct Rest {
    base::SteadyTime began{};
    base::SteadyTime ends{};
    bool has_progress = false;  // The oldest asked set has arrived meanwhile.
  };

  static std::bitset<kGroups> GroupsOf(const Record& record);
  void File(Entry& entry);
  Entry* FindEntry(const privatestore::SetPlace& place) {
    return const_cast<Entry*>(static_cast<const Entry*>(Find(place)));
  }
  std::size_t Count(std::size_t group) const { return indexes_[group].size(); }
  std::size_t Busy(bool is_urgent) const { return Count(kDue + is_urgent) + Count(kAsked + is_urgent); }
  std::uint64_t FirstBlock(Group group, std::uint64_t from = 0) const;
  std::vector<Entry*> OfBlock(Group group, std::uint64_t block) const;

  void Add(const privatestore::MissingSet& set, bool is_new, bool is_described);
  Entry& BeginWait(const privatestore::MissingSet& set, const privatestore::SetPlace& place, bool is_new);
  void Offer(privatestore::MissingSet set, bool is_round, bool is_first);
  void MakeDue(Entry& entry, bool is_first);
  void Overtake(const privatestore::OvertakenSet& set);
  void Remove(const privatestore::SetPlace& place, bool has_arrived);
  bool EndAttempt(Entry& entry, std::size_t asked_peers);
  base::Duration RestTime(bool is_urgent) const;
  void EndWait(Entry& entry);
  void EndFetch(std::uint64_t block);
  bool Reaches(const Holders& holders) const;
  bool HasOnlyUnreachableEndorsers(const Entry& entry) const;
  base::SteadyTime NextTimeout() const;
  void FindOldestWait();
  void FindOutage(std::uint64_t oldest, base::Duration age);

  base::Duration patience_;
  privatestore::PrivateDataConfig config_;
  privatestore::PrivateDataLimits limits_;
  ProlongedWait prolonged_;
  base::SteadyTime now_{};
  Holders reached_;
  Actions actions_;

  std::map<privatestore::SetPlace, Entry> records_;
  std::array<std::set<Entry*, ByPlace>, kGroups> indexes_;  // Only File changes them.
  std::array<Rest, 2> rests_;
  std::optional<privatestore::SetPlace> read_to_;  // The pass over the unread sets has come so far.
  base::SteadyTime next_pass_ = base::SteadyTime::min();

  std::map<std::uint64_t, Fetch> fetches_;
  std::set<std::pair<base::SteadyTime, std::uint64_t>> timeouts_;
  std::map<std::uint64_t, base::SteadyTime> arrivals_;  // Later blocks have later times.
  std::map<std::uint64_t, std::uint64_t> gaps_;  // The height that ends a gap maps to its first block. None overlap.
  std::uint64_t oldest_wait_ = privatestore::kNoOutage;
  base::SteadyTime outage_from_ = kNever;  // The wait at that block becomes an outage then.
  std::deque<std::pair<std::uint64_t, base::SteadyTime>> past_outages_;  // Each has its block and its end.
};

}  // namespace grapevine::privatedata
