#include "privatedata/asking/set_requester.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"
#include "privatedata/asking/carried_sets.h"

namespace grapevine::privatedata {

namespace {

// After a pause of this length, the size of sets and the rate are measured anew.
constexpr base::Duration kBudgetLifetime = std::chrono::minutes(1);
// Sets from state responses wait this long for their blocks to be validated.
constexpr base::Duration kCarriedLifetime = std::chrono::minutes(2);
// An awaited set cannot overtake an answer on its way. So the backlog gets only this part of the budget, for
// kBudgetLifetime after such a set has competed with it.
constexpr std::size_t kBacklogShare = 4;

std::uint64_t BytesReceivedFrom(const comm::Comm& comm, const wire::PkiId& peer) {
  return comm.Peer(peer).value_or(comm::PeerState()).received_bytes;
}

wire::PrivateDataDigest DigestOfMissing(const privatestore::MissingSet& set) {
  return {.tx_id = set.tx_id,
          .chaincode = set.place.chaincode,
          .collection = set.place.collection,
          .block = set.place.block,
          .tx_in_block = set.place.transaction};
}

}  // namespace

SetRequester::SetRequester(base::Environment environment, channel::GossipService& gossip, std::string channel,
                           privatestore::PrivateDataLimits limits, Observers observers)
    : environment_(std::move(environment)),
      gossip_(gossip),
      channel_(std::move(channel)),
      limits_(limits),
      observers_(std::move(observers)),
      received_(environment_.metrics.GetCounter(
          "gossip_privdata_sets_received", "Missing private data sets that other peers gave", {{"channel", channel_}})),
      wrong_(environment_.metrics.GetCounter("gossip_privdata_wrong_sets_received",
                                             "Private data sets in answers that are not what was asked for",
                                             {{"channel", channel_}})),
      durations_(environment_.metrics.GetTimeHistogram(
          "gossip_privdata_pull_duration", "Seconds to pull one element from a peer", {{"channel", channel_}})),
      log_limit_(environment_.executor, 1, std::chrono::seconds(10)),
      givers_(environment_.random, limits_),
      transfers_(environment_.executor, gossip_.comm(),
                 [this](const comm::Arrival& arrival) {
                   return arrival.cargo == comm::Cargo::kPrivateDataResponse && arrival.channel == channel_;
                 }),
      budget_(limits_.first_sets_in_flight),
      carried_(std::make_unique<CarriedSets>(environment_.executor, limits_.max_carried_bytes, kCarriedLifetime)) {
  answers_ = gossip_.dispatcher().Register<wire::PrivateDataResponse>(
      channel_, [this](const comm::ReceivedMessagePtr& message) { Received(*message); });
  state_responses_ =
      gossip_.dispatcher().Register<wire::StateResponse>(channel_, [this](const comm::ReceivedMessagePtr& message) {
        const wire::PkiId& sender = message->connection().pki_id;
        const channel::Channel* joined = gossip_.FindChannel(channel_);
        if (joined != nullptr && joined->IsEligible(sender))
          carried_->Add(sender, *message->message().As<wire::StateResponse>());
      });
}

SetRequester::~SetRequester() = default;

// ---- What is wanted

void SetRequester::Ask(std::vector<privatestore::MissingSet> sets) {
  if (wanted_.empty() && environment_.executor.Now() - last_request_ > kBudgetLifetime) {
    budget_ = spreading::RequestBudget(limits_.first_sets_in_flight);
  }
  std::map<wire::PkiId, std::pair<Answer, std::vector<privatestore::ReceivedSet>>> carried;
  for (privatestore::MissingSet& set : sets) {
    const auto [entry, added] = wanted_.try_emplace(set.place);
    WantedPtr& wanted = entry->second;
    if (added) {
      wanted = std::make_shared<Wanted>(
          Wanted{.set = std::move(set), .since = environment_.executor.Now(), .is_backlog = true});
    }
    // A round can list a set before its block is known to wait for it.
    if (wanted->is_backlog && observers_.is_awaited(entry->first)) {
      const bool was_waiting = waiting_.erase(wanted) > 0;
      wanted->is_backlog = false;
      if (was_waiting) waiting_.insert(wanted);
      if (++awaited_ < wanted_.size()) backlog_yields_until_ = environment_.executor.Now() + kBudgetLifetime;
    }
    if (!added) continue;
    const auto given = carried_->Take(entry->first);
    if (!given) {
      waiting_.insert(wanted);
      continue;
    }
    auto& [answer, received] = carried[given->sender];
    ++wanted->pending;
    answer.sender = given->sender;
    answer.bytes += given->rwset.size();
    answer.sets.push_back(wanted);
    received.push_back({.wanted = wanted->set, .rwset = given->rwset, .sender = given->sender});
  }
  for (auto& [sender, given] : carried) Tell(std::move(given.first), std::move(given.second));
  StepSoon();
}

void SetRequester::Remove(const WantedPtr& wanted) {
  wanted->over = true;
  if (!wanted->is_backlog) --awaited_;
  wanted->end.Reset();
  waiting_.erase(wanted);
  wanted_.erase(wanted->set.place);
}

void SetRequester::Release(const WantedPtr& wanted) {
  if (--wanted->pending == 0 && !wanted->over) waiting_.insert(wanted);
}

void SetRequester::NotFound(const privatestore::SetPlace& place) {
  const WantedPtr wanted = wanted_.at(place);
  Remove(wanted);
  const auto tell = observers_.not_found;  // may destroy this object
  tell(wanted->set, wanted->asked.All());
}

// ---- Asking

std::set<wire::PkiId> SetRequester::FindReachable() const {
  std::set<wire::PkiId> peers;
  for (const channel::ChannelMember& member : gossip_.PeersOfChannel(channel_)) {
    const wire::PkiId& peer = member.peer.pki_id;
    if (!givers_.IsCutOff(peer, environment_.executor.Now(), BytesReceivedFrom(gossip_.comm(), peer)))
      peers.insert(peer);
  }
  return peers;
}

void SetRequester::AskAgain(const wire::PkiId& peer) {
  givers_.Readmit(peer);
  for (const WantedPtr& wanted : waiting_) {
    if (std::ranges::count(wanted->late, peer) == 0) continue;
    base::MarkRecovery("private-holder-returns");
    wanted->asked.Find(peer)->again = limits_.max_request_sets;
  }
  StepSoon();
}

void SetRequester::StepSoon() {
  if (waiting_.empty() || std::exchange(step_soon_, true)) return;
  environment_.executor.Post(lifetime_.Guard([this] {
    step_soon_ = false;
    Step();
  }));
}

// Returns whether a late answer that may have the set is waited for. The set is not given up while one is arriving.
bool SetRequester::IsArriving(Wanted& wanted) {
  bool waits = false;
  for (const wire::PkiId& peer : wanted.late) {
    if (!transfers_.IsSending(peer) || requests_.contains(peer)) continue;
    wanted.late_until = environment_.executor.Now() + limits_.late_answer_timeout;
    waits = waits || transfers_.IsWaitingFor(peer);
  }
  return waits;
}

// Returns how many more sets may be asked for within one of `share` parts of the budget.
std::size_t SetRequester::Room(std::size_t share) const {
  if (transfers_.WantsChallenger()) return 1;
  std::size_t room = (budget_.items() + share - 1) / share;
  for (const auto& [peer, request] : requests_) room -= std::min(room, request.sets.size());
  return room;
}

void SetRequester::Step() {
  if (unchecked_bytes_ >= limits_.max_unchecked_bytes) return;  // a verdict goes on
  const base::SteadyTime now = environment_.executor.Now();
  const std::vector<channel::ChannelMember> members = gossip_.PeersOfChannel(channel_);
  givers_.Update(members);
  const auto may_answer = [&](const wire::PkiId& peer) {
    return transfers_.IsSending(peer) ||
           std::ranges::any_of(members, [&](const auto& member) { return member.peer.pki_id == peer; });
  };
  base::SteadyTime late = base::SteadyTime::max();
  std::map<wire::PkiId, std::vector<WantedPtr>> requests;
  transfers_.Look();
  const std::function<bool(const wire::PkiId&)> is_occupied = [&](const wire::PkiId& peer) {
    if (!transfers_.IsSending(peer) || !givers_.IsSilent(peer)) return false;
    late = std::min(late, now + limits_.request_timeout);
    return true;
  };
  std::size_t room = Room(1);
  const std::size_t backlog_room = Room(now < backlog_yields_until_ ? kBacklogShare : 1);
  for (auto next = waiting_.begin(); next != waiting_.end() && givers_.HasRoom();) {
    const WantedPtr wanted = *next;
    if (wanted->is_backlog) room = std::min(room, backlog_room);
    if (room == 0) break;
    if (IsArriving(*wanted)) {
      late = std::min(late, now + limits_.request_timeout);
      --room;
      ++next;
      continue;
    }
    const auto choice = givers_.Choose(wanted->set, wanted->asked, now, is_occupied);
    if (choice ? choice->busy : now < wanted->late_until && std::ranges::any_of(wanted->late, may_answer)) {
      if (!choice) late = std::min({late, wanted->late_until, now + limits_.request_timeout});
      ++next;
      continue;
    }
    next = waiting_.erase(next);
    if (choice) {
      --room;
      givers_.Put(*choice);
      requests[choice->peer].push_back(wanted);
    } else {
      wanted->end =
          environment_.executor.After(base::Duration::zero(), [this, place = wanted->set.place] { NotFound(place); });
    }
  }
  for (auto& [peer, sets] : requests) Send(peer, std::move(sets));
  late_step_ =
      late == base::SteadyTime::max() ? base::Handle() : environment_.executor.After(late - now, [this] { Step(); });
}

void SetRequester::Send(const wire::PkiId& peer, std::vector<WantedPtr> sets) {
  wire::PrivateDataRequest content;
  for (const WantedPtr& wanted : sets) {
    content.digests.push_back(DigestOfMissing(wanted->set));
    wanted->asked.Add(peer);
    ++wanted->pending;
  }
  const std::uint64_t nonce = environment_.random.Next();
  environment_.log.Debug("channel {}: asking {} for {} private data sets", channel_, peer.Short(), sets.size());
  last_request_ = environment_.executor.Now();
  transfers_.Requested(peer, comm::Cargo::kPrivateDataResponse);
  requests_[peer] = {
      .nonce = nonce,
      .mark = budget_.Sent(last_request_),
      .sets = std::move(sets),
      .timeout = transfers_.AwaitAnswer(peer, limits_.request_timeout, [this, peer] { Unanswered(peer); })};
  gossip_.Send(wire::NewMessage(std::move(content), channel_, nonce), {givers_.Sent(peer)});
}

// ---- Answers

void SetRequester::Received(const comm::ReceivedMessage& message) {
  const wire::PkiId& sender = message.connection().pki_id;
  Answer answer{.sender = sender, .bytes = message.envelope().encoded().size()};
  std::vector<privatestore::ReceivedSet> received;
  const auto& elements = message.message().As<wire::PrivateDataResponse>()->elements;
  std::vector<wire::PrivateDataElement> unasked;
  for (std::size_t i = 0; i < std::min(elements.size(), limits_.max_digests); ++i) {
    const std::size_t first = received.size();
    Take(elements[i], answer, received);
    if (received.size() > first) {
      received[first].older = std::exchange(unasked, {});
    } else if (elements[i].digest.tx_id.empty() && elements[i].rwsets.size() == 1) {
      unasked.push_back(elements[i]);
    }
  }
  givers_.Lives(sender);
  transfers_.Answered(sender, comm::Cargo::kPrivateDataResponse, received.empty() ? 0 : answer.bytes);
  const auto request = requests_.find(sender);
  if (request != requests_.end() && request->second.nonce == message.message().nonce) Answered(sender, answer.bytes);
  if (!received.empty()) Tell(std::move(answer), std::move(received));
  StepSoon();
}

// What this peer was asked for, once.
void SetRequester::Take(const wire::PrivateDataElement& element, Answer& answer,
                        std::vector<privatestore::ReceivedSet>& received) {
  const auto found = wanted_.find(privatestore::PlaceOf(element.digest));
  if (found == wanted_.end() || found->second->set.tx_id != element.digest.tx_id) return;
  const WantedPtr& wanted = found->second;
  AskedPeer* asked = wanted->asked.Find(answer.sender);
  if (asked == nullptr || asked->gave) return;
  for (std::size_t i = 0; i < std::min(element.rwsets.size(), limits_.max_variants); ++i) {
    if (element.rwsets[i].empty()) continue;
    asked->gave = true;
    asked->again = 0;
    ++wanted->pending;
    answer.sets.push_back(wanted);
    received.push_back({.wanted = wanted->set, .rwset = element.rwsets[i], .sender = answer.sender});
  }
  if (!asked->gave) return;
  waiting_.erase(wanted);
  wanted->end.Reset();
}

void SetRequester::Answered(const wire::PkiId& peer, std::size_t bytes) {
  const Request request = std::move(requests_.extract(peer).mapped());
  givers_.Answered(peer, request.sets.size(), bytes);
  const auto given = static_cast<std::uint64_t>(
      std::ranges::count_if(request.sets, [&](const WantedPtr& wanted) { return wanted->asked.Find(peer)->gave; }));
  if (given > 0) {
    budget_.Answered(request.mark, given, bytes, environment_.executor.Now(), gossip_.comm().RoundTrip(peer));
  } else {
    budget_.Refused(request.sets.size());
  }
  Release(request, peer, given > 0);
}

// Silent, or gone.
void SetRequester::Unanswered(const wire::PkiId& peer) {
  const auto found = requests_.extract(peer);
  if (found.empty()) return;
  const Request& request = found.mapped();
  const base::SteadyTime now = environment_.executor.Now();
  givers_.Unanswered(peer, request.sets.size(), now, BytesReceivedFrom(gossip_.comm(), peer));
  if (transfers_.IsSending(peer)) budget_ = spreading::RequestBudget(1);  // the sets are far larger than expected
  for (const WantedPtr& wanted : request.sets) {
    wanted->late_until = std::max(wanted->late_until, now + limits_.late_answer_timeout);
    // A member that lacked the set a moment ago may have fetched it from the peer that this one cannot reach.
    for (const wire::PkiId& other : wanted->late.empty() ? wanted->asked.All() : std::vector<wire::PkiId>()) {
      if (AskedPeer& asked = *wanted->asked.Find(other); !asked.gave && asked.again == 0)
        asked.again = limits_.max_request_sets;
    }
    wanted->late.push_back(peer);
  }
  Release(request, peer, true);
  StepSoon();
}

// `too_large`: what was not given may be for want of room in the answer.
void SetRequester::Release(const Request& request, const wire::PkiId& peer, bool too_large) {
  for (const WantedPtr& wanted : request.sets) {
    AskedPeer& asked = *wanted->asked.Find(peer);
    asked.again = too_large && !asked.gave ? request.sets.size() / 2 : 0;
    Release(wanted);
  }
}

// ---- Verdicts

void SetRequester::Tell(Answer answer, std::vector<privatestore::ReceivedSet> received) {
  const std::uint64_t id = next_answer_++;
  unchecked_bytes_ += answer.bytes;
  unchecked_.emplace(id, std::move(answer));
  std::move_only_function<void(const std::vector<bool>&)> done =
      [take = lifetime_.Guard([this, id](const std::vector<bool>& right) { TakeVerdicts(id, right); }),
       destroyed = base::Handle(lifetime_.Guard([this, id] { TakeVerdicts(id, {}); }))](
          const std::vector<bool>& right) mutable { take(right); };
  environment_.executor.Post(lifetime_.Guard([this, received = std::move(received), done = std::move(done)]() mutable {
    const auto tell = observers_.received;  // may destroy this object
    tell(std::move(received), std::move(done));
  }));
}

void SetRequester::NotePartial(const privatestore::SetPlace& place) {
  if (const auto found = wanted_.find(place); found != wanted_.end()) found->second->is_partial = true;
}

// Takes the verdicts on an answer. A second call for the same answer does nothing.
void SetRequester::TakeVerdicts(std::uint64_t id, const std::vector<bool>& right) {
  const auto entry = unchecked_.extract(id);
  if (entry.empty()) return;
  const Answer& answer = entry.mapped();
  unchecked_bytes_ -= answer.bytes;
  for (std::size_t i = 0; i < std::min(answer.sets.size(), right.size()); ++i) {
    if (!right[i] || answer.sets[i]->over) continue;
    received_.Add();
    durations_.Observe(environment_.executor.Now() - answer.sets[i]->since);
    givers_.NoteVerdict(answer.sender, true);
    Remove(answer.sets[i]);
  }
  std::size_t wrong = 0;
  for (std::size_t i = 0; i < answer.sets.size(); ++i) {
    const bool is_partial = std::exchange(answer.sets[i]->is_partial, false);
    if (i < right.size() && !right[i] && !answer.sets[i]->over && !is_partial) ++wrong;
    Release(answer.sets[i]);
  }
  if (wrong > 0) {
    wrong_.Add(wrong);
    givers_.NoteVerdict(answer.sender, false);
    if (log_limit_.Allow()) {
      environment_.log.Warn("channel {}: {} private data sets from {} are not what was asked for", channel_, wrong,
                            answer.sender.Short());
    }
  }
  StepSoon();
}

}  // namespace grapevine::privatedata
