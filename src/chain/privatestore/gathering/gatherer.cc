#include "privatestore/gathering/gatherer.h"

#include <algorithm>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

#include "base/ascii.h"
#include "base/error_cause.h"
#include "committer/trusted_blocks.h"
#include "privatestore/gathering/block_step.h"
#include "privatestore/gathering/renewed_values.h"
#include "privatestore/gathering/store_comparison.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::ErrorCode;
using base::Result;

namespace {

// These are the stages of GatherProgress::snapshot_key.
constexpr ByteView kCopyingKeys = "copying";
constexpr ByteView kKeysCopied = "copied";

// A world state that is being rebuilt cannot tell which values later blocks renew, so expiry does not pass its height.
Result<bool> ExpireSets(CommittedStore& store, committer::StateView& chain, RightsFinder& rights, std::uint64_t next,
                        std::size_t max) {
  RenewedValues renewed(store, chain, rights);
  const std::uint64_t end = std::min(next, chain.height());
  return store.Expire(end - 1, max, [&](const SetPlace& place, ByteView rwset) {
    store.KeepExpired(place, rwset, renewed.state().height());
    return renewed.Find(place, rwset);
  });
}

// A damaged old block must not stop the private data of new ones. The work on it goes on after its repair.
Result<void> UnlessBlockIsDamaged(const base::Error& error) {
  return error.cause == base::ErrorCause::kBlockDamage ? Result<void>() : std::unexpected(error);
}

// Returns the height below which a Fabric peer has committed the blocks.
Result<std::uint64_t> ReadTakenOverHeight(const ledger::BlockReader& blocks) {
  auto trusted = committer::ReadTrustedHeight(blocks);
  if (!trusted || *trusted == 0) return trusted;  // A ledger that was joined again lacks the Fabric peer's values.
  GRAPEVINE_ASSIGN(const auto& note, blocks.ReadNote(committer::kContinuedBlocksNote));
  const std::uint64_t continued = base::ParseNumber<std::uint64_t>(note).value_or(0);
  if (continued <= *trusted) return trusted;
  GRAPEVINE_ASSIGN(const auto& last, blocks.index().FindEntry(continued - 1));
  return last ? continued : *trusted;
}

Result<std::vector<MissingSet>> DescribeAllMissing(
    const Result<std::vector<std::pair<SetPlace, MissingRecord>>>& records, committer::StateView& chain) {
  if (!records) return std::unexpected(records.error());
  RightsFinder finder(chain);
  std::vector<MissingSet> sets;
  for (const auto& [place, record] : *records) {
    GRAPEVINE_ASSIGN(const auto& rights, finder.Find({place.chaincode, place.collection}, place.block));
    sets.push_back(DescribeMissing(place, record, rights));
  }
  return sets;
}

}  // namespace

// This is where the passes stand that a restart begins again.
struct Gatherer::Passes {
  LedgerBinding binding;
  SnapshotSets snapshot;
  std::optional<ledger::BlockReader> blocks;
  std::optional<std::uint64_t> trusted_height{};
  std::optional<std::uint64_t> earlier_from{};  // Sets of an own earlier ledger may wait for blocks from here on.
  std::optional<StoreComparison> comparison{};  // It exists while the store is being compared.
};

Gatherer::Gatherer(base::KeyValueIndex& index, const std::string& channel, std::string organization,
                   TransientStore& pushed, PrivateDataLimits limits, std::optional<ledger::BlockReader> blocks)
    : store_(index, channel),
      organization_(std::move(organization)),
      pushed_(pushed),
      limits_(limits),
      index_(index),
      channel_(channel),
      passes_(std::make_shared<Passes>(Passes{.binding = {{index, channel}, blocks},
                                              .snapshot = {index, channel, organization_},
                                              .blocks = std::move(blocks)})) {}

void Gatherer::Reload() {
  store_.Reload();
  pushed_.Reload();
  imported_from_ = 0;
  passes_->binding.Reload();
  passes_->snapshot.Restart();
  passes_->comparison.reset();
}

