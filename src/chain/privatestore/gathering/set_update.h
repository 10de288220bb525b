// Brings one set of the store into agreement with the chain. Every value that becomes readable passes through here or
// has the set's committed hash. Internal to the library.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Call Load, offer all copies that there are, and call Finish. The store then has each key that the chain proves and
// has not purged, and the set counts as missing until it is whole.
//
// It borrows its arguments, and lives within one job. Changes go into the store's batch. Load and Finish return the
// errors of the store and of the chain.
class SetUpdate {
 public:
  // `committed` has no hash if it comes from a snapshot. `record` is stored if the set is missing. The purges from
  // `origin` on apply, which is before `place` only for a duplicate.
  SetUpdate(CommittedStore& store, committer::StateView& chain, const SetPlace& place, const SetPlace& origin,
            const CommittedSet& committed, MissingRecord& record)
      : store_(store), chain_(chain), place_(place), origin_(origin), committed_(committed), record_(record) {}

  // Reads the held set, and returns the part of it that the chain contradicts, which Finish removes.
  base::Result<std::string> Load();
  // Takes the proved keys of a copy.
  ComparedSet Offer(base::ByteView rwset);
  // Takes keys that an earlier ledger of this chain has proved.
  void AddProved(base::ByteView rwset);
  // Reports that the transaction has set the policies that this copy names, which a snapshot cannot prove.
  void NotePolicies(base::ByteView rwset);
  // Does the same for the word of another peer, which counts only for keys whose values are here.
  void NoteClaimedPolicies(base::ByteView rwset);
  // Has Finish delete a waiting copy by `removal`. It is erased from the disk unless the store keeps it.
  void Discard(base::ByteView copy, base::IndexBatch removal) { discarded_.emplace_back(copy, std::move(removal)); }
  // Returns whether there is a copy with the committed hash, so that no other one is needed.
  bool is_exact() const { return is_exact_; }

  enum class Outcome : std::uint8_t { kWhole, kIncomplete, kNewlyMissing };
  // A set that is not wanted does not become missing.
  base::Result<Outcome> Finish(bool is_wanted);

 private:
  struct PolicyKey {
    std::string key;
    bool is_trusted = false;
  };

  bool IsInWorldState(const SetEntry& entry);
  std::vector<const state::KeyWrite*> TakeExcusedPolicies();
  bool IsWhole(const std::vector<const state::KeyWrite*>& needed, const KeyTest& is_purged) const;
  bool IsExcused(const state::KeyWrite& write);
  void IndexKeys();

  CommittedStore& store_;
  committer::StateView& chain_;
  const SetPlace& place_;
  const SetPlace& origin_;
  const CommittedSet& committed_;
  MissingRecord& record_;
  std::optional<std::string> held_;
  std::optional<MissingRecord> missing_;
  std::string content_;
  std::map<std::string, PolicyKey, std::less<>> policy_keys_;  // These keys are sorted by their hashes.
  bool is_exact_ = false;
  std::vector<std::pair<base::ByteView, base::IndexBatch>> discarded_;
  base::Result<void> error_;  // A look-up that fails inside a test of keys leaves its error here.
};

}  // namespace grapevine::privatestore
