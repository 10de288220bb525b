#include "privatedata/waiting/missing_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "privatestore/gathering/block_step.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::privatedata {

namespace {

// Clients wait for the data of new blocks, so its retries do not depend on the rounds, whose pauses may be long.
constexpr base::Duration kRestTime = std::chrono::seconds(1);
// A peer may not find a set while it commits the block, so a quick first attempt is repeated after this pause.
constexpr base::Duration kCommitPause = std::chrono::milliseconds(100);
// A peer that has just started gets this long to find the holders of a fleeting set.
constexpr base::Duration kFleetingWait = std::chrono::seconds(3);

privatestore::SetPlace StartOfBlock(std::uint64_t block) { return {block, 0, {}, {}}; }

bool IsInFetch(const MissingTable::Record* record) {
  return record != nullptr && record->wait <= MissingTable::Wait::kNobody;
}

bool IsUrgentRecord(const MissingTable::Record& record) {
  return record.wait <= MissingTable::Wait::kListeners || record.wait == MissingTable::Wait::kStandIn;
}

bool IsInAttempt(const MissingTable::Record& record) {
  return record.request == MissingTable::Request::kDue || record.request == MissingTable::Request::kAsked;
}

}  // namespace

// ---- Records and their indexes

std::bitset<MissingTable::kGroups> MissingTable::GroupsOf(const Record& record) {
  std::bitset<kGroups> groups;
  groups[kFetched] = IsInFetch(&record);
  groups[kAwaited] = record.wait == Wait::kBlock;
  groups[record.is_fleeting ? kFleeting : kLasting] = record.wait <= Wait::kListeners;
  groups[kBeyond] = record.wait == Wait::kStandIn && IsInAttempt(record);
  groups[kFirst] = record.is_first;
  groups[kUnread] = record.request == Request::kUnread;
  groups[kDue + IsUrgentRecord(record)] = record.request == Request::kDue;
  groups[kAsked + IsUrgentRecord(record)] = record.request == Request::kAsked;
  groups[kResting + IsUrgentRecord(record)] = record.request == Request::kResting;
  return groups;
}

// Call this after each change of a record. It destroys a record that has neither a wait nor an attempt.
void MissingTable::File(Entry& entry) {
  if (!IsInFetch(&entry) && !IsInAttempt(entry)) entry.request = Request::kIdle;
  entry.is_first = entry.is_first && IsInAttempt(entry);
  const std::bitset<kGroups> groups = GroupsOf(entry);
  const std::bitset<kGroups> changed = groups ^ std::exchange(entry.groups, groups);
  for (std::size_t group = 0; group < kGroups; ++group) {
    if (changed[group] && !groups[group]) indexes_[group].erase(&entry);
    if (!changed[group] || !groups[group]) continue;
    if (group >= kResting && Count(group) == 0) rests_[group - kResting] = {.began = now_, .ends = now_ + kRestTime};
    indexes_[group].insert(&entry);
  }
  if (groups.none()) records_.erase(records_.find(entry.set.place));
}

const MissingTable::Record* MissingTable::Find(const privatestore::SetPlace& place) const {
  const auto found = records_.find(place);
  return found == records_.end() ? nullptr : &found->second;
}

// Returns kNoOutage if the group has no set from that block on.
std::uint64_t MissingTable::FirstBlock(Group group, std::uint64_t from) const {
  const auto first = indexes_[group].lower_bound(StartOfBlock(from));
  return first == indexes_[group].end() ? privatestore::kNoOutage : (*first)->set.place.block;
}

std::vector<MissingTable::Entry*> MissingTable::OfBlock(Group group, std::uint64_t block) const {
  return {indexes_[group].lower_bound(StartOfBlock(block)), indexes_[group].lower_bound(StartOfBlock(block + 1))};
}

// ---- Results of the store

