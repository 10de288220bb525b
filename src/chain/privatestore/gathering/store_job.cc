#include "privatestore/gathering/store_job.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>
#include <utility>

#include "privatestore/sets/committed_sets.h"
#include "privatestore/store/removed_sets.h"
#include "validation/parsed_block.h"

namespace grapevine::privatestore {

using base::Result;

namespace {

// A note is two syncs. An earlier copy that lacks less than this is completed all the same, without an alarm.
constexpr base::Duration kNotePause = std::chrono::seconds(10);
// So many records of missing sets are read at a time.
constexpr std::size_t kMaxListedMissing = 10'000;

// Lists the awaited sets from the oldest block on, which decides the shown height.
Result<std::vector<std::pair<SetPlace, MissingRecord>>> ListResumedSets(const CommittedReader& store, std::size_t max) {
  std::vector<std::pair<SetPlace, MissingRecord>> listed;
  for (SetPlace after{};;) {
    GRAPEVINE_ASSIGN(auto&& part, store.ListLaterMissing(after, kMaxListedMissing));
    if (part.empty()) return listed;
    after = part.back().first;
    for (auto& [place, record] : part) {
      // Beyond its bound, the table of missing sets has only one record for each block.
      const bool has_room = listed.size() <= max || listed.back().first.block != place.block;
      if (record.is_awaited && has_room) listed.emplace_back(std::move(place), std::move(record));
    }
  }
}

}  // namespace

// Drops sets that were pushed in the name of a transaction of these blocks and are not what it says. Blocks that cannot
// be read are left out: requesters get private data by its hash only.
std::size_t PrivateStore::DropWrongSets(std::uint64_t first, std::uint64_t end) {
  std::size_t dropped = 0;
  for (std::uint64_t number = first; number < end; ++number) {
    auto block = blocks_.Read(number);
    const auto parsed =
        block ? validation::ParsedBlock::Parse(std::move(*block)) : std::unexpected(std::move(block.error()));
    if (!parsed) continue;
    for (const validation::Transaction& transaction : parsed->transactions) {
      for (const CommittedSet& set : FindCommittedSets(transaction)) {
        const SetName name{std::string(transaction.id), std::string(set.chaincode), std::string(set.collection)};
        dropped += pushed_.Drop(name, set.hash).value_or(0);
      }
    }
  }
  return dropped;
}

void PrivateStore::ReadNote() {
  const std::string text = blocks_.ReadNote(kStoreHeightNote).value_or("");
  std::uint64_t height = 0;
  std::from_chars(text.data(), text.data() + text.size(), height);
  // The note has the height twice, so that damage shows. Earlier releases wrote it once.
  const std::string line = std::to_string(height) + "\n";
  noted_ = text == line || text == line + line ? height : 0;
}

// A missing note only means that a loss raises no alarm.
Result<void> PrivateStore::WriteNote(base::WallTime now) {
  CommittedStore& store = gatherer_.store();
  const bool is_recent = now >= noted_at_ && now - noted_at_ < kNotePause;
  if (is_recent || store.uses().empty() || store.progress()->next <= *noted_) return {};
  noted_at_ = now;
  const std::uint64_t height = store.progress()->next;
  GRAPEVINE_TRY(store.Sync());
  const std::string line = std::to_string(height) + "\n";
  if (blocks_.WriteNote(kStoreHeightNote, line + line)) noted_ = height;
  return {};
}

// A repair of the index can bring back removed sets. With a chain the gatherer notices that.
Result<void> PrivateStore::NoticeDamage() {
  GRAPEVINE_ASSIGN(auto&& mark, gatherer_.store().DamageMark());
  if (damage_mark_ && *damage_mark_ != mark) {
    GRAPEVINE_TRY(pushed_.Mend());
  }
  damage_mark_ = std::move(mark);
  return {};
}

Result<void> PrivateStore::DoWithChain(const StoreWork& work, StoreOutcome& outcome) {
  CommittedStore& store = gatherer_.store();
  store.SetExactIndex(work.exact);
  if (!gatherer_.is_confirmed() && (work.chain->height() == 0 || !work.chain->is_open())) return {};
  GRAPEVINE_ASSIGN(const auto& is_confirmed, gatherer_.Confirm(*work.chain));
  outcome.gathered.more = !is_confirmed;
  if (!is_confirmed) return {};
  GRAPEVINE_TRY(store.ContinueRemovedSets(work.removed));
  if (work.removed != nullptr) work.removed->SetOldestReader(work.oldest_reader, work.outage);
  if (!noted_) ReadNote();
  GRAPEVINE_ASSIGN(const auto& is_ready, gatherer_.NoticeLoss(*work.chain, *noted_, work.now));
  if (!is_ready) return {};
  GRAPEVINE_TRY(gatherer_.NoticeTakeOver());
  if (work.garbage_is_gone) store.GarbageIsGone();
  GRAPEVINE_TRY(store.EndWaits(work.overdue));
  for (const auto& [collection, end] : work.accepted) {
    Result<void> accepted = store.AcceptLoss(collection, end);
    if (accepted) accepted = store.Sync();
    if (!accepted) return accepted;
  }
  outcome.has_accepted = true;
  Gathered late;  // what the blocks of late pushes say
  for (const PushedSet& set : work.pushed) {
    GRAPEVINE_ASSIGN(auto&& looked, gatherer_.LookAgain(*work.chain, set.name.tx_id, work.now));
    std::ranges::move(looked.missing, std::back_inserter(late.missing));
    late.wrong += looked.wrong;
  }
  GRAPEVINE_ASSIGN(outcome.received, gatherer_.Complete(*work.chain, work.received));
  outcome.partial = gatherer_.TakePartial();
  const bool was_comparing = store.progress() && store.progress()->is_comparing;
  GRAPEVINE_ASSIGN(outcome.gathered, gatherer_.Gather(*work.chain, work.now));
  GRAPEVINE_TRY(gatherer_.EndLoss(work.loss_is_final));
  std::ranges::move(late.missing, std::back_inserter(outcome.gathered.missing));
  outcome.gathered.wrong += late.wrong;
  GRAPEVINE_ASSIGN(outcome.indexing, store.UpdateIndexes(*work.chain, work.indexes.get(), work.oldest_reader));
  store.PublishExactIndex(work.chain->height());
  if (was_comparing && !store.progress()->is_comparing) {
    outcome.indexing.news.emplace_back("the private data has been compared with all blocks");
  }
  // Blocks that are looked at again may still need the uncommitted sets, or contradict the marks of purges.
  if (const auto& seen = store.progress();
      work.sweep && seen && !seen->is_comparing && seen->older >= seen->older_end) {
    GRAPEVINE_TRY(pushed_.Sweep(outcome.sweep.emplace(*work.sweep), store, work.now));
  }
  auto reported = Report(outcome);
  return reported && store.progress() ? WriteNote(work.now) : reported;
}

Result<void> PrivateStore::Report(StoreOutcome& outcome) {
  CommittedStore& store = gatherer_.store();
  outcome.was_foreign = outcome.gathered.has_foreign_sets;
  if (gatherer_.hidden_to() > 0 && !std::exchange(has_reported_hidden_, true)) {
    outcome.indexing.news.push_back(
        fmt::format("the private data below height {} was stored with an earlier ledger; each value is used again once "
                    "this ledger proves it",
                    gatherer_.hidden_to()));
  }
  outcome.uses = store.uses();
  StoreChanges changes = store.TakeChanges();
  outcome.garbage_ranges = std::move(changes.garbage);
  outcome.index_garbage = std::move(changes.index_garbage);
  outcome.removal = changes.removal;
  outcome.purged_values = std::move(changes.purged);
  outcome.found = std::move(changes.found);
  outcome.arrived = std::move(changes.arrived);
  outcome.overtaken = std::move(changes.overtaken);
  if (!std::exchange(has_listed_missing_, true)) {
    GRAPEVINE_ASSIGN(outcome.listed_missing, ListResumedSets(store, max_missing_));
  }
  if (!store.progress()) return {};
  const GatherProgress& progress = *store.progress();
  outcome.gathered_to = gatherer_.gathered_to();
  if (progress.lost_to > 0) outcome.loss = StoreLoss{.end = progress.lost_to, .since = progress.lost_since};
  return {};
}

// The blocks that were not looked at, or not since damage, may still need what was pushed for them.
std::uint64_t PrivateStore::PurgeBelow(const StoreWork& work) {
  if (work.purge_below == 0 || !work.retention) return work.purge_below;
  CommittedStore& store = gatherer_.store();
  if (!store.Load()) return 0;  // another time
  const GatherProgress progress = store.progress().value_or(GatherProgress());
  const bool gathers = store.progress() || work.chain != nullptr;
  if (gathers && store.DamageMark() != progress.damage) return 0;
  if (!store.progress()) return work.purge_below;
  if (!gatherer_.is_confirmed()) return 0;
  const std::uint64_t next = progress.is_searching() ? progress.older : gatherer_.gathered_to();
  return std::min(work.purge_below, next - std::min(next, *work.retention));
}

StoreOutcome PrivateStore::Do(const StoreWork& work) {
  StoreOutcome outcome;
  outcome.health = work.chain == nullptr ? NoticeDamage() : gatherer_.store().Load();
  if (!outcome.health) {
    gatherer_.Reload();
    outcome.pushed.assign(work.pushed.size(), outcome.health);
    return outcome;
  }
  outcome.pushed = pushed_.Add(work.pushed);
  if (work.chain != nullptr) {
    outcome.health = DoWithChain(work, outcome);
    if (!outcome.health) {
      gatherer_.Reload();
      has_listed_missing_ = false;
    }
  } else {
    outcome.gathered.wrong = DropWrongSets(work.first_block, work.end_block);
  }
  const auto purged = pushed_.Purge(PurgeBelow(work));
  const auto has_garbage = purged ? pushed_.TakeGarbage(work.garbage_is_gone) : purged;
  if (!has_garbage && outcome.health) outcome.health = std::unexpected(has_garbage.error());
  // The erasure of any block includes the pushed sets.
  if (has_garbage.value_or(false)) {
    outcome.garbage_ranges.emplace_back();
    // Frequent restarts must not put the erasure off for ever.
    outcome.removal = std::max(outcome.removal, is_first_job_ ? Removal::kOther : Removal::kUncommitted);
  }
  is_first_job_ = false;
  if (gatherer_.is_confirmed()) outcome.waiting_from = gatherer_.waiting_from();
  outcome.more_to_purge = purged.value_or(false);
  outcome.pushed_use = pushed_.use();
  return outcome;
}

}  // namespace grapevine::privatestore