GatherJob Gatherer::NewJob(committer::StateView& chain, base::WallTime now) {
  return {.store = store_,
          .pushed = pushed_,
          .imported = {index_, channel_},
          .imported_from = imported_from_,
          .binding = passes_->binding,
          .snapshot = passes_->snapshot,
          .organization = organization_,
          .chain = chain,
          .now = now};
}

Result<bool> Gatherer::Confirm(committer::StateView& chain) { return passes_->binding.Confirm(store_, chain); }

bool Gatherer::is_confirmed() const { return passes_->binding.is_confirmed(); }

// Hidden sets from before the snapshot come back first, or queries would lack rows that this peer has.
bool Gatherer::IsRestoringSnapshot() const {
  const std::optional<GatherProgress>& progress = store_.progress();
  return passes_->binding.has_earlier_sets() && progress->next == progress->first_block &&
         progress->older < progress->older_end;
}

std::uint64_t Gatherer::gathered_to() const {
  return !store_.progress() || IsRestoringSnapshot() ? 0 : store_.progress()->next;
}

std::uint64_t Gatherer::hidden_to() const { return passes_->binding.earlier_height(); }

std::uint64_t Gatherer::waiting_from() const {
  return hidden_to() > 0 ? std::min(imported_from_, gathered_to()) : imported_from_;
}

