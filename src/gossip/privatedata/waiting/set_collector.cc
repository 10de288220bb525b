#include "privatedata/waiting/set_collector.h"

#include <algorithm>
#include <utility>

#include "privatedata/waiting/awaited_sweep.h"

namespace grapevine::privatedata {

namespace {

constexpr base::Duration kFirstPause = std::chrono::seconds(1);
constexpr base::Duration kLastPause = std::chrono::seconds(60);
// Much that nobody has must not keep everybody busy: a round is a small part of the time.
constexpr int kPausesPerRound = 10;
constexpr std::size_t kPageSets = 1000;
// Rounds whose pauses are shorter may come before everybody is there.
constexpr base::Duration kPatience = std::chrono::seconds(16);
// Then a loss ends even if nobody is there who could be asked.
constexpr base::Duration kLongestLoneliness = std::chrono::hours(1);
// A peer may not find a set while it commits the block, so a round includes a second attempt after this pause.
constexpr base::Duration kCommitPause = std::chrono::milliseconds(100);

}  // namespace

SetCollector::SetCollector(const base::Environment& environment, Parts parts, const std::string& channel,
                           StoreConfig config, PrivateDataLimits limits)
    : environment_(environment),
      parts_(std::move(parts)),
      channel_(channel),
      config_(config),
      limits_(limits),
      reader_(parts_.index, channel),
      fetches_(environment_, channel, parts_.patience, [this] { EndWaits(); }, BlockFetches::kMaxSets,
               {.config = config, .reaches = std::bind_front(&SetCollector::Reaches, this), .readers = parts_.readers}),
      list_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_list_missing_duration",
                                                            "Seconds to list the missing private data of a block",
                                                            {{"channel", channel}})),
      round_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_reconciliation_duration",
                                                             "Seconds of one reconciliation", {{"channel", channel}})),
      requester_(
          environment_, parts_.gossip, channel, limits,
          {.received = [this](std::vector<ReceivedSet> sets, auto done) { Received(std::move(sets), std::move(done)); },
           .not_found = [this](const MissingSet& set, const std::vector<wire::PkiId>& asked) { NotFound(set, asked); },
           .is_awaited = [this](const SetPlace& place) { return fetches_.IsUrgent(place); }}),
      sweep_(std::make_unique<AwaitedSweep>(
          environment_, AwaitedSweep::Parts{reader_, parts_.chain, parts_.writer, fetches_, requester_},
          limits.max_wanted)),
      pause_(kFirstPause) {
  parts_.writer.OnOutcome([this](const StoreOutcome& outcome) { Update(outcome); });
  if (config_.reconciles) Wait();  // something may be missing since an earlier time
}

SetCollector::~SetCollector() = default;

void SetCollector::Update(const StoreOutcome& outcome) {
  is_gathering_ = outcome.gathered.more;
  fetches_.Update(outcome);
  for (const SetPlace& place : outcome.found) new_sets_.erase(place);
  for (const SetPlace& place : outcome.partial) requester_.NotePartial(place);
  if (outcome.listed_missing.empty() || config_.pull_time <= base::Duration::zero()) return;
  sweep_->Restart();
  Wait();
}

bool SetCollector::HasUnasked(std::uint64_t height) const {
  if (parts_.writer.health().is_failing()) return false;
  if (parts_.writer.gathered_to() < height || is_gathering_ || IsFetchingBelow(height)) return true;
  return config_.reconciles && parts_.writer.health().missing() > 0 &&
         (owes_round_ || is_owed_round_ || !std::ranges::includes(members_, requester_.FindReachable()));
}

void SetCollector::Ask(std::vector<MissingSet> sets) {
  if (requester_.KeepWhatFits(sets)) {
    owes_round_ = true;
    if (config_.pull_time > base::Duration::zero()) sweep_->Request();
  }
  is_in_vain_ = false;
  if (!config_.reconciles && config_.pull_time <= base::Duration::zero()) return;
  for (const MissingSet& set : sets) new_sets_.emplace(set.place, environment_.executor.Now());
  requester_.Ask(std::move(sets));
  has_news_ = true;
  Wait();
}

void SetCollector::NotFound(const MissingSet& set, const std::vector<wire::PkiId>& asked) {
  asked_[{set.place.chaincode, set.place.collection}].insert(asked.begin(), asked.end());
  is_alone_ = is_alone_ || asked.empty();
  if (requester_.size() == 0) fetches_.Settled();
  const auto first = new_sets_.extract(set.place);
  const bool is_quick = first && !asked.empty() && environment_.executor.Now() - first.mapped() < kFirstPause;
  if (fetches_.Has(set.place)) RetrySoon(set, is_quick ? kCommitPause : kFirstPause);
  if ((!is_quick && fetches_.EndRound(set, asked)) || first) EndWaits();
}

// The callback may destroy this object.
void SetCollector::EndWaits() {
  parts_.writer.EndWaits(fetches_.TakeOverdue());
  const auto changed = parts_.changed;
  changed();
}

// A member that has just returned counts only once it was asked again. Without a threshold no member is waited for.
bool SetCollector::Reaches(const Holders& holders) const {
  if (config_.pull_time <= base::Duration::zero()) return true;
  Holders left = holders;
  left.endorsers.erase(parts_.gossip.Self().pki_id);
  left.organizations.erase(parts_.gossip.organization());
  const std::set<wire::PkiId> reachable = requester_.FindReachable();
  for (const channel::ChannelMember& member : parts_.gossip.PeersOfChannel(channel_)) {
    if (!members_.contains(member.peer.pki_id) || !reachable.contains(member.peer.pki_id)) continue;
    left.endorsers.erase(member.peer.pki_id);
    left.organizations.erase(member.peer.organization);
  }
  return left.endorsers.empty() && left.organizations.empty();
}

