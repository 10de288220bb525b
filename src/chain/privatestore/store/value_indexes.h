// The indexes of a channel's committed private data: by key, and by the fields that rich queries use
// (docs/internals/design.md#how-is-private-data-indexed). Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/sets/set_keys.h"

namespace grapevine::privatestore {

// Names an index. The default value is the index by key, which covers all collections.
struct IndexedCollection {
  CollectionName collection{};
  std::vector<std::string> columns{};

  bool is_by_key() const { return columns.empty(); }
  friend bool operator==(const IndexedCollection&, const IndexedCollection&) = default;
};

struct ValueCatalog {
  enum class Phase : std::uint8_t { kBuilding, kComplete, kRemoving };
  struct Index {
    IndexedCollection name{};
    Phase phase = Phase::kBuilding;
    std::string sort_version{};  // It is query::SortKeyVersion if there are columns.
    std::string next{};          // While the index is built, the sets before this place have their entries.
  };

  std::vector<Index> indexes{};  // The index by key is the first one. Removing it removes all.
  std::uint64_t min_height = 0;  // A world state of a lower height may need entries that were pruned.
};

// These ranges have deleted entries, which a compaction must erase.
struct IndexGarbage {
  // Beyond this number the ranges that are nearest to each other are joined.
  static constexpr std::size_t kMaxRanges = 1024;

  std::map<std::string, std::string> ranges{};  // Maps the first key of each range to its end. They do not overlap.

  void Add(KeyRange keys);
  void Add(const IndexGarbage& other);
};

struct IndexWork {
  bool has_more = false;
  bool has_removed = false;         // Entries of an unused index were deleted, and must leave the disk.
  std::vector<std::string> news{};  // These sentences are for the log.
};

// Writes the indexes for CommittedStore, which owns it. All changes go into the caller's batch, and PutCatalog must be
// called before that is written. After an error it must be loaded again. One thread at a time; calls block on the disk.
class ValueIndexes {
 public:
  // `prefix` is that of the channel's keys. The store must outlive this object.
  ValueIndexes(base::KeyValueIndex& store, std::string prefix) : store_(&store), prefix_(std::move(prefix)) {}

  base::Result<void> Load(bool has_sets);
  // Stops using the indexes, and has them built again.
  void Rebuild();
  void PutCatalog(base::IndexBatch& batch);

  void Add(const SetPlace& place, base::ByteView rwset, base::IndexBatch& batch);
  // Deletes the entries of the keys that go, or of all keys if `goes` is empty.
  void Remove(const SetPlace& place, base::ByteView rwset, const KeyTest& goes, base::IndexBatch& batch);
  // Has queries compare the entry that the set at `place` has for this key with the world state from now on.
  base::Result<void> Doubt(const SetPlace& place, base::ByteView key, base::IndexBatch& batch) const;
  // Gives pruned values their entries again if the missing set at `place` has these hashed writes of the same values.
  base::Result<void> Restore(const SetPlace& place, const std::vector<const state::KeyWrite*>& writes,
                             base::IndexBatch& batch);

  // Plans what PrivateData::KeepIndexes describes. `has_sets` tells whether there is anything to index.
  void Plan(const std::vector<IndexedCollection>& wanted, const std::function<bool(const CollectionName&)>& has_sets,
            IndexWork& work);
  // Does the next part of building or removing an index.
  base::Result<void> Continue(base::IndexBatch& batch, IndexWork& work);
  // Does the next part of deleting the entries that no state from the height `oldest_reader` on needs.
  base::Result<void> Prune(const committer::StateView& chain, std::uint64_t oldest_reader, base::IndexBatch& batch,
                           IndexWork& work);

  // Returns the first block that has a set which Prune has not compared with the world state, or UINT64_MAX.
  std::uint64_t FirstUncheckedBlock() const;
  // Returns ExactIndex::Fingerprint of the keys whose outdated entries wait for older readers, unless they are many.
  std::optional<std::vector<std::size_t>> ListOutdatedKeys() const;

  // Returns the ranges to compact since the last call. Pruned entries are among them once there are enough of them for
  // a store of `stored_bytes`.
  IndexGarbage TakeGarbage(std::uint64_t stored_bytes);
  void NoteGarbageEverywhere();

 private:
  using Phase = ValueCatalog::Phase;
  // No state of this height or above has the values that these sets gave to these keys.
  struct Outdated {
    std::uint64_t height = 0;
    std::map<SetPlace, std::set<std::string, std::less<>>> keys{};
    std::set<std::string> checked{};  // These records of kUncheckedKind go with the entries.
    std::size_t records = 0;
    std::set<std::string, std::less<>> key_hashes{};  // These are the hashes of `keys`.
    std::set<std::string> restored{};                 // The values with these PrunedValueKeys are needed again.
  };

  // Returns the columns of the indexes in which the sets of a collection have entries.
  std::vector<std::vector<std::string>> ColumnsOf(const SetPlace& place) const;
  // Returns nothing if no value was ever copied.
  std::optional<Phase> PhaseOfCopies() const;
  void AddEntries(const SetPlace& place, base::ByteView rwset, bool carries_values, base::IndexBatch& batch);
  void AddCopies(const SetPlace& place, base::ByteView rwset, base::IndexBatch& batch);
  void RemoveCopy(const SetPlace& place, base::ByteView key, IndexGarbage& garbage, base::IndexBatch& batch) const;
  void NoteUnchecked(const SetPlace& place, base::IndexBatch& batch);
  base::Result<void> BuildPart(const ValueCatalog::Index& leader, base::IndexBatch& batch, IndexWork& work);
  base::Result<void> IndexSet(const std::vector<std::vector<std::string>>& columns, const SetPlace& place,
                              base::ByteView rwset, base::IndexBatch& batch);
  base::Result<bool> RemovePart(const IndexedCollection& name, base::IndexBatch& batch, IndexWork& work);
  base::Result<bool> HasEntry(const SetPlace& place, base::ByteView key) const;
  base::Result<bool> FindOutdated(const committer::StateView& state, base::IndexBatch& batch);
  base::Result<void> CheckSet(const committer::StateView& state, const SetPlace& place,
                              const std::vector<base::ByteView>& keys, std::set<std::string>& seen, Outdated& outdated,
                              base::IndexBatch& batch);
  base::Result<void> DeleteOutdated(const Outdated& outdated, base::IndexBatch& batch);

  base::KeyValueIndex* store_;
  std::string prefix_;
  ValueCatalog catalog_;
  bool is_catalog_changed_ = false;
  std::string removed_to_;  // The removal of an index continues here. It is not stored, because it has a private key.
  std::uint64_t parts_built_ = 0;
  std::optional<std::string> unchecked_from_ = "";  // No unchecked set has a lower place. Nothing: there is none.
  std::string checked_to_;         // No set with a higher place was checked. It is empty until the first check.
  std::deque<Outdated> outdated_;  // These wait for older readers to end.
  IndexGarbage garbage_;
  IndexGarbage pruned_;
  std::uint64_t pruned_entries_ = 0;
};

}  // namespace grapevine::privatestore
