#include "privatedata/waiting/block_fetches.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/inspection.h"
#include "privatedata/gathering/block_step.h"
#include "privatedata/waiting/listener_waits.h"
#include "privatedata/waiting/outage.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::privatedata {

namespace {

// The most sets that a block's log line names.
constexpr std::size_t kMaxNamed = 10;
// A peer that has just started gets this long to find the holders of a fleeting set.
constexpr base::Duration kFleetingWait = std::chrono::seconds(3);

SetPlace StartOfBlock(std::uint64_t block) { return {block, 0, {}, {}}; }

bool HasSetOfBlock(const auto& sets, std::uint64_t block) {
  return sets.lower_bound(StartOfBlock(block)) != sets.lower_bound(StartOfBlock(block + 1));
}

}  // namespace

void Holders::Add(const MissingSet& set) {
  endorsers.insert(set.endorsers.begin(), set.endorsers.end());
  organizations.insert(set.organizations.begin(), set.organizations.end());
}

BlockFetches::BlockFetches(base::Environment environment, const std::string& channel, base::Duration patience,
                           std::function<void()> timed_out, std::size_t max_sets, FetchRules rules)
    : environment_(std::move(environment)),
      channel_(channel),
      patience_(patience),
      timed_out_(std::move(timed_out)),
      max_sets_(max_sets),
      durations_(environment_.metrics.GetTimeHistogram(
          "gossip_privdata_fetch_duration", "Seconds to fetch the missing private data of a block from peers",
          {{"channel", channel}})),
      rules_(std::move(rules)),
      listeners_(std::make_unique<ListenerWaits>(environment_.executor, patience,
                                                 [this, tell = timed_out_] {
                                                   UpdateOldestWait();
                                                   tell();
                                                 })),
      outage_(std::make_unique<Outage>(environment_.executor, rules_.readers)),
      listener_gauge_(environment_.metrics.GetGauge(
          "grapevine_private_listener_wait_block",
          "The shown block at which listeners for private data still wait, or 0", {{"channel", channel}})) {}

BlockFetches::~BlockFetches() { listener_gauge_.Set(0); }

void BlockFetches::Update(const StoreOutcome& outcome) {
  for (std::size_t i = 0; const MissingSet& set : outcome.gathered.missing) {
    Add(set, i++ < outcome.gathered.new_missing);
  }
  listener_wait_ = outcome.listener_wait.value_or(listener_wait_);
  LackingSets for_listeners;
  for (const auto& [place, record] : outcome.listed_missing) {
    // The wait begins anew, because a peer that is down or cannot store fetches nothing.
    if (record.is_awaited) Add(DescribeMissing(place, record, {}), /*is_new=*/true);
    if (!Has(place) && place.block >= listener_wait_) for_listeners.emplace(place, LackingSet{record.tx_id});
  }
  listeners_->Resume(std::move(for_listeners));
  for (const OvertakenSet& set : outcome.overtaken) Overtake(set);
  for (const SetPlace& place : outcome.found) {
    listeners_->Remove(place);
    if (Has(place) || !outcome.received.empty()) Found(place);
  }
  GRAPEVINE_INVARIANT(awaited_.size() <= sets_.size() && sets_.empty() == oldest_first_.empty());
  UpdateOldestWait();
  SetTimer();
}

void BlockFetches::Add(const MissingSet& set, bool is_new) {
  if (Has(set.place) || (!is_new && sets_.size() >= max_sets_)) return;
  const bool has_room = pending_.size() + fleeting_.size() < max_sets_;
  const SetPlace place = has_room ? set.place : StartOfBlock(set.place.block);
  Fetch& fetch = fetches_.try_emplace(place.block, Fetch{.since = environment_.executor.Now()}).first->second;
  oldest_first_.emplace(fetch.renewed, place.block);
  const bool is_fleeting =
      has_room && set.expires_with != 0 && set.expires_with - place.block - 1 <= rules_.config.pull_margin_blocks;
  const bool leaves_gap = is_new && set.is_valid && !is_fleeting && !rules_.config.waits_one_round;
  if (sets_.emplace(place, LackingSet{set.tx_id, leaves_gap}).second) ++fetch.missing;
  if (!is_new) return;
  fetch.holders.Add(set);
  (is_fleeting ? fleeting_ : pending_).insert(place);
  if (set.is_valid) awaited_.insert(place);
}

void BlockFetches::Overtake(const OvertakenSet& set) {
  const LackingSets& sets = Has(set.place) ? sets_ : listeners_->sets();
  const auto lacking = sets.find(set.place);
  // A removal is no arrival, so it must not restart the timeout.
  if (!set.has_rest) awaited_.erase(set.place);
  if (lacking == sets.end() || !lacking->second.leaves_gap) return;
  listeners_->NoteRemoved(set.place.block);
  std::uint64_t first = set.place.block;
  std::uint64_t end = set.whole_at;
  for (auto gap = gaps_.upper_bound(first); gap != gaps_.end() && gap->second < end; gap = gaps_.erase(gap)) {
    first = std::min(first, gap->second);
    end = std::max(end, gap->first);
  }
  gaps_.emplace(end, first);
}

std::uint64_t BlockFetches::SkipGap(std::uint64_t height) const {
  const auto gap = gaps_.upper_bound(height);
  return gap != gaps_.end() && gap->second < height ? gap->first : height;
}