// Clients wait for the data of new blocks, so its retries do not depend on the rounds, whose pauses may be long.
void SetCollector::RetrySoon(const MissingSet& set, base::Duration pause) {
  if (to_retry_.empty()) retry_ = environment_.executor.After(pause, [this] { Retry(); });
  to_retry_.emplace(set.place, set);
}

// Retries have room of their own, because data of later blocks does not restart their timeouts.
void SetCollector::Retry() {
  std::vector<MissingSet> sets;
  for (auto& [place, set] : std::exchange(to_retry_, {})) {
    if (!fetches_.Has(place)) continue;
    if (sets.size() == limits_.max_wanted) {
      sweep_->NoteDropped(place.block);
      break;
    }
    sets.push_back(std::move(set));
  }
  requester_.Ask(std::move(sets));
}

void SetCollector::AskAgain(std::vector<MissingSet> sets) {
  if (!config_.reconciles) std::erase_if(sets, [&](const MissingSet& set) { return !fetches_.IsWanted(set.place); });
  if (is_owed_round_) {
    for (const MissingSet& set : sets) new_sets_.emplace(set.place, environment_.executor.Now());
  }
  requester_.Ask(std::move(sets));
}

void SetCollector::Received(std::vector<ReceivedSet> sets,
                            std::move_only_function<void(const std::vector<bool>&)> done) {
  std::vector<SetPlace> places;
  for (const ReceivedSet& set : sets) places.push_back(set.wanted.place);
  parts_.writer.Complete(std::move(sets), [this, places = std::move(places),
                                           done = std::move(done)](const std::vector<bool>& right) mutable {
    if (right.empty()) is_in_vain_ = false;  // they may be right
    for (std::size_t i = 0; i < right.size(); ++i) {
      if (!right[i]) continue;
      is_in_vain_ = false;
      new_sets_.erase(places[i]);
      if (fetches_.Has(places[i])) fetches_.Found(places[i]);
    }
    done(right);
    if (requester_.size() == 0) fetches_.Settled();
  });
}

void SetCollector::Wait() {
  if (std::exchange(active_, true)) return;
  due_ = environment_.executor.Now() + pause_;
  step_ = environment_.executor.After(kFirstPause, [this] { Look(); });
}

bool SetCollector::HasNewMember() {
  std::set<wire::PkiId> members = requester_.FindReachable();
  for (const wire::PkiId& member : members) {
    if (!members_.contains(member)) requester_.AskAgain(member);
  }
  const bool has_new = !std::ranges::includes(members_, members);
  members_ = std::move(members);
  return has_new;
}

// The next page, once it is time for a round and there is room for more.
void SetCollector::Look() {
  const base::SteadyTime now = environment_.executor.Now();
  if (HasNewMember()) {
    owes_round_ = true;
    sweep_->Restart();
  }
  if (fetches_.EndFleeting()) ended_ = environment_.executor.After({}, [this] { EndWaits(); });
  if (!last_ && owes_round_) {
    due_ = now;
    is_in_vain_ = false;
  }
  auto chain = now >= due_ && requester_.size() + kPageSets <= limits_.max_wanted ? parts_.chain() : nullptr;
  if (chain == nullptr) {
    step_ = environment_.executor.After(kFirstPause, [this] { Look(); });
    return;
  }
  if (!last_) BeginRound(now);
  page_since_ = now;
  step_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [reader = reader_, chain = std::shared_ptr<CommittedChain>(std::move(chain)), last = last_] {
        return ListMissingSets(reader, *chain, last, kPageSets);
      },
      [this](base::Result<std::vector<MissingSet>> sets) { Listed(std::move(sets)); });
}

void SetCollector::BeginRound(base::SteadyTime now) {
  const auto& loss = parts_.writer.health().loss();
  if (loss && is_in_vain_ && requester_.size() == 0 && pause_ >= kPatience &&
      (!is_alone_ || environment_.executor.WallNow() - loss->since > kLongestLoneliness)) {
    parts_.writer.GiveUpLoss();
  }
  is_owed_round_ = std::exchange(owes_round_, false);
  has_news_ = false;
  is_in_vain_ = true;
  is_alone_ = false;
  since_ = now;
}

void SetCollector::Listed(base::Result<std::vector<MissingSet>> sets) {
  list_durations_.Observe(environment_.executor.Now() - page_since_);
  const bool is_empty = sets && sets->empty() && !last_ && !has_news_;
  const bool is_full = sets && sets->size() == kPageSets;
  if (is_full) last_ = sets->back().place;
  if (sets) {
    AskAgain(std::move(*sets));
  } else {
    is_in_vain_ = false;
    parts_.writer.Suspect();
  }
  if (is_full) return Look();
  last_.reset();
  active_ = is_owed_round_ = false;
  if (is_empty || (!config_.reconciles && fetches_.empty())) {
    pause_ = kFirstPause;
    asked_.clear();
    return;
  }
  const base::Duration round = environment_.executor.Now() - since_;
  round_durations_.Observe(round);
  pause_ = std::max(std::min(2 * pause_, kLastPause), kPausesPerRound * round);
  Wait();
}

}  // namespace grapevine::privatedata