void MissingTable::Update(const privatestore::StoreOutcome& outcome, base::SteadyTime now) {
  now_ = now;
  for (std::size_t i = 0; const privatestore::MissingSet& set : outcome.gathered.missing) {
    Add(set, i++ < outcome.gathered.new_missing, /*is_described=*/true);
  }
  for (const auto& [place, record] : outcome.listed_missing) {
    // The wait begins anew, because a peer that is down or cannot store fetches nothing.
    if (record.is_awaited)
      Add(privatestore::DescribeMissing(place, record, {}), /*is_new=*/true, /*is_described=*/false);
  }
  for (const privatestore::OvertakenSet& set : outcome.overtaken) Overtake(set);
  for (const privatestore::SetPlace& place : outcome.arrived) {
    if (!outcome.received.empty() && !IsInFetch(Find(place))) actions_.reconciled.push_back(place.block);
    Remove(place, /*has_arrived=*/true);
  }
  for (const privatestore::SetPlace& place : outcome.found) Remove(place, /*has_arrived=*/false);
}

// A set that is not `is_described` lacks its collection's members.
void MissingTable::Add(const privatestore::MissingSet& set, bool is_new, bool is_described) {
  Entry* entry = FindEntry(set.place);
  const bool has_wait = IsInFetch(entry);
  const bool has_room = (is_new ? Count(kLasting) + Count(kFleeting) : Count(kFetched)) < limits_.max_missing;
  if (!has_wait && !has_room) {
    actions_.owes_round = true;
    if (is_new) File(BeginWait(set, StartOfBlock(set.place.block), is_new));
    return;
  }
  if (!has_wait) entry = &BeginWait(set, set.place, is_new);
  if (is_described) entry->set = set;
  is_described&& may_ask() ? MakeDue(*entry, /*is_first=*/true) : File(*entry);
}

// Adds the set, or the stand-in at `place`, to the fetch of its block.
MissingTable::Entry& MissingTable::BeginWait(const privatestore::MissingSet& set, const privatestore::SetPlace& place,
                                             bool is_new) {
  Fetch& fetch = fetches_.try_emplace(place.block, Fetch{.since = now_}).first->second;
  timeouts_.emplace(fetch.renewed, place.block);
  if (is_new) fetch.holders.Add(set);
  Entry& entry = records_.try_emplace(place, Entry{{set}}).first->second;
  entry.set.place = place;
  if (!IsInFetch(&entry)) {
    // A round can list a set before its block is known to wait for it. The requester must then get it again.
    entry.request = IsInAttempt(entry) ? Request::kDue : Request::kUnread;
    entry.is_fleeting = place == set.place && set.expires_with != 0 &&
                        set.expires_with - place.block - 1 <= config_.btl_pull_margin_blocks;
    entry.leaves_gap = is_new && set.is_valid && !entry.is_fleeting && !config_.waits_one_round;
  }
  entry.wait = std::min(entry.wait, !is_new ? Wait::kNobody : set.is_valid ? Wait::kBlock : Wait::kListeners);
  return entry;
}

void MissingTable::MakeDue(Entry& entry, bool is_first) {
  if (!IsInAttempt(entry) || (is_first && !entry.is_first)) entry.since = now_;
  entry.is_first = entry.is_first || is_first;
  if (entry.request != Request::kAsked) entry.request = Request::kDue;
  File(entry);
}

void MissingTable::Overtake(const privatestore::OvertakenSet& set) {
  const Record* record = Find(set.place);
  if (!IsInFetch(record) || !record->leaves_gap) return;
  std::uint64_t first = set.place.block;
  std::uint64_t end = set.whole_at;
  for (auto gap = gaps_.upper_bound(first); gap != gaps_.end() && gap->second < end; gap = gaps_.erase(gap)) {
    first = std::min(first, gap->second);
    end = std::max(end, gap->first);
  }
  gaps_.emplace(end, first);
}

