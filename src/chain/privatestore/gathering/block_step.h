// Compares a channel's private data store with one block. Internal to the library.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "privatestore/gathering/gatherer.h"
#include "privatestore/gathering/ledger_binding.h"
#include "privatestore/gathering/set_update.h"
#include "privatestore/gathering/snapshot_sets.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/store/imported_sets.h"
#include "validation/parsed_block.h"

namespace grapevine::privatestore {

base::Result<validation::ParsedBlock> ReadParsed(committer::StateView& chain, std::uint64_t number);
// Returns the purges of a block's valid transactions, in their order.
std::vector<KeyPurge> FindPurges(const validation::ParsedBlock& block);
MissingSet DescribeMissing(const SetPlace& place, const MissingRecord& record, const CollectionRights& rights);

// What the steps of one job share. All of it is borrowed.
struct GatherJob {
  CommittedStore& store;
  TransientStore& pushed;
  ImportedSets imported;
  std::uint64_t imported_from;  // No imported set waits for a lower block.
  LedgerBinding& binding;
  SnapshotSets& snapshot;
  const std::string& organization;
  committer::StateView& chain;
  base::WallTime now;
  RightsFinder rights{chain};
  Gathered gathered{};
  std::uint64_t trusted_height = 0;  // A Fabric peer has committed the blocks below it, and has done their waiting.
  std::optional<validation::ParsedBlock> received_block{};  // Received sets of one block follow each other.
};

// Each object serves one call. Every call but Receive writes its changes, and may be repeated with the same outcome.
// Calls block on the disk, and return the errors of the store and of the chain.
class BlockStep {
 public:
  explicit BlockStep(GatherJob& job) : job_(job), store_(job.store) {}

  // Settles each set of the block with the pushed, imported and earlier copies of it, and applies the block's purges.
  // The snapshot stands in for the blocks before the ledger's first one.
  base::Result<void> Look(std::uint64_t number);
  // Returns whether that block has admitted the organisation to a collection.
  bool is_admitted() const { return is_admitted_; }
  // Returns whether the block has a set of a collection of which the organisation is a former member, according to a
  // state that is being rebuilt. A later block may have admitted it again.
  bool needs_later_state() const { return needs_later_state_; }
  // Returns how many keys of the snapshot that block had.
  std::size_t snapshot_keys() const { return snapshot_keys_; }

  enum class Receipt : std::uint8_t { kWhole, kPartial, kWrong };
  // Takes the proved keys of a copy that another peer has sent. The caller must write the store's batch.
  base::Result<Receipt> Receive(const SetPlace& place, base::ByteView rwset);
  // Takes the current values that this peer lacks from an older set, which another peer has sent with the set `asked`.
  base::Result<void> ReceiveValues(const SetPlace& asked, const SetPlace& place, base::ByteView rwset);
  // Commits the pushed sets whose transactions are in the snapshot, if the world state tells their places. Removes
  // those that have no current value.
  base::Result<void> UsePushedBeforeSnapshot();

 private:
  base::Result<void> LookAtSnapshot(std::uint64_t number);
  base::Result<void> LookAtSnapshotSet(const SetPlace& place, SnapshotKeys keys, base::ByteView pushed = {});
  base::Result<void> LookAt(const validation::ParsedBlock& block, const CommittedSet& set, const SetPlace& place);
  base::Result<void> NoteIfRemovedSince(const SetPlace& place, bool is_over);
  base::Result<void> LoadWaiting(std::uint64_t number);
  base::Result<bool> OfferWaiting(SetUpdate& update, const SetPlace& place, bool is_over);
  base::Result<void> OfferRepeated(SetUpdate& update, const SetName& name, const SetPlace& place);
  base::Result<bool> UsePushed(const PushedSet& set);
  // Returns nothing if the block has no set at that place. The result borrows from the job's `received_block`.
  base::Result<std::optional<CommittedSet>> FindInBlock(const SetPlace& place);
  base::Result<void> TakeRenewed(const SetPlace& place, base::ByteView rwset);
  void SetAside(const SetPlace& place, const std::string& unproved);
  base::Result<void> RemoveStrays(std::uint64_t number);
  base::Result<void> Write();

  GatherJob& job_;
  CommittedStore& store_;
  std::set<SetName> names_;
  std::set<SetPlace> settled_;
  std::map<SetPlace, std::string> imported_;
  EarlierSetsByPlace earlier_;
  std::size_t snapshot_keys_ = 0;
  bool is_admitted_ = false;
  bool needs_later_state_ = false;
  bool has_sampled_ = false;
};

}  // namespace grapevine::privatestore