Result<bool> Gatherer::NoticeLoss(committer::StateView& chain, std::uint64_t noted, base::WallTime now) {
  GRAPEVINE_TRY(store_.Load());
  GRAPEVINE_ASSIGN(const auto& damage, store_.DamageMark());
  const std::optional<GatherProgress> known = store_.progress();
  const bool is_damaged = damage != (known ? known->damage : std::string());
  const bool is_behind = noted > (known ? std::max(known->next, known->lost_to) : 0);
  if (!is_damaged && !is_behind) return true;
  const std::uint64_t height = chain.height();
  if (height == 0) return true;
  if (is_damaged && height < std::max(noted, known ? known->next : 0)) return false;

  GatherProgress progress = known.value_or(GatherProgress{.next = height, .older = 0, .older_end = height});
  if (noted > 0 || !store_.uses().empty()) {  // else there was nothing
    if (progress.lost_to == 0) progress.lost_since = std::chrono::floor<std::chrono::seconds>(now);
    // The progress may have been lost with the values, and the note lags.
    progress.lost_to = std::max({progress.next, noted, height});
    GRAPEVINE_TRY(store_.ForgetAcceptedLosses());
  }
  const auto done = is_damaged ? Mend(chain, std::move(progress), damage) : store_.WriteProgress(progress);
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

// All blocks are looked at again: any of them may have had what is gone.
Result<void> Gatherer::Mend(committer::StateView& chain, GatherProgress progress, const std::string& damage) {
  progress.damage = damage;
  progress.Revisit(0);
  passes_->binding.Reload();
  GRAPEVINE_TRY(pushed_.KeepBareContent(chain.height()));
  GRAPEVINE_TRY(pushed_.Mend());
  RightsFinder finder(chain);
  return store_.Mend(
      [&](const SetPlace& place) -> Result<std::uint64_t> {
        GRAPEVINE_ASSIGN(const auto& rights, finder.Find({place.chaincode, place.collection}, place.block));
        return rights.ExpiresWith(place.block);
      },
      progress);
}

Result<void> Gatherer::EndLoss(bool is_in_vain) {
  if (!store_.progress()) return {};
  GatherProgress progress = *store_.progress();
  if (progress.lost_to == 0 || progress.next < progress.lost_to || progress.older < progress.older_end) return {};
  const bool is_complete = std::ranges::all_of(store_.uses(), [](const auto& use) { return use.second.missing == 0; });
  if (!is_complete && !is_in_vain) return {};
  progress.lost_to = 0;
  progress.lost_since = {};
  return store_.WriteProgress(progress);
}

Result<Gathered> Gatherer::Gather(committer::StateView& chain, base::WallTime now) {
  GRAPEVINE_TRY(store_.Load());
  const std::uint64_t height = chain.height();
  if (height == 0) return Gathered();
  GRAPEVINE_ASSIGN(const auto& is_confirmed, Confirm(chain));
  if (!is_confirmed) return Gathered{.missing = {}, .more = true};
  if (!store_.progress()) {
    // Readers take the blocks below `next` for complete, so no imported set may still wait there.
    GRAPEVINE_ASSIGN(const auto& imported, ImportedSets(index_, channel_).FindBlock(chain.first_block()));
    const std::uint64_t next = std::min(height, imported.value_or(height));
    store_.SetProgress({.next = next, .older = 0, .older_end = next});
  }
  GRAPEVINE_ASSIGN(const auto& has_own_ledger, passes_->binding.CompareLedgers(chain));
  if (has_own_ledger) passes_->earlier_from = 0;
  GatherJob job = NewJob(chain, now);
  // A comparison has work before the older blocks, and after them.
  for (const auto pass : {&Gatherer::LookAtNewBlocks, &Gatherer::LookAtSnapshot, &Gatherer::ContinueComparison,
                          &Gatherer::LookAtOlderBlocks, &Gatherer::ContinueComparison, &Gatherer::UsePassedImports,
                          &Gatherer::UseEarlierSets}) {
    GRAPEVINE_TRY((this->*pass)(job));
  }
  GRAPEVINE_ASSIGN(const auto& more_expire,
                   ExpireSets(store_, chain, job.rights, store_.progress()->next, limits_.max_purged));
  job.gathered.more = job.gathered.more || more_expire;
  return std::move(job.gathered);
}

Result<void> Gatherer::NoticeTakeOver() {
  if (!passes_->blocks || passes_->trusted_height) return {};
  GRAPEVINE_ASSIGN(const auto& height, ReadTakenOverHeight(*passes_->blocks));
  auto forgotten = height > 0 ? store_.ForgetTakeOverAcceptances(height) : Result<void>();
  if (forgotten) passes_->trusted_height = height;
  return forgotten;
}

Result<void> Gatherer::LookAtNewBlocks(GatherJob& job) {
  GatherProgress progress = *store_.progress();
  const std::uint64_t left = job.chain.height() - std::min(job.chain.height(), progress.next);
  const std::uint64_t end =
      progress.next + std::min<std::uint64_t>(left, IsRestoringSnapshot() ? 0 : limits_.max_gathered_blocks);
  GRAPEVINE_TRY(NoticeTakeOver());
  job.trusted_height = passes_->trusted_height.value_or(0);
  GRAPEVINE_TRY(job.binding.Mark(job.chain, end, progress));
  for (store_.SetProgress(progress); progress.next < end; store_.SetProgress(progress)) {
    BlockStep step(job);
    GRAPEVINE_TRY(step.Look(progress.next));
    ++job.gathered.blocks;
    ++progress.next;
    if (step.is_admitted()) progress.Revisit(0);
  }
  job.gathered.more = end < job.chain.height();
  return {};
}

// Only those blocks before the snapshot are looked at that have keys in it, or hidden sets.
Result<void> Gatherer::LookAtSnapshot(GatherJob& job) {
  GatherProgress progress = *store_.progress();
  const std::uint64_t end = std::min(job.chain.first_block(), progress.older_end);
  if (progress.older >= end) return {};
  if (progress.snapshot_key != kKeysCopied) {
    if (progress.snapshot_key != kCopyingKeys) job.snapshot.Restart();
    GRAPEVINE_ASSIGN(const auto& more, job.snapshot.CopyPart(store_, job.chain, job.rights, limits_.max_snapshot_keys));
    progress.snapshot_key = more ? kCopyingKeys : kKeysCopied;
    progress.older = 0;
    store_.SetProgress(progress);
    GRAPEVINE_TRY(store_.Write());
  }
  for (std::size_t keys = 0; progress.snapshot_key == kKeysCopied && keys < limits_.max_snapshot_keys;) {
    const auto proved = job.snapshot.FindBlock(progress.older);
    const auto hidden =
        proved && job.binding.has_earlier_sets() ? job.binding.earlier().FindBlock(progress.older) : proved;
    if (!hidden) return std::unexpected(hidden.error());
    const std::uint64_t block = std::min({proved->value_or(end), hidden->value_or(end), end});
    BlockStep step(job);
    GRAPEVINE_TRY(block < end ? step.Look(block) : Result<void>());
    keys += step.snapshot_keys();
    progress.older = std::min(block + 1, end);
    if (progress.older == end) {
      GRAPEVINE_TRY(BlockStep(job).UsePushedBeforeSnapshot());
      progress.snapshot_key.clear();
    }
    store_.SetProgress(progress);
  }
  job.gathered.more = job.gathered.more || progress.older < end;
  return {};
}

Result<void> Gatherer::LookAtOlderBlocks(GatherJob& job) {
  GatherProgress progress = *store_.progress();
  if (progress.older < job.chain.first_block()) return {};
  if (progress.is_comparing && !(passes_->comparison && passes_->comparison->has_compared_purges())) return {};
  // A world state that is being rebuilt has fewer blocks than were looked at.
  const std::uint64_t end = std::min(progress.older_end, job.chain.height());
  for (; progress.older < end && job.gathered.blocks < limits_.max_gathered_blocks; ++job.gathered.blocks) {
    BlockStep step(job);
    if (auto looked = step.Look(progress.older); !looked) return UnlessBlockIsDamaged(looked.error());
    if (step.needs_later_state()) return {};
    ++progress.older;
    store_.SetProgress(progress);
  }
  job.gathered.more = job.gathered.more || progress.older < end;
  return {};
}

Result<void> Gatherer::ContinueComparison(GatherJob& job) {
  const GatherProgress& progress = *store_.progress();
  std::optional<StoreComparison>& comparison = passes_->comparison;
  if (!progress.is_comparing) comparison.reset();
  if (!progress.is_comparing || job.chain.height() < progress.next) return {};
  if (!comparison) comparison.emplace(index_, channel_);
  if (comparison->has_compared_purges()) {
    return progress.older < progress.older_end ? Result<void>() : comparison->Finish(store_, job.chain);
  }
  const auto done = comparison->ComparePurges(store_, job.chain, limits_.max_gathered_blocks);
  if (!done) return UnlessBlockIsDamaged(done.error());
  job.gathered.more = true;
  return {};
}

// A snapshot proves only current values. The rest of an earlier ledger's sets returns when that ledger has turned out
// to be part of this chain.
Result<void> Gatherer::UseEarlierSets(GatherJob& job) {
  const GatherProgress& progress = *store_.progress();
  if (progress.older < std::min(job.chain.first_block(), progress.older_end)) return {};
  std::optional<std::uint64_t>& from = passes_->earlier_from;
  for (std::size_t sets = 0; from && sets < limits_.max_snapshot_keys;) {
    GRAPEVINE_ASSIGN(const auto& block, job.binding.earlier().FindBlock(*from));
    from.reset();
    if (block.value_or(UINT64_MAX) >= job.chain.first_block()) break;
    BlockStep step(job);
    GRAPEVINE_TRY(step.Look(*block));
    sets += step.snapshot_keys();
    from = *block + 1;
  }
  GRAPEVINE_ASSIGN(job.gathered.has_foreign_sets,
                   from || progress.older < progress.older_end ? false : job.binding.ForgetPassedLedgers(store_));
  job.gathered.more = job.gathered.more || from;
  return {};
}

Result<std::optional<std::uint64_t>> Gatherer::FindPassedImport(std::uint64_t height) {
  const GatherProgress& progress = *store_.progress();
  const std::uint64_t end = std::min(progress.next, height);
  if (imported_from_ >= end) return std::nullopt;
  GRAPEVINE_ASSIGN(auto&& block, ImportedSets(index_, channel_).FindBlock(imported_from_));
  imported_from_ = block.value_or(std::numeric_limits<std::uint64_t>::max());
  const bool is_ahead =
      imported_from_ >= end || (imported_from_ >= progress.older && imported_from_ < progress.older_end);
  return is_ahead ? std::nullopt : block;
}

// Such sets were missing here when they were imported, or their blocks are from before the ledger's snapshot.
Result<void> Gatherer::UsePassedImports(GatherJob& job) {
  for (std::size_t used = 0; used < limits_.max_gathered_blocks; ++used) {
    GRAPEVINE_ASSIGN(const auto& block, FindPassedImport(job.chain.height()));
    if (!block) return {};
    GRAPEVINE_TRY(BlockStep(job).Look(*block));
  }
  job.gathered.more = true;
  return {};
}

Result<Gathered> Gatherer::LookAgain(committer::StateView& chain, const std::string& tx_id, base::WallTime now) {
  GRAPEVINE_TRY(store_.Load());
  const auto committed = chain.FindTransaction(tx_id);
  if (!committed && committed.error().code != ErrorCode::kNotFound) return std::unexpected(committed.error());
  if (!committed || !store_.progress() || committed->block >= store_.progress()->next) return Gathered();
  if (committed->block < chain.first_block()) return Gathered();
  GatherJob job = NewJob(chain, now);
  GRAPEVINE_TRY(BlockStep(job).Look(committed->block));
  return std::move(job.gathered);
}

Result<std::vector<bool>> Gatherer::Complete(committer::StateView& chain, std::span<const ReceivedSet> sets) {
  GRAPEVINE_TRY(store_.Load());
  GatherJob job = NewJob(chain, {});
  std::vector<bool> right;
  partial_.clear();
  std::set<SetPlace> places;
  for (const ReceivedSet& set : sets) {
    // A second copy of a set must find the first one.
    GRAPEVINE_TRY(places.insert(set.wanted.place).second ? Result<void>() : store_.Write());
    for (const wire::PrivateDataElement& older : set.older) {
      GRAPEVINE_TRY(BlockStep(job).ReceiveValues(set.wanted.place, PlaceOf(older.digest), older.rwsets[0]));
    }
    GRAPEVINE_ASSIGN(const auto& receipt, BlockStep(job).Receive(set.wanted.place, set.rwset));
    right.push_back(receipt == BlockStep::Receipt::kWhole);
    if (receipt == BlockStep::Receipt::kPartial) partial_.push_back(set.wanted.place);
    // A duplicate's set can arrive before that of the first transaction with its id, whose keys queries need.
    if (set.wanted.is_valid) continue;
    SetPlace first = set.wanted.place;
    if (const auto found = chain.FindTransaction(set.wanted.tx_id))
      std::tie(first.block, first.transaction) = std::pair(found->block, found->index);
    if (first == set.wanted.place) continue;
    places.insert(first);
    GRAPEVINE_TRY(store_.Write());
    GRAPEVINE_TRY(BlockStep(job).Receive(first, set.rwset));
  }
  GRAPEVINE_TRY(sets.empty() ? Result<void>() : store_.Write());
  return right;
}

Result<std::vector<MissingSet>> ListMissingSets(const CommittedReader& store, committer::StateView& chain,
                                                const std::optional<SetPlace>& after, std::size_t max) {
  return DescribeAllMissing(store.ListMissing(after, max), chain);
}

Result<std::vector<MissingSet>> ListLaterMissingSets(const CommittedReader& store, committer::StateView& chain,
                                                     const SetPlace& after, std::size_t max) {
  return DescribeAllMissing(store.ListLaterMissing(after, max), chain);
}

}  // namespace grapevine::privatestore