// Ends all waits for a set that is no longer missing. Only a stored copy restarts timeouts.
void MissingTable::Remove(const privatestore::SetPlace& place, bool has_arrived) {
  Entry* const entry = FindEntry(place);
  const bool is_in_fetch = IsInFetch(entry);
  const Record* const waiting = is_in_fetch ? entry : Find(StartOfBlock(place.block));
  if (has_arrived && waiting != nullptr && waiting->wait == Wait::kBlock) {
    arrivals_.erase(arrivals_.lower_bound(place.block), arrivals_.end());
    arrivals_.emplace(place.block, now_);
    while (now_ - arrivals_.begin()->second > patience_) arrivals_.erase(arrivals_.begin());
  }
  if (entry == nullptr) return;
  if (has_arrived && entry->request == Request::kAsked) {
    const bool is_urgent = IsUrgentRecord(*entry);
    if (*indexes_[kAsked + is_urgent].begin() == entry) rests_[is_urgent].has_progress = true;
  }
  if (entry->request != Request::kAsked) entry->request = Request::kIdle;
  entry->wait = Wait::kOver;
  entry->is_first = entry->leaves_gap = false;
  File(*entry);
  if (is_in_fetch && has_arrived) ++fetches_.at(place.block).found;
  if (is_in_fetch && FirstBlock(kFetched, place.block) != place.block) EndFetch(place.block);
}

// ---- Pages of the store's missing sets

std::optional<privatestore::SetPlace> MissingTable::NextUnread(base::SteadyTime now) const {
  const std::uint64_t block = FirstBlock(kUnread, read_to_ ? read_to_->block : 0);
  if (block == privatestore::kNoOutage || now < next_pass_ || Count(kBeyond) >= limits_.max_wanted) return std::nullopt;
  return read_to_ && read_to_->block == block ? *read_to_ : StartOfBlock(block - 1);
}

void MissingTable::Read(std::vector<privatestore::MissingSet> sets, base::SteadyTime now) {
  now_ = now;
  read_to_ = sets.size() == kPageSets ? std::optional(sets.back().place) : std::nullopt;
  if (!read_to_) next_pass_ = now + kRestTime;
  for (privatestore::MissingSet& set : sets) Offer(std::move(set), /*is_round=*/false, /*is_first=*/false);
}

void MissingTable::Listed(std::vector<privatestore::MissingSet> sets, bool is_owed, base::SteadyTime now) {
  now_ = now;
  for (privatestore::MissingSet& set : sets) Offer(std::move(set), /*is_round=*/true, is_owed);
}

// The page's description replaces the record's, because the collection's members may have changed.
void MissingTable::Offer(privatestore::MissingSet set, bool is_round, bool is_first) {
  Entry* entry = FindEntry(set.place);
  if (entry == nullptr) {
    const bool has_stand_in = IsUrgent(StartOfBlock(set.place.block));
    if (!has_stand_in && !(is_round && config_.reconciliation_enabled)) return;
    entry = &records_[set.place];
    if (has_stand_in) entry->wait = Wait::kStandIn;
  } else if (!is_round && entry->request != Request::kUnread) {
    return;
  }
  set.is_valid = entry->set.is_valid;  // The store does not record it.
  entry->set = std::move(set);
  // A wait that began with a restart has not known the members, for which listeners wait too.
  if (entry->wait <= Wait::kListeners) fetches_.at(entry->set.place.block).holders.Add(entry->set);
  // Only an owed round cuts a rest short, and the refusals of that attempt prolong the rest of the other sets.
  const bool rests = entry->request == Request::kResting;
  if (!rests || is_first) MakeDue(*entry, is_first || entry->request == Request::kUnread);
  if (rests) entry->since = rests_[IsUrgentRecord(*entry)].began;
}

// ---- Answers

void MissingTable::Received(const privatestore::SetPlace& place, base::SteadyTime now) {
  now_ = now;
  if (Entry* const entry = FindEntry(place)) {
    entry->request = Request::kIdle;
    Remove(place, /*has_arrived=*/IsInFetch(entry));  // A job that has failed later has not reported the set.
  }
}

