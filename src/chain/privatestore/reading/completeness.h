// Tells whether a collection is complete in a world state: whether this peer has the value of each of its live keys
// (docs/develop/applications.md#incomplete-collections).
//
// Use these functions in workers' jobs. They block on the disk, and return the errors of the store and the state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "committer/state_view.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// What the store's records say about one collection, whether a loss is accepted or not.
struct CollectionGaps {
  // Returns whether the store has every set that its organisation is entitled to.
  bool is_empty() const { return missing_sets == 0 && !has_unseen(); }
  bool has_unseen() const { return unseen_first < unseen_end; }

  // This also counts the sets of later blocks and invalid transactions, and those that only delete.
  std::uint64_t missing_sets = 0;
  // Sets of these blocks may be absent without a record. The store has yet to look at them, or has removed their
  // records although the world state may still have their keys.
  std::uint64_t unseen_first = UINT64_MAX;
  std::uint64_t unseen_end = 0;
};

// Usually takes three reads, and does not look at the keys.
base::Result<CollectionGaps> FindGaps(const CommittedReader& sets, const committer::StateView& state,
                                      const CollectionName& collection);

// Returns whether the store has every set that has changed the collection up to this state, and removes values when
// the state does. An accepted loss counts as a gap. `sets` must have a guard.
base::Result<bool> HasEveryChange(const CommittedReader& sets, const committer::StateView& state,
                                  const CollectionName& collection);

// Counting each key once takes about 110 bytes for it.
inline constexpr std::uint64_t kMaxCountedLackingKeys = 100'000;

// The live keys of a collection that lack their values.
struct CollectionLoss {
  bool is_member = true;          // A collection of other organisations lacks nothing.
  std::uint64_t keys = 0;         // The count ends at kMaxCountedLackingKeys.
  std::uint64_t first_block = 0;  // These are the blocks in which the keys were last written.
  std::uint64_t last_block = 0;
  std::uint64_t accepted_end = 0;  // Losses below this block are accepted.
  bool is_counted = true;          // It is false if the keys of unseen blocks were left out.
  // Keys lack their values, and the acceptance covers all of them. A policy gives a key a later block than that of its
  // missing set, so this does not follow from the numbers above.
  bool is_accepted = false;
};

// The result of one walk through all missing sets, which saves a caller a walk for each collection.
struct MissingPlaces {
  GatherProgress progress;                                 // It was read before the walk.
  std::map<CollectionName, std::vector<SetPlace>> places;  // The newest block comes first.
};

// Reads all records of missing sets if the collection has one, unless they are `listed`. With `checks_unseen` it may
// also read the whole collection. `state` must be frozen, and `sets` must have a guard.
base::Result<CollectionLoss> CountLoss(const CommittedReader& sets, const committer::StateView& state,
                                       const CollectionName& collection, bool checks_unseen,
                                       const MissingPlaces* listed = nullptr);

// These missing sets of a collection are not accepted. They can stop listeners although they have no live key.
struct UnacceptedSets {
  std::uint64_t count = 0;
  std::uint64_t last_block = 0;
};
// Counts those of the blocks below `height`. It reads all records of missing sets since the acceptance, unless they are
// `listed`.
base::Result<UnacceptedSets> CountUnacceptedSets(const CommittedReader& sets, const CollectionName& collection,
                                                 std::uint64_t height, const MissingPlaces* listed = nullptr);

// Returns the block below which the collection's losses count as accepted.
base::Result<std::uint64_t> FindAcceptedEnd(const CommittedReader& sets, const CollectionName& collection);

// The keys that a query can return. An empty `end` stands for the end of the collection.
struct QueriedKeys {
  base::ByteView first{};
  base::ByteView end{};
};
// If more keys of a collection lack their values, no range is answered, because each looks up all their names.
inline constexpr std::size_t kMaxNamedLackingKeys = 1000;

// Fails with kUnavailable if the organisation is a member, a live key lacks its value, and that loss is not accepted,
// unless an older set shows that the key lies outside `range`. It remembers its verdicts, so that it usually takes one
// read at most. `state` must be frozen.
base::Result<void> CheckQueryMayAnswer(const CommittedReader& sets, const committer::StateView& state,
                                       const CollectionName& collection, const QueriedKeys& range = {});
// Returns those of the collections for which CheckQueryMayAnswer finds such a key.
base::Result<std::set<CollectionName>> FindIncomplete(const CommittedReader& sets, const committer::StateView& state,
                                                      const std::vector<CollectionName>& collections);
// Returns those of the collections from which later blocks have removed values that this state has, and that are not
// kept in memory. That happens after a restart, and beyond RemovedSets::kMaxBytes.
std::set<CollectionName> FindOvertaken(const CommittedReader& sets, const committer::StateView& state,
                                       const std::vector<CollectionName>& collections);

}  // namespace grapevine::privatestore
