// Decides whether what a channel's private data store has derived from blocks is true for the present ledger
// (docs/internals/design.md#what-does-the-private-store-believe). Internal to the library.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "committer/state_view.h"
#include "ledger/block_store.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/earlier_sets.h"

namespace grapevine::privatestore {

// The Gatherer owns it, and one job at a time uses it. Calls block on the disk, and return the errors of the store and
// of the chain. Call Reload after an error.
class LedgerBinding {
 public:
  // `blocks` are the ledger's, whose validation may be behind. Without them, a block that the chain does not have yet
  // counts as confirmed.
  LedgerBinding(EarlierSets earlier, std::optional<ledger::BlockReader> blocks)
      : earlier_(std::move(earlier)), blocks_(std::move(blocks)) {}

  // Returns true once the store's progress is that of this ledger. If the ledger cannot confirm it, each call sets a
  // part of the store aside, and the progress then begins at the ledger's first block.
  base::Result<bool> Confirm(CommittedStore& store, committer::StateView& chain);
  bool is_confirmed() const { return is_confirmed_; }
  // Makes the progress name the block before `end`, unless it names a later one. Call it before anything is derived
  // from that block.
  base::Result<void> Mark(committer::StateView& chain, std::uint64_t end, GatherProgress& progress) const;
  void Reload();

  const EarlierSets& earlier() const { return earlier_; }
  // Returns false if there are certainly no earlier sets.
  bool has_earlier_sets() const { return has_earlier_sets_; }
  // Returns the height of the highest earlier ledger that the store has not caught up with, or 0.
  std::uint64_t earlier_height() const;
  // Compares the earlier ledgers that the chain has reached with it. Returns whether one more is part of this chain.
  base::Result<bool> CompareLedgers(committer::StateView& chain);
  // Returns the earlier ledger with this id if it is known to be part of this chain, or else null.
  const EarlierLedger* FindOwnLedger(const std::string& id) const;
  // Call this when the earlier sets below the store's progress were compared. Returns true once, if sets are left that
  // this chain will not prove.
  base::Result<bool> ForgetPassedLedgers(CommittedStore& store);

 private:
  enum class Relation : std::uint8_t { kUnknown, kOwn, kForeign };
  struct Known {
    EarlierLedger ledger;
    Relation relation = Relation::kUnknown;
  };

  base::Result<std::string> HashOf(committer::StateView& chain, std::uint64_t number) const;
  base::Result<bool> Reaches(const committer::StateView& chain, std::uint64_t height) const;
  base::Result<bool> HasMarkedBlock(committer::StateView& chain, const GatherProgress& progress) const;
  base::Result<bool> Adopt(CommittedStore& store, committer::StateView& chain) const;
  base::Result<void> BeginSettingAside(CommittedStore& store) const;
  base::Result<bool> SetAside(CommittedStore& store, committer::StateView& chain);
  base::Result<bool> IsPartOf(committer::StateView& chain, EarlierLedger& ledger) const;

  EarlierSets earlier_;
  std::optional<ledger::BlockReader> blocks_;
  bool is_confirmed_ = false;
  bool is_loaded_ = false;  // The fields below are valid only while this is true.
  std::string cursor_;
  bool has_earlier_sets_ = false;
  bool has_reported_ = false;
  std::map<std::string, Known> ledgers_;
};

}  // namespace grapevine::privatestore