bool MissingTable::NeedsReached(const privatestore::SetPlace& place) const {
  const Record* const record = Find(place);
  return record != nullptr && !record->set.is_valid;
}

// Retries go before later sets, because data of later blocks does not restart their timeouts. So that lost sets cannot
// keep later ones from their turn, each refusal of an earlier attempt prolongs the rest, until the turn brings data.
void MissingTable::NotFound(const privatestore::SetPlace& place, std::size_t asked_peers, bool has_waited,
                            base::SteadyTime now) {
  now_ = now;
  Entry* const entry = FindEntry(place);
  if (entry == nullptr || !IsInAttempt(*entry)) return;
  const bool is_quick = entry->is_first && asked_peers > 0 && now - entry->since < kRestTime;
  if ((!is_quick && EndAttempt(*entry, asked_peers)) || entry->is_first) actions_.has_changed = true;
  if (!is_quick && HasOnlyUnreachableEndorsers(*entry) &&
      prolonged_.NoteUnreachable(place, fetches_.at(place.block).since, now))
    actions_.asks_chain_end = true;
  entry->request = Request::kResting;
  if (!IsInFetch(entry)) return File(*entry);
  File(*entry);
  const bool is_urgent = IsUrgentRecord(*entry);
  Rest& rest = rests_[is_urgent];
  const base::SteadyTime end = now + (is_quick ? kCommitPause : RestTime(is_urgent));
  const bool prolongs = Busy(is_urgent) > 0 && !has_waited && !rest.has_progress && entry->since <= rest.began;
  if (Count(kResting + is_urgent) == 1 || (prolongs && end > rest.ends)) rest.ends = end;
}

// Very many sets rest longer, so that no more than twice max_wanted are retried in a second.
base::Duration MissingTable::RestTime(bool is_urgent) const {
  constexpr int kLeastRetries = 10;  // A set still gets about so many retries before its timeout.
  const auto loads = static_cast<base::Duration::rep>(Count(kResting + is_urgent) / (2 * limits_.max_wanted));
  return std::max(kRestTime, std::min(loads * kRestTime, patience_ / kLeastRetries));
}

// Returns whether an attempt in vain ends a wait for the set.
bool MissingTable::EndAttempt(Entry& entry, std::size_t asked_peers) {
  const auto were_all_asked = [&] {
    Holders holders;
    holders.Add(entry.set);
    return Reaches(holders);
  };
  if (!IsInFetch(&entry)) return false;
  const Wait before = entry.wait;
  if (!entry.set.is_valid) {
    if (config_.skip_pulling_invalid_transactions || were_all_asked()) EndWait(entry);
  } else if (config_.waits_one_round || entry.set.place.chaincode == validation::kLifecycleNamespace) {
    // Chaincodes run by the hashes of approvals, so only the queries of administrators need their values.
    entry.wait = std::max(entry.wait, Wait::kListeners);
  } else if (entry.is_fleeting && asked_peers > 0) {
    EndWait(entry);
  }
  return entry.wait != before;
}

// No member is waited for without a threshold.
bool MissingTable::Reaches(const Holders& holders) const {
  return config_.pull_retry_threshold <= base::Duration::zero() ||
         (std::ranges::includes(reached_.endorsers, holders.endorsers) &&
          std::ranges::includes(reached_.organizations, holders.organizations));
}

// Returns whether the set holds its block back, and only unreachable peers are known to have had it.
bool MissingTable::HasOnlyUnreachableEndorsers(const Entry& entry) const {
  const auto is_reached = [this](const wire::PkiId& endorser) { return reached_.endorsers.contains(endorser); };
  return entry.wait == Wait::kBlock && !entry.is_fleeting && !entry.set.endorsers.empty() &&
         std::ranges::none_of(entry.set.endorsers, is_reached);
}

// ---- Time

