#include "privatedata/waiting/set_collector.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "privatedata/waiting/missing_table.h"
#include "privatedata/waiting/rounds.h"

namespace grapevine::privatedata {

namespace {

void WarnOfFetch(const base::Logger& log, const std::string& channel, const MissingTable::EndedFetch& fetch) {
  constexpr std::size_t kMaxNamed = 10;
  std::string sets;
  for (std::size_t i = 0; i < std::min(fetch.missing.size(), kMaxNamed); ++i) {
    const privatestore::MissingSet& set = fetch.missing[i];
    sets += fmt::format("{}txID: {}, seq: {}, namespace: {}, collection: {}", i == 0 ? "" : "; ", set.tx_id,
                        set.place.transaction, set.place.chaincode, set.place.collection);
  }
  if (fetch.missing.size() > kMaxNamed) sets += fmt::format("; and {} more", fetch.missing.size() - kMaxNamed);
  log.Warn(
      "channel {}: Could not fetch (or mark to reconcile later) {} eligible collection private write sets for block "
      "[{}] (0 from local cache, 0 from transient store, {} from other peers). Will commit block with missing private "
      "write sets:[{}]",
      channel, fetch.missing.size() + fetch.found, fetch.block, fetch.found, sets);
}

}  // namespace

SetCollector::SetCollector(const base::Environment& environment, Parts parts, const std::string& channel,
                           const privatestore::PrivateDataConfig& config, privatestore::PrivateDataLimits limits)
    : environment_(environment),
      parts_(std::move(parts)),
      channel_(channel),
      config_(config),
      limits_(limits),
      table_(std::make_unique<MissingTable>(parts_.patience, config, limits)),
      rounds_(std::make_unique<Rounds>()),
      fetch_durations_(environment_.metrics.GetTimeHistogram(
          "gossip_privdata_fetch_duration", "Seconds to fetch the missing private data of a block from peers",
          {{"channel", channel}})),
      list_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_list_missing_duration",
                                                            "Seconds to list the missing private data of a block",
                                                            {{"channel", channel}})),
      round_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_reconciliation_duration",
                                                             "Seconds of one reconciliation", {{"channel", channel}})),
      requester_(environment_, parts_.gossip, channel, limits,
                 {.received = std::bind_front(&SetCollector::Received, this),
                  .not_found = std::bind_front(&SetCollector::NotFound, this),
                  .is_awaited = std::bind_front(&MissingTable::IsUrgent, table_.get())}) {
  parts_.writer.OnOutcome([this](const privatestore::StoreOutcome& outcome) { Update(outcome); });
  if (config_.reconciliation_enabled && rounds_->Start(Now()))
    LookLater();  // Sets may be missing since an earlier start.
}

SetCollector::~SetCollector() = default;

// If a wait has ended without its data, this calls the writer, and an observer that may destroy this object.
void SetCollector::Act() {
  MissingTable::Actions actions = table_->Take();
  for (const MissingTable::EndedFetch& fetch : actions.ended) {
    fetch_durations_.Observe(fetch.duration);
    if (!fetch.missing.empty()) WarnOfFetch(environment_.log, channel_, fetch);
  }
  reconciled_ += actions.reconciled.size();
  for (const auto block : actions.reconciled)
    reconciled_blocks_ = privatestore::BlockRange::Around(reconciled_blocks_, {block, block});
  if (reconciled_ > 0 && table_->busy() == 0) {
    environment_.log.Info(
        "channel {}: Reconciliation cycle finished successfully. {} private data sets of blocks {} to {} are here",
        channel_, std::exchange(reconciled_, 0), reconciled_blocks_->first, reconciled_blocks_->last);
    reconciled_blocks_.reset();
  }
  parts_.readers->SetOutage(actions.outage);
  if (actions.owes_round) rounds_->Owe();
  if (!actions.ask.empty()) requester_.Ask(std::move(actions.ask));
  if (actions.asks_chain_end && parts_.ask_chain_end) {
    chain_end_ = parts_.ask_chain_end([this](std::optional<std::uint64_t> height) { table_->SetChainEnd(height); });
  }
  if (actions.deadline == MissingTable::kNever) timer_.Reset();
  if (std::exchange(deadline_, actions.deadline) != actions.deadline && deadline_ != MissingTable::kNever) {
    timer_ = environment_.executor.After(std::max(deadline_ - Now(), base::Duration::zero()), [this] {
      deadline_ = MissingTable::kNever;
      FindReached();
      table_->Advance(Now());
      Act();
    });
  }
  if (!actions.has_changed) return;
  parts_.writer.EndWaits(actions.overdue);
  const auto changed = parts_.changed;
  changed();
}

void SetCollector::Update(const privatestore::StoreOutcome& outcome) {
  is_gathering_ = outcome.gathered.more;
  table_->Update(outcome, Now());
  for (const privatestore::SetPlace& place : outcome.partial) requester_.NotePartial(place);
  const bool has_news = !outcome.gathered.missing.empty() || !outcome.health;  // A failed job may have noted sets.
  if (has_news) rounds_->NoteMissing();
  if ((has_news || !outcome.listed_missing.empty()) && table_->may_ask() && rounds_->Start(Now())) LookLater();
  Act();
}

bool SetCollector::HasUnasked(std::uint64_t height) const {
  if (parts_.writer.health().is_failing()) return false;
  if (parts_.writer.gathered_to() < height || is_gathering_ || table_->IsFetchingBelow(height)) return true;
  return config_.reconciliation_enabled && parts_.writer.health().missing() > 0 &&
         (rounds_->is_any_owed() || !std::ranges::includes(members_, requester_.FindReachable()));
}

