// Decides which of a Fabric peer's private records are purged or have expired, and removes them in a way that lets that
// peer go on (docs/internals/design.md#how-do-values-leave-fabrics-files). Internal to the library.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "datafolder/takeover/fabric_private_format.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::datafolder {

// The stores of a Fabric peer that does not run.
struct FabricStores {
  base::KeyValueIndex& sets;
  base::KeyValueIndex* state;  // It is null if the peer has no world state in LevelDB.
  bool uses_couchdb;
};

// Says when the records of a collection that were kept have to be examined again.
struct FabricExpiry {
  void Include(const FabricExpiry& other) {
    first_block = std::min(first_block, other.first_block);
    expires_with = std::min(expires_with, other.expires_with);
  }

  std::uint64_t first_block = UINT64_MAX;  // No set of an earlier block is left.
  std::uint64_t expires_with = UINT64_MAX;
};

// What a FabricRemoval has done.
struct FabricChanges {
  // The files may still have removed values under these keys.
  std::set<std::string> set_keys;
  std::set<std::string> state_keys;
  std::uint64_t values = 0;  // so many copies of values were removed
  std::map<privatestore::CollectionName, FabricExpiry> expiries;
  // These sets went as a whole although they had other values, which the Fabric peer must now fetch.
  std::vector<privatestore::SetPlace> withdrawn;
  // These sets stayed because they have a live value that the node lacks.
  std::vector<privatestore::SetPlace> spared;
};

// Examine records, and then call Write once. It borrows its arguments, and lives within one worker job. Calls block on
// the disk, and return the errors of the stores and of the chain.
class FabricRemoval {
 public:
  // `own` is the node's store, which has processed the blocks below `height`. `state` is a frozen view of `chain`.
  FabricRemoval(FabricStores stores, const std::string& channel, const privatestore::CommittedStore& own,
                committer::StateView& chain, const committer::StateView& state, std::uint64_t height)
      : stores_(stores), channel_(channel), own_(own), rights_(chain), state_(state), height_(height) {}

  // Takes a record of `pvtdataStore`, and ignores it unless it is a set.
  base::Result<void> ExamineSet(base::ByteView key, base::ByteView record);
  // Takes a private value of `stateLeveldb`.
  base::Result<void> ExamineValue(base::ByteView key, base::ByteView record);
  // Makes the removals durable. After a crash at any point the Fabric peer can start, and a repetition does the rest.
  base::Result<FabricChanges> Write();

 private:
  // The writes of a set, by what becomes of them.
  struct Verdict {
    std::set<std::string, std::less<>> removed;  // These are hashes of keys.
    std::uint64_t removed_values = 0;
    bool has_live_value = false;
    bool has_only_copy = false;  // The node lacks a live value.
  };

  base::Result<bool> IsPurged(const privatestore::SetPlace& place, base::ByteView key_hash) const;
  base::Result<std::optional<committer::HashedKey>> FindLive(const privatestore::CollectionName& collection,
                                                             base::ByteView key_hash, base::ByteView value) const;
  base::Result<std::uint64_t> FindEnd(const privatestore::CollectionName& collection, std::uint64_t block);
  bool HasPassed(std::uint64_t end) const { return end != 0 && end < height_; }
  void NoteExpiry(const privatestore::CollectionName& collection, std::uint64_t first_block, std::uint64_t end);
  base::Result<void> FindLiveValues(const FabricPrivateSet& set, Verdict& verdict) const;
  base::Result<void> Remove(const FabricPrivateSet& set, const Verdict& verdict, bool has_expired);
  base::Result<void> RemoveWrite(const privatestore::SetPlace& place, base::ByteView key, bool has_expired);
  base::Result<void> MarkAsMissing(const privatestore::SetPlace& place);

  const FabricStores stores_;
  const std::string& channel_;
  const privatestore::CommittedStore& own_;
  privatestore::RightsFinder rights_;
  const committer::StateView& state_;
  const std::uint64_t height_;
  base::IndexBatch set_changes_;
  std::set<std::string> removed_values_;        // These are keys of `stateLeveldb`.
  std::map<std::string, std::string> missing_;  // These are changed records of missing sets.
  FabricChanges changes_;
};

}  // namespace grapevine::datafolder