void MissingTable::EndWait(Entry& entry) {
  if (std::exchange(entry.wait, Wait::kNobody) != Wait::kNobody) actions_.overdue.push_back(entry.set.place);
}

void MissingTable::EndFleeting(base::SteadyTime now) {
  now_ = now;
  if (config_.waits_one_round) return;  // Only listeners wait that long.
  for (std::uint64_t block = FirstBlock(kFleeting); block != privatestore::kNoOutage;
       block = FirstBlock(kFleeting, block + 1)) {
    const Fetch& fetch = fetches_.at(block);
    if (now - fetch.since < kFleetingWait || Reaches(fetch.holders)) continue;
    actions_.has_changed = true;
    for (Entry* const entry : OfBlock(kFleeting, block)) {
      EndWait(*entry);
      File(*entry);
    }
  }
}

// Readers of WaitEnd must hear of an earlier end even if no fetch has timed out, because a gap has no fetch.
void MissingTable::SetIncomplete(std::set<privatestore::CollectionName> collections, base::SteadyTime now) {
  const base::SteadyTime before = prolonged_.end();
  prolonged_.SetIncomplete(std::move(collections));
  actions_.has_changed = actions_.has_changed || prolonged_.end() != before;
  Advance(now);
}

void MissingTable::AcceptLoss(const privatestore::CollectionName& collection, std::uint64_t end, base::SteadyTime now) {
  now_ = now;
  if (!prolonged_.IsProlongedBy(collection, now)) return;
  prolonged_.Forget(collection);
  actions_.has_changed = true;
  const auto& awaited = indexes_[kAwaited];
  for (Entry* const entry : std::vector(awaited.begin(), awaited.lower_bound(StartOfBlock(end)))) {
    if (privatestore::CollectionOf(entry->set.place) != collection) continue;
    EndWait(*entry);
    File(*entry);
  }
  Advance(now);
}

base::SteadyTime MissingTable::NextTimeout() const {
  return timeouts_.empty() ? kNever : std::max(timeouts_.begin()->first + patience_, prolonged_.end());
}

void MissingTable::Advance(base::SteadyTime now) {
  now_ = now;
  while (NextTimeout() <= now) {
    actions_.has_changed = true;
    const std::uint64_t block = timeouts_.begin()->second;
    // A set that has waited behind those of earlier blocks is not lost.
    if (const base::SteadyTime arrival = LastArrival(block + 1); arrival > timeouts_.begin()->first) {
      timeouts_.erase(timeouts_.begin());
      timeouts_.emplace(fetches_.at(block).renewed = arrival, block);
    } else {
      EndFetch(block);
    }
  }
  for (const bool is_urgent : {false, true}) {
    const auto& resting = indexes_[kResting + is_urgent];
    while (!resting.empty() && now >= rests_[is_urgent].ends) MakeDue(**resting.begin(), /*is_first=*/false);
  }
}

void MissingTable::EndFetch(std::uint64_t block) {
  const Fetch fetch = fetches_.extract(block).mapped();
  timeouts_.erase({fetch.renewed, block});
  EndedFetch& ended = actions_.ended.emplace_back(EndedFetch{block, now_ - fetch.since, fetch.found});
  for (Entry* const entry : OfBlock(kFetched, block)) {
    ended.missing.push_back(entry->set);
    EndWait(*entry);
    entry->wait = Wait::kOver;
    if (entry->request == Request::kDue) {
      actions_.owes_round = actions_.owes_round || entry->is_first;
      entry->request = Request::kIdle;
    }
    File(*entry);
  }
}

// ---- Actions

