#include "privatestore/gathering/ledger_binding.h"

#include <algorithm>

#include "msp/block.h"

namespace grapevine::privatestore {

using base::ErrorCode;
using base::Result;

// Returns an empty hash if the block is damaged or not here.
Result<std::string> LedgerBinding::HashOf(committer::StateView& chain, std::uint64_t number) const {
  if (number < chain.first_block()) {
    const committer::SnapshotInfo* const snapshot = chain.beginning();
    return snapshot != nullptr && snapshot->last_block == number ? snapshot->last_block_hash : "";
  }
  GRAPEVINE_ASSIGN(const auto& entry, blocks_ ? blocks_->index().FindEntry(number) : std::nullopt);
  if (entry && !entry->header_hash.empty()) return entry->header_hash;
  const auto bytes = entry ? blocks_->Read(number) : chain.Read(number);
  const auto block = bytes ? msp::ParseBlock(*bytes) : std::unexpected(bytes.error());
  if (block) return block->header.Hash().ToString();
  if (bytes || block.error().code == ErrorCode::kCorrupt || block.error().code == ErrorCode::kNotFound) return "";
  return std::unexpected(block.error());
}

// Returns whether the ledger has so many blocks, validated or not.
Result<bool> LedgerBinding::Reaches(const committer::StateView& chain, std::uint64_t height) const {
  if (chain.height() >= height || !blocks_) return true;
  GRAPEVINE_ASSIGN(const auto& files, blocks_->index().FilesInfo());
  return files && !files->no_blocks && files->last_block + 1 >= height;
}

Result<bool> LedgerBinding::HasMarkedBlock(committer::StateView& chain, const GatherProgress& progress) const {
  auto reaches = Reaches(chain, std::max(progress.next, progress.marked_block + 1));
  if (!reaches || !*reaches || progress.marked_hash.empty()) return reaches;
  GRAPEVINE_ASSIGN(const auto& hash, HashOf(chain, progress.marked_block));
  return hash.empty() || hash == progress.marked_hash;
}

Result<void> LedgerBinding::Mark(committer::StateView& chain, std::uint64_t end, GatherProgress& progress) const {
  progress.first_block = chain.first_block();
  if (end == 0 || (end <= progress.marked_block + 1 && !progress.marked_hash.empty())) return {};
  GRAPEVINE_ASSIGN(auto&& hash, HashOf(chain, end - 1));
  if (hash.empty()) return {};
  progress.marked_block = end - 1;
  progress.marked_hash = std::move(hash);
  return {};
}

// Releases up to 0.5 did not name their last block. Unless the ledger contradicts such a store, it goes on serving
// while it is compared with all blocks.
Result<bool> LedgerBinding::Adopt(CommittedStore& store, committer::StateView& chain) const {
  GatherProgress progress = *store.progress();
  if (progress.next < chain.first_block()) return false;
  if (const auto checked = store.CheckSnapshot(chain); !checked) {
    return checked.error().code == ErrorCode::kInvalid ? Result<bool>(false) : std::unexpected(checked.error());
  }
  progress.Revisit(0);
  progress.is_comparing = true;
  Result<void> done = Mark(chain, progress.next, progress);
  if (done) done = store.WriteProgress(progress);
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

Result<void> LedgerBinding::BeginSettingAside(CommittedStore& store) const {
  const GatherProgress progress = *store.progress();
  GRAPEVINE_ASSIGN(auto&& samples, store.ListSamples(UINT64_MAX));
  EarlierLedger earlier{.height = std::max(progress.next, progress.marked_block + 1),
                        .purged_to = progress.is_searching() ? progress.older : progress.next,
                        .transactions = std::move(samples)};
  if (progress.first_block && earlier.height == progress.marked_block + 1) earlier.last_hash = progress.marked_hash;
  GRAPEVINE_ASSIGN(auto&& id, earlier_.AddLedger(earlier, store.batch()));
  // The note of the store's height would make the new beginning look like a loss.
  GRAPEVINE_TRY(blocks_ ? blocks_->WriteNote(kStoreHeightNote, "0\n") : Result<void>());
  // The next Load asks for the erasure of this range, and of the indexes, whose entries have private keys.
  store.LeaveGarbage(0);
  store.LeaveGarbage(earlier.height);
  store.SetProgress({.damage = progress.damage, .set_aside_as = std::move(id)});
  return store.Sync();
}

// Returns whether that was the last part.
Result<bool> LedgerBinding::SetAside(CommittedStore& store, committer::StateView& chain) {
  const std::uint64_t first = chain.first_block();
  GatherProgress progress{.next = first, .older = 0, .older_end = first, .damage = store.progress()->damage};
  store.ForgetUses();
  Result<void> done = earlier_.SetAsidePart(store.progress()->set_aside_as, cursor_, store.batch());
  if (done && cursor_.empty()) {
    done = Mark(chain, first, progress);
    if (done) done = store.WriteProgress(progress);
    store.Reload();
    if (done) done = store.Load();
  } else if (done) {
    done = store.Write();
  }
  return done ? Result<bool>(cursor_.empty()) : std::unexpected(done.error());
}

Result<bool> LedgerBinding::Confirm(CommittedStore& store, committer::StateView& chain) {
  GRAPEVINE_TRY(store.Load());
  const std::optional<GatherProgress>& progress = store.progress();
  if (progress && progress->first_block.value_or(chain.first_block()) != chain.first_block()) is_confirmed_ = false;
  if (is_confirmed_ && is_loaded_) return true;
  if (!is_confirmed_ && progress && progress->set_aside_as.empty()) {
    Result<bool> fits = HasMarkedBlock(chain, *progress);
    if (fits && *fits)
      fits = progress->first_block ? progress->first_block == chain.first_block() : Adopt(store, chain);
    if (!fits) return fits;
    GRAPEVINE_TRY(*fits ? Result<void>() : BeginSettingAside(store));
  }
  if (progress && !progress->set_aside_as.empty()) {
    if (auto is_done = SetAside(store, chain); !is_done || !*is_done) return is_done;
  }
  is_confirmed_ = true;
  const auto block = earlier_.FindBlock(0);
  GRAPEVINE_ASSIGN(auto&& ledgers, block ? earlier_.ReadLedgers() : std::unexpected(block.error()));
  has_earlier_sets_ = block->has_value();
  ledgers_.clear();
  for (auto& [id, ledger] : ledgers) ledgers_.emplace(id, Known{.ledger = std::move(ledger)});
  is_loaded_ = true;
  return true;
}

void LedgerBinding::Reload() {
  is_loaded_ = false;
  cursor_.clear();
}

// A snapshot that is later than the ledger's last block has no hash of that block, but has its transactions.
Result<bool> LedgerBinding::IsPartOf(committer::StateView& chain, EarlierLedger& ledger) const {
  GRAPEVINE_ASSIGN(const auto& hash,
                   ledger.last_hash.empty() ? Result<std::string>() : HashOf(chain, ledger.height - 1));
  if (!hash.empty()) return hash == ledger.last_hash;
  bool has_all = !ledger.transactions.empty();
  for (const std::string& id : ledger.transactions) {
    GRAPEVINE_ASSIGN(auto&& has, chain.HasTransaction(id));
    has_all = has_all && has;
  }
  if (has_all || chain.first_block() == 0 || chain.beginning() != nullptr) return has_all;
  // The chain of an embedding program need not describe its snapshot. Its sets are then used as they are.
  ledger.purged_to = chain.first_block();
  return true;
}

Result<bool> LedgerBinding::CompareLedgers(committer::StateView& chain) {
  bool has_found = false;
  for (auto& [id, known] : ledgers_) {
    if (known.relation != Relation::kUnknown || !chain.is_open() || chain.height() < known.ledger.height) continue;
    GRAPEVINE_ASSIGN(auto&& is_own, IsPartOf(chain, known.ledger));
    known.relation = is_own ? Relation::kOwn : Relation::kForeign;
    has_found = has_found || is_own;
  }
  return has_found;
}

const EarlierLedger* LedgerBinding::FindOwnLedger(const std::string& id) const {
  const auto found = ledgers_.find(id);
  return found != ledgers_.end() && found->second.relation == Relation::kOwn ? &found->second.ledger : nullptr;
}

std::uint64_t LedgerBinding::earlier_height() const {
  std::uint64_t height = 0;
  for (const auto& [id, known] : ledgers_) height = std::max(height, known.ledger.height);
  return has_earlier_sets_ ? height : 0;
}

Result<bool> LedgerBinding::ForgetPassedLedgers(CommittedStore& store) {
  for (auto at = ledgers_.begin(); at != ledgers_.end();) {
    if (at->second.relation == Relation::kUnknown || store.progress()->next < at->second.ledger.height) {
      ++at;
      continue;
    }
    GRAPEVINE_ASSIGN(const auto& block, earlier_.FindBlock(0));
    has_earlier_sets_ = block.has_value();
    // Another chain's record stays on the disk with its sets, because the peer may join that chain again.
    if (at->second.relation == Relation::kOwn || !has_earlier_sets_) {
      earlier_.RemoveLedger(at->first, store.batch());
      // An erasure frees the space of all earlier sets between its lowest and its highest block.
      store.LeaveGarbage(0);
      store.LeaveGarbage(at->second.ledger.height);
    }
    at = ledgers_.erase(at);
  }
  return ledgers_.empty() && has_earlier_sets_ && !std::exchange(has_reported_, true);
}

}  // namespace grapevine::privatestore
