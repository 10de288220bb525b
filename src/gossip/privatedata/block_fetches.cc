#include "privatedata/block_fetches.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/inspection.h"

namespace grapevine::privatedata {

namespace {

// The most sets that a block's log line names.
constexpr std::size_t kMaxNamed = 10;

}  // namespace

BlockFetches::BlockFetches(base::Environment environment, const std::string& channel, base::Duration patience,
                           std::function<void()> timed_out, std::size_t max_sets)
    : environment_(std::move(environment)),
      channel_(channel),
      patience_(patience),
      timed_out_(std::move(timed_out)),
      max_sets_(max_sets),
      durations_(environment_.metrics.GetTimeHistogram(
          "gossip_privdata_fetch_duration", "Seconds to fetch the missing private data of a block from peers",
          {{"channel", channel}})) {}

void BlockFetches::Update(const StoreOutcome& outcome) {
  for (std::size_t i = 0; const MissingSet& set : outcome.gathered.missing) {
    Add(set.place, set.tx_id, i++ < outcome.gathered.new_missing, set.is_valid);
  }
  for (const auto& [place, record] : outcome.listed_missing) {
    // The wait begins anew, because a peer that is down or cannot store fetches nothing.
    if (record.is_awaited) Add(place, record.tx_id, /*is_new=*/true, /*is_valid=*/true);
  }
  for (const SetPlace& place : outcome.found) {
    if (Has(place) || !outcome.received.empty()) Found(place);
  }
  GRAPEVINE_INVARIANT(awaited_.size() <= sets_.size() && sets_.empty() == oldest_first_.empty());
  SetTimer();
}

void BlockFetches::Add(SetPlace place, const std::string& tx_id, bool is_new, bool is_valid) {
  if (Has(place) || (!is_new && sets_.size() >= max_sets_)) return;
  if (pending_.size() >= max_sets_) place = {place.block, 0, {}, {}};
  Fetch& fetch = fetches_.try_emplace(place.block, Fetch{.since = environment_.executor.Now()}).first->second;
  oldest_first_.emplace(fetch.renewed, place.block);
  if (sets_.emplace(place, tx_id).second) ++fetch.missing;
  if (is_new) pending_.insert(place);
  if (is_new && is_valid) awaited_.insert(place);
}

bool BlockFetches::IsPending(std::uint64_t block) const {
  return pending_.lower_bound({block, 0, {}, {}}) != pending_.lower_bound({block + 1, 0, {}, {}});
}

const SetPlace* BlockFetches::FindAwaited(const state::Version& first, const state::Version& last,
                                          const CollectionName* collection) const {
  for (auto set = awaited_.lower_bound({first.block, 0, {}, {}}); set != awaited_.end() && set->block <= last.block;
       ++set) {
    const state::Version version{set->block, set->transaction};
    const bool matches =
        collection == nullptr || (set->chaincode == collection->first && set->collection == collection->second);
    if (set->chaincode.empty() || (matches && first <= version && version <= last)) return &*set;
  }
  return nullptr;
}

bool BlockFetches::EndRound(const MissingSet& set, bool waits_one_round) {
  return set.is_valid ? waits_one_round && awaited_.erase(set.place) > 0 : pending_.erase(set.place) > 0;
}

void BlockFetches::Found(const SetPlace& place) {
  if (sets_.erase(place) == 0) {
    ++reconciled_;
    reconciled_blocks_ = BlockRange::Around(reconciled_blocks_, {place.block, place.block});
    return;
  }
  pending_.erase(place);
  if (awaited_.erase(place) > 0) NoteArrival(place.block);
  Fetch& fetch = fetches_.at(place.block);
  ++fetch.found;
  if (--fetch.missing == 0) End(place.block);
}

void BlockFetches::NoteArrival(std::uint64_t block) {
  const base::SteadyTime now = environment_.executor.Now();
  arrivals_.erase(arrivals_.lower_bound(block), arrivals_.end());
  arrivals_.emplace(block, now);
  while (now - arrivals_.begin()->second > patience_) arrivals_.erase(arrivals_.begin());
}

base::SteadyTime BlockFetches::LastArrival(std::uint64_t end) const {
  const auto later = arrivals_.lower_bound(end);
  return later == arrivals_.begin() ? base::SteadyTime::min() : std::prev(later)->second;
}

// A set that has waited behind those of earlier blocks is not lost.
void BlockFetches::RenewOrEnd(std::uint64_t block) {
  Fetch& fetch = fetches_.at(block);
  const base::SteadyTime arrival = LastArrival(block + 1);
  if (arrival <= fetch.renewed) return End(block);
  oldest_first_.erase({std::exchange(fetch.renewed, arrival), block});
  oldest_first_.emplace(arrival, block);
}

void BlockFetches::SetTimer() {
  if (oldest_first_.empty()) return timer_.Reset();
  const auto left = [this] { return oldest_first_.begin()->first + patience_ - environment_.executor.Now(); };
  timer_ = environment_.executor.After(std::max(left(), base::Duration::zero()), [this, left] {
    while (!oldest_first_.empty() && left() <= base::Duration::zero()) RenewOrEnd(oldest_first_.begin()->second);
    const auto timed_out = timed_out_;  // The callback may destroy this object.
    SetTimer();
    timed_out();
  });
}

void BlockFetches::End(std::uint64_t block) {
  const Fetch fetch = fetches_.extract(block).mapped();
  oldest_first_.erase({fetch.renewed, block});
  durations_.Observe(environment_.executor.Now() - fetch.since);
  if (fetch.missing == 0) return;
  std::string sets;
  for (std::size_t i = 0; i < fetch.missing; ++i) {
    const auto set = sets_.extract(sets_.lower_bound({block, 0, {}, {}}));
    if (pending_.erase(set.key()) > 0) overdue_.push_back(set.key());
    awaited_.erase(set.key());
    if (i >= kMaxNamed) continue;
    sets += fmt::format("{}txID: {}, seq: {}, namespace: {}, collection: {}", sets.empty() ? "" : "; ", set.mapped(),
                        set.key().transaction, set.key().chaincode, set.key().collection);
  }
  if (fetch.missing > kMaxNamed) sets += fmt::format("; and {} more", fetch.missing - kMaxNamed);
  environment_.log.Warn(
      "channel {}: Could not fetch (or mark to reconcile later) {} eligible collection private write sets for block "
      "[{}] (0 from local cache, 0 from transient store, {} from other peers). Will commit block with missing private "
      "write sets:[{}]",
      channel_, fetch.missing + fetch.found, block, fetch.found, sets);
}

void BlockFetches::Settled() {
  if (reconciled_ == 0) return;
  environment_.log.Info(
      "channel {}: Reconciliation cycle finished successfully. {} private data sets of blocks {} to {} are here",
      channel_, std::exchange(reconciled_, 0), reconciled_blocks_->first, reconciled_blocks_->last);
  reconciled_blocks_.reset();
}

}  // namespace grapevine::privatedata