// Urgent sets go first, from the oldest block on, and the backlog takes no room from them. It goes from the newest.
MissingTable::Actions MissingTable::Take() {
  for (const bool is_urgent : {true, false}) {
    const auto& due = indexes_[kDue + is_urgent];
    const auto asked = [this](bool urgent) { return Count(kAsked + urgent); };
    while (!due.empty() && asked(true) < limits_.max_wanted &&
           asked(false) + asked(true) < (is_urgent ? 2 : 1) * limits_.max_wanted) {
      Entry& entry = is_urgent ? **due.begin() : **due.rbegin();
      entry.request = Request::kAsked;
      actions_.ask.push_back(entry.set);
      File(entry);
    }
    if (Count(kResting + is_urgent) > 0) actions_.deadline = std::min(actions_.deadline, rests_[is_urgent].ends);
  }
  if (read_to_ && FirstBlock(kUnread, read_to_->block) == privatestore::kNoOutage) Read({}, now_);
  FindOldestWait();
  actions_.deadline = std::min(actions_.deadline, NextTimeout());
  return std::exchange(actions_, {});
}

// A gap is forgotten once no block before its end waits.
void MissingTable::FindOldestWait() {
  const std::uint64_t oldest = FirstBlock(kLasting);
  gaps_.erase(gaps_.begin(), gaps_.upper_bound(std::min(oldest, FirstBlock(kAwaited))));
  const std::uint64_t first_gap = gaps_.empty() ? privatestore::kNoOutage : gaps_.begin()->second;
  const auto fetch = fetches_.find(oldest);
  const base::Duration age = fetch == fetches_.end() ? patience_ : now_ - fetch->second.since;
  FindOutage(std::min(oldest, first_gap), oldest == privatestore::kNoOutage ? base::Duration::zero() : age);
}

void MissingTable::FindOutage(std::uint64_t oldest, base::Duration age) {
  if (oldest != oldest_wait_) {
    if (now_ >= outage_from_) past_outages_.emplace_back(oldest_wait_, now_ + kCatchUpTime);
    oldest_wait_ = oldest;
    outage_from_ = oldest == privatestore::kNoOutage ? kNever : now_ + kShortestOutage - age;
  }
  prolonged_.SetOldest(outage_from_ == kNever ? std::nullopt : std::optional(outage_from_ - kShortestOutage), now_);
  while (!past_outages_.empty() && now_ >= past_outages_.front().second) past_outages_.pop_front();
  const auto [past, end] = past_outages_.empty() ? std::pair(privatestore::kNoOutage, kNever) : past_outages_.front();
  actions_.outage = std::min(past, now_ >= outage_from_ ? oldest : privatestore::kNoOutage);
  actions_.deadline = std::min({actions_.deadline, end, now_ >= outage_from_ ? kNever : outage_from_});
}

// ---- Queries

bool MissingTable::IsUrgent(const privatestore::SetPlace& place) const {
  const Record* const record = Find(place);
  return record != nullptr && IsUrgentRecord(*record);
}

bool MissingTable::IsPending(std::uint64_t block) const {
  return FirstBlock(kLasting, block) == block || FirstBlock(kFleeting, block) == block;
}

const privatestore::SetPlace* MissingTable::FindAwaited(const state::Version& first, const state::Version& last,
                                                        const privatestore::CollectionName* collection) const {
  for (auto entry = indexes_[kAwaited].lower_bound(StartOfBlock(first.block)); entry != indexes_[kAwaited].end();
       ++entry) {
    const privatestore::SetPlace& set = (*entry)->set.place;
    if (set.block > last.block) break;
    const state::Version version{set.block, set.transaction};
    const bool matches =
        collection == nullptr || (set.chaincode == collection->first && set.collection == collection->second);
    if (set.chaincode.empty() || (matches && first <= version && version <= last)) return &set;
  }
  return nullptr;
}

base::SteadyTime MissingTable::LastArrival(std::uint64_t end) const {
  const auto later = arrivals_.lower_bound(end);
  return later == arrivals_.begin() ? base::SteadyTime::min() : std::prev(later)->second;
}

std::uint64_t MissingTable::SkipGap(std::uint64_t height) const {
  const auto gap = gaps_.upper_bound(height);
  return gap != gaps_.end() && gap->second < height ? gap->first : height;
}

}  // namespace grapevine::privatedata