void SetCollector::AskAgain() {
  if (!config_.reconciliation_enabled || parts_.writer.health().missing() == 0) return;
  rounds_->Owe();
  rounds_->Start(Now());
  look_ = environment_.executor.After(base::Duration::zero(), [this] { Look(); });
}

void SetCollector::SetIncomplete(std::set<privatestore::CollectionName> collections) {
  table_->SetIncomplete(std::move(collections), Now());
  Act();
}

void SetCollector::AcceptLoss(const privatestore::CollectionName& collection, std::uint64_t end) {
  table_->AcceptLoss(collection, end, Now());
  Act();
}

void SetCollector::Received(std::vector<privatestore::ReceivedSet> sets,
                            std::move_only_function<void(const std::vector<bool>&)> done) {
  std::vector<privatestore::SetPlace> places;
  for (const privatestore::ReceivedSet& set : sets) places.push_back(set.wanted.place);
  parts_.writer.Complete(std::move(sets), [this, places = std::move(places),
                                           done = std::move(done)](const std::vector<bool>& right) mutable {
    if (right.empty() || std::ranges::count(right, true) > 0) rounds_->NoteProgress();  // Unchecked sets may be right.
    for (std::size_t i = 0; i < right.size(); ++i) {
      if (right[i]) table_->Received(places[i], Now());
    }
    done(right);
    Act();
  });
}

void SetCollector::NotFound(const privatestore::MissingSet& set, const std::vector<wire::PkiId>& asked) {
  asked_[privatestore::CollectionOf(set.place)].insert(asked.begin(), asked.end());
  if (asked.empty()) rounds_->NoteAlone();
  if (table_->NeedsReached(set.place)) FindReached();
  const bool has_waited =
      std::ranges::any_of(asked, [&](const wire::PkiId& peer) { return requester_.IsSilent(peer); });
  table_->NotFound(set.place, asked.size(), has_waited, Now());
  Act();
}

// A member that has just returned counts only once a look has had it asked again.
void SetCollector::FindReached() {
  Holders reached{{parts_.gossip.Self().pki_id}, {parts_.gossip.organization()}};
  const std::set<wire::PkiId> reachable = requester_.FindReachable();
  for (const channel::ChannelMember& member : parts_.gossip.PeersOfChannel(channel_)) {
    if (!members_.contains(member.peer.pki_id) || !reachable.contains(member.peer.pki_id)) continue;
    reached.endorsers.insert(member.peer.pki_id);
    reached.organizations.insert(member.peer.organization);
  }
  table_->SetReached(std::move(reached));
}

// While sets may be missing, the collector looks for new members and for pages to read, each second and after each
// page.
void SetCollector::LookLater() {
  look_ = environment_.executor.After(Rounds::kFirstPause, [this] { Look(); });
}

void SetCollector::Look() {
  const std::set<wire::PkiId> before = std::exchange(members_, requester_.FindReachable());
  for (const wire::PkiId& member : members_) {
    if (before.contains(member)) continue;
    requester_.AskAgain(member);
    rounds_->Owe();
  }
  FindReached();
  table_->EndFleeting(Now());
  ReadPage();
  Act();
}

void SetCollector::ReadPage() {
  const std::optional<privatestore::SetPlace> unread = table_->NextUnread(Now());
  const bool is_round =
      !unread && rounds_->IsDue(Now()) && table_->busy() + MissingTable::kPageSets <= limits_.max_wanted;
  const std::shared_ptr<committer::StateView> chain = unread || is_round ? parts_.chain() : nullptr;
  if (chain == nullptr) return LookLater();
  const auto& loss = parts_.writer.health().loss();
  if (is_round && loss && table_->busy() == 0 && rounds_->IsInVain(environment_.executor.WallNow() - loss->since)) {
    parts_.writer.GiveUpLoss();
  }
  look_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [store = privatestore::CommittedReader(parts_.index, channel_), chain, is_round,
       last = is_round ? rounds_->BeginPage(Now()) : unread] {
        return is_round ? privatestore::ListMissingSets(store, *chain, last, MissingTable::kPageSets)
                        : privatestore::ListLaterMissingSets(store, *chain, *last, MissingTable::kPageSets);
      },
      [this, is_round, since = Now()](base::Result<std::vector<privatestore::MissingSet>> sets) {
        list_durations_.Observe(Now() - since);
        if (is_round) return Listed(std::move(sets));
        table_->Read(std::move(sets).value_or(std::vector<privatestore::MissingSet>()), Now());
        Look();
      });
}

void SetCollector::Listed(base::Result<std::vector<privatestore::MissingSet>> sets) {
  const bool is_empty = sets && sets->empty() && rounds_->IsDoneIfEmpty();
  const bool is_full = sets && sets->size() == MissingTable::kPageSets;
  if (is_full) rounds_->Continue(sets->back().place);
  if (sets) {
    table_->Listed(std::move(*sets), rounds_->is_owed(), Now());
  } else {
    rounds_->NoteProgress();
    parts_.writer.Suspect();
  }
  if (is_full) return Look();
  const bool is_done = is_empty || (!config_.reconciliation_enabled && !table_->has_waits());
  const base::Duration duration = rounds_->End(is_done, Now());
  if (is_done) {
    asked_.clear();
  } else {
    round_durations_.Observe(duration);
    rounds_->Start(Now());
    LookLater();
  }
  Act();
}

}  // namespace grapevine::privatedata