// A gap is forgotten once no block before its end waits.
void BlockFetches::UpdateOldestWait() {
  const std::uint64_t listened = listeners_->sets().empty() ? kNoOutage : listeners_->sets().begin()->first.block;
  if (std::exchange(listener_wait_, listened) != listened) rules_.readers->SetListenerWait(listened);
  listener_gauge_.Set(listened == kNoOutage ? 0 : static_cast<std::int64_t>(listened));
  const std::uint64_t oldest = pending_.empty() ? listened : std::min(listened, pending_.begin()->block);
  gaps_.erase(gaps_.begin(), gaps_.upper_bound(awaited_.empty() ? oldest : std::min(oldest, awaited_.begin()->block)));
  listeners_->ForgetRemoved(gaps_.empty() ? kNoOutage : gaps_.begin()->second);
  const auto fetch = fetches_.find(oldest);
  base::Duration age = oldest == kNoOutage ? base::Duration::zero() : patience_;
  if (fetch != fetches_.end()) age = environment_.executor.Now() - fetch->second.since;
  outage_->SetOldestWait(gaps_.empty() ? oldest : std::min(oldest, gaps_.begin()->second), age);
}

bool BlockFetches::IsWanted(const SetPlace& place) const { return Has(place) || listeners_->sets().contains(place); }

bool BlockFetches::IsUrgent(const SetPlace& place) const {
  return (Has(place) || Has(StartOfBlock(place.block))) && IsPending(place.block);
}

bool BlockFetches::empty() const { return sets_.empty() && listeners_->sets().empty(); }

bool BlockFetches::IsPending(std::uint64_t block) const {
  return HasSetOfBlock(pending_, block) || HasSetOfBlock(fleeting_, block) || HasSetOfBlock(listeners_->sets(), block);
}

const SetPlace* BlockFetches::FindAwaited(const state::Version& first, const state::Version& last,
                                          const CollectionName* collection) const {
  for (auto set = awaited_.lower_bound(StartOfBlock(first.block)); set != awaited_.end() && set->block <= last.block;
       ++set) {
    const state::Version version{set->block, set->transaction};
    const bool matches =
        collection == nullptr || (set->chaincode == collection->first && set->collection == collection->second);
    if (set->chaincode.empty() || (matches && first <= version && version <= last)) return &*set;
  }
  return nullptr;
}

bool BlockFetches::EndRound(const MissingSet& set, const std::vector<wire::PkiId>& asked) {
  const auto were_all_asked = [&] {
    Holders holders;
    holders.Add(set);
    return rules_.reaches(holders);
  };
  const StoreConfig& config = rules_.config;
  bool has_ended = false;
  if (!Has(set.place)) {
    has_ended = IsWanted(set.place) && were_all_asked() && listeners_->Remove(set.place);
  } else if (!set.is_valid) {
    has_ended = (config.skips_invalid_transactions || were_all_asked()) && EndWait(set.place);
  } else if (config.waits_one_round || set.place.chaincode == validation::kLifecycleNamespace) {
    // Chaincodes run by the hashes of approvals, so only the queries of administrators need their values.
    has_ended = awaited_.erase(set.place) > 0;
  } else {
    has_ended = !asked.empty() && fleeting_.contains(set.place) && EndWait(set.place);
  }
  if (has_ended) UpdateOldestWait();
  return has_ended;
}

bool BlockFetches::EndFleeting() {
  if (rules_.config.waits_one_round) return false;  // Only listeners wait that long, as in earlier releases.
  const std::size_t before = fleeting_.size();
  for (auto set = fleeting_.begin(); set != fleeting_.end();) {
    const Fetch& fetch = fetches_.at(set->block);
    const bool ends = environment_.executor.Now() - fetch.since >= kFleetingWait && !rules_.reaches(fetch.holders);
    for (const auto end = fleeting_.lower_bound(StartOfBlock(set->block + 1)); set != end;) {
      const SetPlace place = *set++;
      if (ends) EndWait(place);
    }
  }
  UpdateOldestWait();
  return fleeting_.size() < before;
}

// Returns whether the set was pending.
bool BlockFetches::EndWait(const SetPlace& place) {
  awaited_.erase(place);
  if (pending_.erase(place) + fleeting_.erase(place) == 0) return false;
  overdue_.push_back(place);
  return true;
}

void BlockFetches::Found(const SetPlace& place) {
  if (sets_.erase(place) == 0) {
    if (awaited_.contains(StartOfBlock(place.block))) NoteArrival(place.block);
    ++reconciled_;
    reconciled_blocks_ = BlockRange::Around(reconciled_blocks_, {place.block, place.block});
    return;
  }
  pending_.erase(place);
  fleeting_.erase(place);
  if (awaited_.erase(place) > 0) NoteArrival(place.block);
  Fetch& fetch = fetches_.at(place.block);
  ++fetch.found;
  if (--fetch.missing == 0) End(place.block);
  UpdateOldestWait();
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
    UpdateOldestWait();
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
  LackingSets pending;
  for (std::size_t i = 0; i < fetch.missing; ++i) {
    const auto set = sets_.extract(sets_.lower_bound(StartOfBlock(block)));
    if (pending_.contains(set.key())) pending.emplace(set.key(), set.mapped());
    EndWait(set.key());
    if (i >= kMaxNamed) continue;
    sets += fmt::format("{}txID: {}, seq: {}, namespace: {}, collection: {}", sets.empty() ? "" : "; ",
                        set.mapped().tx_id, set.key().transaction, set.key().chaincode, set.key().collection);
  }
  if (!pending.empty()) listeners_->Add(std::move(pending), rules_.reaches(fetch.holders));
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
