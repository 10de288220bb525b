#include "scenario/excuses.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <utility>

#include "base/error_texts.h"
#include "privatedata/waiting/prolonged_wait.h"
#include "scenario/machines.h"

namespace grapevine::scenario {
namespace {

using namespace std::chrono_literals;

// Each excuse says what Fabric does, and its value is the fault of the comparison that shows that.
constexpr Excuse kOwnPeerIsDown = "kill";
constexpr Excuse kOwnPeerIsSlow = "freeze";
constexpr Excuse kGatewayWaitsForSilentPeer = "freeze";
constexpr Excuse kGatewayWaitsForSilentOrderer = "freeze-orderer";
constexpr Excuse kGatewayTriesDeadPeerFirst = "kill";
constexpr Excuse kTooFewEndorsers = "partition";
constexpr Excuse kTooFewOrderers = "long-orderer-loss";
constexpr Excuse kAcknowledgementIsMissing = "partition";
constexpr Excuse kBlockIsLate = "freeze-orderer";
constexpr Excuse kBlockAwaitsPrivateData = "partition";
constexpr Excuse kEndorsersDiffer = "long-orderer-loss";
constexpr Excuse kChaincodeIsDown = "kill-chaincode";
constexpr Excuse kDefinitionsDiffer = "upgrade";
constexpr Excuse kValueIsGivenUp = "long-partition";
constexpr Excuse kValueIsOlderThanMember = "admission";
// No peer can fetch a value that all have removed, and Fabric asks for none whose lifetime is within btlPullMargin.
constexpr Excuse kValueWasRemoved = "not compared";
constexpr std::uint64_t kPullMarginBlocks = 10;

constexpr Excuse kRemovedBeforeRestart =
    "its peer has restarted while a block waits, and later ones remove private data";
constexpr Excuse kWaitWasNotRecorded = "its peer has restarted before it could record that a block waits";
constexpr Excuse kDefinitionIsNotValidated = "its peer has not validated the new definition of the collection";

// A run that is not strict allows this long for a new definition to become known.
constexpr base::Duration kLenientAnnouncementTime = 15s;

bool Overlaps(const std::vector<Period>& periods, Period period) {
  return std::ranges::any_of(periods, [&](Period other) { return other.Overlaps(period); });
}

// Returns the first moment from `time` on that is followed by `length` outside all periods.
base::Duration FirstGap(std::vector<Period> periods, base::Duration time, base::Duration length = kSpreadTime) {
  std::ranges::sort(periods, {}, &Period::from);
  for (const Period& period : periods) {
    if (period.Overlaps({time, time + length})) time = period.until;
  }
  return time;
}

// Returns the time up to which a peer has all blocks at `time`, if it gets none in these periods.
base::Duration CurrentUpTo(std::vector<Period> periods, base::Duration time) {
  std::ranges::sort(periods, std::ranges::greater(), &Period::until);
  for (const Period& period : periods) {
    if (period.Overlaps({time - kSpreadTime, time})) time = period.from;
  }
  return time - kSpreadTime;
}

bool IsMerelyLate(const ClientCall& call) { return call.status.ok() || call.ended - call.started >= call.timeout; }

// Returns whether a disturbance stops its machine within a period. A damaged peer also restarts when its disturbance
// ends. A peer that joins has had no earlier process, and its disturbance begins at 0.
bool StopsWithin(const Disturbance& disturbance, Period period) {
  using enum Disturbance::Effect;
  const auto [from, until] = disturbance.period;
  const auto is_within = [&](base::Duration time) { return period.from <= time && time <= period.until; };
  if (disturbance.effect == kEmpty && from > 0s) return is_within(from) || is_within(until);
  return disturbance.effect == kGone && is_within(from);
}

}  // namespace

Excuses::Excuses(const ClientHistory& history, const LedgerModel& model) : history_(history), model_(model) {
  for (const auto& [machine, organization] : history.organizations) {
    if (organization.empty()) orderers_.push_back(machine);
  }
  for (const auto find : {&Excuses::FindReach, &Excuses::FindSupply, &Excuses::FindWaits, &Excuses::FindOutages}) {
    for (const auto& [peer, settings] : history.peers) (this->*find)(peer);
  }
}

Periods Excuses::Find(const std::string& machine, std::initializer_list<Effect> effects, base::Duration recovery,
                      const std::string& other) const {
  Periods found;
  for (const Disturbance& disturbance : history_.disturbances) {
    if (!Has(effects, disturbance.effect)) continue;
    const bool is_hit = disturbance.effect == Effect::kApart
                            ? std::minmax(machine, other) == std::minmax(disturbance.machine, disturbance.other)
                            : machine == disturbance.machine;
    if (is_hit) found.push_back({disturbance.period.from, disturbance.period.until + recovery});
  }
  return found;
}

Periods Excuses::FindLostLedgers(const std::string& peer) const {
  Periods found;
  for (const Disturbance& disturbance : history_.disturbances) {
    if (disturbance.machine == peer && disturbance.empties_ledger) found.push_back(disturbance.period);
  }
  return found;
}

const Excuses::Troubles& Excuses::Of(const std::string& peer) const { return troubles_.at(peer); }

void Excuses::FindReach(const std::string& peer) {
  using enum Disturbance::Effect;
  Troubles& troubles = troubles_[peer];
  for (const auto& [other, organization] : history_.organizations) {
    Periods& periods = troubles.unreachable[other] = Find(peer, {kGone, kEmpty, kSlow}, history_.rejoin_time);
    AddPeriods(periods, Find(other, {kGone, kEmpty, kSlow, kApart}, history_.rejoin_time, peer));
  }
  troubles.without_orderers = FindTimesWithoutOrderers(history_, peer);
}

void Excuses::FindSupply(const std::string& peer) {
  Troubles& troubles = troubles_[peer];
  troubles.unsupplied = Find(peer, {Effect::kLate}, history_.rejoin_time);
  // Hostile peers may be elected.
  AddPeriods(troubles.unsupplied, Find(ClientHistory::kHostilePeers, {Effect::kSlow}, history_.rejoin_time));
  for (const std::string& source : history_.peers.at(peer).sources) {
    AddPeriods(troubles.unsupplied, troubles.unreachable.at(source));
    AddPeriods(troubles.unsupplied, Of(source).without_orderers);
  }
}

// A lost value has endorsers too, which count as holders while they are unreachable.
std::vector<Excuses::Wait> Excuses::ListWaits(const std::string& peer) const {
  std::vector<Wait> waits;
  if (!Has(history_.members, history_.organizations.at(peer))) return waits;
  const base::Duration threshold = history_.peers.at(peer).pull_retry_threshold;
  const auto timeout = [&](base::Duration from) { return FirstGap(Of(peer).unsupplied, from, threshold) + threshold; };
  const auto add_lost = [&](base::Duration from) {
    const auto is_apart = [&](const auto& other) { return !Reaches(peer, other.first, {from, timeout(from)}); };
    waits.push_back({from, Period::kNever, timeout(from), std::ranges::any_of(history_.peers, is_apart)});
  };
  for (const base::Duration lost : history_.lost_values) {
    add_lost(lost);
    for (const Period& emptied : FindLostLedgers(peer)) {
      if (lost < emptied.from) add_lost(emptied.from);
    }
  }
  for (const auto& [endorsement, block, is_valid, writes] : model_.transactions()) {
    if (!is_valid || !endorsement->operation.is_private() || block < AdmissionOf(peer)) continue;
    const base::Duration ordered = history_.blocks[block].time;
    const base::Duration fetched = FetchTime(peer, *endorsement, ordered);
    if (fetched > ordered) waits.push_back({ordered, fetched, timeout(ordered), /*may_prolong=*/true});
  }
  std::ranges::sort(waits, {}, &Wait::ordered);
  return waits;
}

// The waits of several blocks overlap, although Fabric's add up. Only a later block whose holders may be unreachable
// prolongs a wait, so a holder that has died delays no block beyond the timeout of its last one.
void Excuses::FindWaits(const std::string& peer) {
  Troubles& troubles = troubles_[peer];
  const base::Duration most_added =
      (privatedata::ProlongedWait::kMaxThresholds - 1) * history_.peers.at(peer).pull_retry_threshold;
  const std::vector<Wait> waits = ListWaits(peer);
  for (auto wait = waits.begin(); wait != waits.end(); ++wait) {
    base::Duration given_up = wait->timeout;
    for (auto later = std::next(wait); later != waits.end() && later->ordered <= given_up; ++later) {
      if (later->may_prolong) given_up = std::clamp(later->timeout, given_up, wait->timeout + most_added);
    }
    troubles.waiting.push_back({wait->ordered, std::min(wait->fetched, given_up) + kSpreadTime});
  }
  troubles.behind = troubles.unsupplied;
  AddPeriods(troubles.behind, troubles.waiting);
}

// A slow peer starts slowly, and one without a state needs the block that defines the chaincode. A new ledger refuses
// reads until it shows the chain's end, so it also waits for private data.
void Excuses::FindOutages(const std::string& peer) {
  Troubles& troubles = troubles_[peer];
  for (const Period& gone : Find(peer, {Effect::kGone}, {})) {
    const base::Duration start = FirstGap(Find(peer, {Effect::kSlow, Effect::kLate}, kStartTime), gone.until, 0s);
    troubles.down.push_back({gone.from, start + kStartTime});
  }
  for (const Period& empty : Find(peer, {Effect::kEmpty}, {})) {
    troubles.down.push_back({empty.from, FirstGap(troubles.unsupplied, empty.until)});
  }
  for (const Period& emptied : FindLostLedgers(peer)) {
    troubles.down.push_back({emptied.from, FirstGap(troubles.behind, emptied.until)});
  }
  troubles.without_chaincode = Find(peer, {Effect::kNoChaincode}, kStartTime);
}

base::Duration Excuses::FetchTime(const std::string& peer, const ClientCall& endorsement,
                                  base::Duration earliest) const {
  if (Has(endorsement.executors, peer)) return earliest;
  base::Duration time = Period::kNever;
  for (const std::string& endorser : endorsement.executors) {
    Periods obstacles = Of(peer).unsupplied;
    AddPeriods(obstacles, Of(peer).unreachable.at(endorser));
    time = std::min(time, FirstGap(std::move(obstacles), earliest));
  }
  return time;
}

base::Duration Excuses::SpreadTime(std::uint64_t block) const {
  Periods behind;
  for (const auto& [peer, troubles] : troubles_) AddPeriods(behind, troubles.behind);
  const base::Duration announcement = history_.is_strict ? kSpreadTime : kLenientAnnouncementTime;
  return FirstGap(std::move(behind), history_.blocks[block].time) + announcement;
}

std::uint64_t Excuses::AdmissionOf(const std::string& peer) const {
  return history_.AdmissionOf(history_.organizations.at(peer));
}

Excuse Excuses::ForAnotherPeersAnswer(const ClientCall& call) const {
  if (call.executors.empty() || Has(call.executors, call.peer)) return {};
  return Overlaps(Of(call.peer).without_chaincode, call.period()) ? kChaincodeIsDown : Excuse();
}

// A new ledger tells its height at once. It answers reads from the past only if it cannot learn the chain's end.
bool Excuses::MayHaveGoneBack(const ClientCall& call) const {
  return std::ranges::any_of(FindLostLedgers(call.peer), [&](Period emptied) {
    if (emptied.from == 0s || call.ended < emptied.until || !MayBeDown(call.peer, call.period())) return false;
    const Period since{emptied.until, call.ended};
    return call.method == ClientCall::Method::kHeight || MayBeMisinformed(call.peer, since) ||
           MayHang(call.peer, call.peer, since);
  });
}

bool Excuses::MayBeDown(const std::string& peer, Period period) const { return Overlaps(Of(peer).down, period); }

bool Excuses::MayBeBehind(const std::string& peer, Period period) const { return Overlaps(Of(peer).behind, period); }

bool Excuses::MayAwaitPrivateData(const std::string& peer, Period period) const {
  return Overlaps(Of(peer).waiting, period);
}

bool Excuses::Reaches(const std::string& peer, const std::string& other, Period period) const {
  return !Overlaps(Of(peer).unreachable.at(other), period);
}

bool Excuses::MayBeMisinformed(const std::string& peer, Period period) const {
  using enum Disturbance::Effect;
  return !history_.peers.at(peer).relay.empty() || std::ranges::any_of(orderers_, [&](const std::string& orderer) {
    return Overlaps(Find(orderer, {kGone, kSlow, kApart, kLate}, history_.rejoin_time, peer), period);
  });
}

// TCP repeats lost data ever more rarely, so a connection may hang for a while after the fault.
bool Excuses::MayHang(const std::string& peer, const std::string& other, Period period) const {
  return Overlaps(Find(other, {Effect::kSlow, Effect::kApart}, kStartTime, peer), period);
}

std::vector<std::string> Excuses::FirstChoices(const ClientCall& call) const {
  std::vector<std::string> choices;
  for (const auto& [peer, organization] : history_.organizations) {
    if (organization != call.organization) continue;
    if (peer == call.peer || call.peer.empty() || MayBeBehind(call.peer, call.period())) choices.push_back(peer);
  }
  return choices;
}

Excuse Excuses::ByNetwork(const ClientCall& call) const {
  using enum ClientCall::Method;
  // A client notices the end of an earlier process only when it uses the connection.
  const bool is_unavailable = call.status.code == base::StatusCode::kUnavailable;
  const Period period{is_unavailable ? call.dialled : call.started, call.ended};
  const auto is_down = [&](const std::string& peer) { return MayBeDown(peer, period); };
  if (call.peer.empty()) return std::ranges::all_of(FirstChoices(call), is_down) ? kOwnPeerIsDown : Excuse();
  if (is_down(call.peer)) return kOwnPeerIsDown;
  if ((IsMerelyLate(call) || is_unavailable) && MayHang(call.peer, call.peer, period)) return kOwnPeerIsSlow;
  if (call.method == kHeight) return {};
  if (call.method == kSubmit) return ForSubmission(call);
  if (call.method != kCommitStatus) return ForProposal(call);
  return IsMerelyLate(call) && Overlaps(Of(call.peer).unsupplied, call.period()) ? kBlockIsLate : Excuse();
}

Excuse Excuses::ForSubmission(const ClientCall& call) const {
  const std::string& relay = history_.peers.at(call.peer).relay;
  if (!relay.empty() && !Reaches(call.peer, relay, call.period())) return kTooFewOrderers;
  const std::string& sender = relay.empty() ? call.peer : relay;
  // Fabric's gateway asks Raft's orderers in turn, but BFT's all at once.
  const bool may_wait = history_.orderer_quorum == 1 && IsMerelyLate(call);
  std::size_t reached = 0;
  for (const std::string& orderer : orderers_) {
    if (may_wait && MayHang(sender, orderer, call.period())) return kGatewayWaitsForSilentOrderer;
    const auto effects = {Effect::kGone, Effect::kSlow, Effect::kApart};
    if (!Overlaps(Find(orderer, effects, history_.rejoin_time, sender), call.period())) ++reached;
  }
  return reached < history_.orderer_quorum ? kTooFewOrderers : Excuse();
}

Excuse Excuses::ForProposal(const ClientCall& call) const {
  const bool needs_others =
      call.method == ClientCall::Method::kEndorse && !call.operation.is_private() && history_.endorsements > 1;
  if (needs_others && !HasMajority(call)) return kTooFewEndorsers;
  if (MayDiffer(call)) return kEndorsersDiffer;
  if (!IsMerelyLate(call)) return {};
  // A push of private data waits for pushAckTimeout even if no acknowledgement is required.
  const bool has_pushed = call.method == ClientCall::Method::kEndorse && call.status.ok();
  if (MayHang(call.peer, ClientHistory::kHostilePeers, call.period())) return kGatewayWaitsForSilentPeer;
  const std::vector<std::string> choices = FirstChoices(call);
  for (const auto& [other, troubles] : troubles_) {
    const bool is_receiver =
        has_pushed && call.operation.is_private() && Has(history_.members, history_.organizations.at(other));
    if (other == call.peer || (!needs_others && !is_receiver && !Has(choices, other))) continue;
    if (MayHang(call.peer, other, call.period())) return kGatewayWaitsForSilentPeer;
    if (call.status.ok() && !Reaches(call.peer, other, call.period())) return kGatewayTriesDeadPeerFirst;
  }
  return {};
}

bool Excuses::CanExecute(const std::string& peer, const ClientCall& call) const {
  return !MayBeDown(peer, call.period()) && !Overlaps(Of(peer).without_chaincode, call.period()) &&
         Reaches(call.peer, peer, call.period());
}

// The gateway passes a public evaluation on to all peers, and other calls only to its siblings.
bool Excuses::HasSubstitute(const ClientCall& call) const {
  // The next peer refuses a range if it lacks a value, or is outside the collection.
  if (call.operation.is_private() && call.operation.is_range() && call.status.code == base::StatusCode::kUnavailable) {
    return false;
  }
  const bool is_evaluation = call.method == ClientCall::Method::kEvaluate;
  // The next peer may lack a private value or an acknowledgement. A chaincode's own error has the code kUnknown.
  if (call.operation.is_private() && (!is_evaluation || call.status.code == base::StatusCode::kUnknown)) return false;
  const bool may_leave = is_evaluation && !call.operation.is_private();
  bool is_found = false;
  // A slow execution begins again at the next peer.
  bool may_wait = call.operation.busy() > 0s || MayHang(call.peer, ClientHistory::kHostilePeers, call.period());
  for (const auto& [other, troubles] : troubles_) {
    if (!may_leave && history_.organizations.at(other) != call.organization) continue;
    is_found = is_found || CanExecute(other, call);
    may_wait = may_wait || !Reaches(call.peer, other, call.period());
  }
  return is_found && !(may_wait && IsMerelyLate(call));
}

bool Excuses::HasMajority(const ClientCall& call) const {
  std::set<std::string> organizations = {call.organization};
  for (const auto& [other, troubles] : troubles_) {
    if (CanExecute(other, call)) organizations.insert(history_.organizations.at(other));
  }
  return organizations.size() >= history_.endorsements;
}

// Returns whether endorsers may be at heights between which a key of the call has changed.
bool Excuses::MayDiffer(const ClientCall& call) const {
  if (call.method != ClientCall::Method::kEndorse || call.operation.is_private() || history_.endorsements == 1) {
    return false;
  }
  if (!IsMerelyLate(call) && !call.status.message.contains(texts::kPayloadsDiffer)) return false;
  base::Duration oldest = call.started;
  for (const auto& [peer, troubles] : troubles_) oldest = std::min(oldest, CurrentUpTo(troubles.behind, call.started));
  return model_.HasChanged(call.operation, model_.HeightAt(oldest), model_.HeightAt(call.ended));
}

Excuse Excuses::ByChaincode(const ClientCall& call, std::uint64_t shown) const {
  using enum ClientCall::Method;
  if (call.peer.empty() || call.method == kHeight || call.method == kSubmit) return {};
  if (call.method == kCommitStatus) {
    return IsMerelyLate(call) && MayAwaitPrivateData(call.peer, call.period()) ? kBlockAwaitsPrivateData : Excuse();
  }
  const bool lacks_chaincode = Overlaps(Of(call.peer).without_chaincode, call.period());
  if (lacks_chaincode && (!history_.is_strict || !HasSubstitute(call))) return kChaincodeIsDown;
  for (const std::uint64_t block : history_.upgrades) {
    const bool is_affected = call.operation.is_private() && block == AdmissionOf(call.peer);
    if (!is_affected && call.method != kEndorse) continue;
    if (call.period().Overlaps({history_.blocks[block].time, SpreadTime(block)})) return kDefinitionsDiffer;
  }
  if (call.operation.is_private()) return ForPrivateCall(call, shown);
  if (call.method != kEndorse) return {};
  for (const auto& [peer, troubles] : troubles_) {
    if (Overlaps(troubles.without_chaincode, call.period()) && !HasMajority(call)) return kChaincodeIsDown;
    if (Overlaps(troubles.waiting, call.period()) && MayDiffer(call)) return kBlockAwaitsPrivateData;
  }
  return {};
}

Excuse Excuses::ByKnownLimit(const ClientCall& call) const {
  const bool executes = call.method == ClientCall::Method::kEvaluate || call.method == ClientCall::Method::kEndorse;
  if (!history_.is_strict || !executes || !call.operation.is_private() || call.peer.empty()) return {};
  const bool is_removed = call.status.message.contains(texts::kValuesWereRemoved);
  const bool has_waited = IsMerelyLate(call) || call.status.message.contains(texts::kStateIsBehind);
  // A peer records a wait soon after it has got the block. Without that record, its next process shows the block,
  // because the earlier one may have shown it. Ranges then wait for the block's private data.
  const auto may_have_lost_wait = [&](const std::string& peer) {
    return std::ranges::any_of(Of(peer).waiting, [&](Period wait) {
      const base::Duration recorded = FirstGap(Of(peer).unsupplied, wait.from) + kSpreadTime;
      return wait.Overlaps(call.period()) && std::ranges::any_of(history_.disturbances, [&](const Disturbance& one) {
               return one.machine == peer && StopsWithin(one, {wait.from, std::min(recorded, call.ended)});
             });
    });
  };
  for (const std::string& peer : FirstChoices(call)) {
    if (call.operation.is_range() && IsMerelyLate(call) && may_have_lost_wait(peer)) return kWaitWasNotRecorded;
    if (is_removed && HasRestartedAfterRemoval(peer, call.period())) return kRemovedBeforeRestart;
    if (has_waited && MayAwaitDefinition(peer, call.period())) return kDefinitionIsNotValidated;
  }
  return {};
}

// A peer keeps in memory only what the blocks behind a waiting one have removed from its disk.
bool Excuses::HasRestartedAfterRemoval(const std::string& peer, Period call) const {
  return std::ranges::any_of(Of(peer).waiting, [&](Period wait) {
    return wait.Overlaps(call) &&
           std::ranges::any_of(Find(peer, {Effect::kGone, Effect::kEmpty}, {}), [&](Period down) {
             return down.from <= call.until && down.Overlaps(wait) &&
                    model_.RemovesPrivateData(model_.HeightAt(wait.from) - 1, model_.HeightAt(down.from));
           });
  });
}

// Only an admission changes the collection, and only a slow peer stores a block long before it validates it.
bool Excuses::MayAwaitDefinition(const std::string& peer, Period call) const {
  const Periods slow = Find(peer, {Effect::kLate, Effect::kSlow}, history_.rejoin_time);
  return Overlaps(slow, call) && std::ranges::any_of(history_.admissions, [&](const auto& admission) {
           const base::Duration ordered = history_.blocks[admission.second].time;
           return call.Overlaps({ordered, FirstGap(Of(peer).unsupplied, ordered)});
         });
}

Excuse Excuses::ForPrivateCall(const ClientCall& call, std::uint64_t shown) const {
  Excuse excuse;
  for (const std::string& executor : FirstChoices(call)) {
    // Fabric's peer chooses whose acknowledgements it needs, so any member can make it fail.
    if (call.method == ClientCall::Method::kEndorse && history_.acknowledgements > 0) {
      const bool is_unacknowledged = call.status.message.contains(texts::kNotDisseminated);
      if (is_unacknowledged && MayHang(executor, ClientHistory::kHostilePeers, call.period())) {
        return kAcknowledgementIsMissing;
      }
      std::size_t receivers = 0;
      for (const auto& [other, organization] : history_.organizations) {
        if (other == executor || !history_.IsMember(organization, call.started)) continue;
        if (!Reaches(executor, other, call.period())) return kAcknowledgementIsMissing;
        ++receivers;
      }
      if (receivers < history_.acknowledgements) return kAcknowledgementIsMissing;
    }
    // A range is refused wherever a read of any key of the collection fails. Fabric's gives a wrong answer instead.
    if (call.operation.is_range() && call.status.code != base::StatusCode::kUnavailable) continue;
    if (call.operation.is_range() && history_.MayHaveLostValue(executor, call.ended)) return kValueIsGivenUp;
    for (std::uint64_t height = shown; !excuse && height <= model_.HeightAt(call.ended); ++height) {
      model_.Execute(call.operation, height, [&](const std::string& key, const LedgerModel::Change& change) {
        if (!excuse) excuse = ForMissingValue(executor, key, change, call.period());
        return true;
      });
    }
  }
  return excuse;
}

Excuse Excuses::ForMissingValue(const std::string& peer, const std::string& key, const LedgerModel::Change& change,
                                Period call) const {
  if (Has(change.origin->executors, peer)) return {};
  const bool is_removed = model_.IsRemoved(key, change, model_.HeightAt(call.until));
  if (const std::uint64_t admission = AdmissionOf(peer); change.origin_block < admission) {
    const base::Duration fetched = FetchTime(peer, *change.origin, SpreadTime(admission)) + kReconciliationTime;
    return is_removed || call.from <= fetched ? kValueIsOlderThanMember : Excuse();
  }
  const base::Duration ordered = history_.blocks[change.origin_block].time;
  const base::Duration fetched = FetchTime(peer, *change.origin, ordered);
  const Period given_up{ordered + history_.peers.at(peer).pull_retry_threshold, fetched + kSpreadTime};
  const bool is_fleeting = history_.block_to_live > 0 && history_.block_to_live <= kPullMarginBlocks;
  if (is_fleeting && fetched > ordered && call.from <= given_up.until) return kValueWasRemoved;
  // Before the threshold a peer shows no state with a removed value, unless a policy has renewed it or the peer
  // restarts.
  const bool may_be_shown = is_fleeting || call.until >= given_up.from || change.version.block > change.origin_block ||
                            MayBeDown(peer, {ordered, call.until});
  if (is_removed && may_be_shown && (fetched > ordered || MayAwaitPrivateData(peer, {ordered, ordered})))
    return kValueWasRemoved;
  return fetched > ordered && given_up.from <= given_up.until && call.Overlaps(given_up) ? kValueIsGivenUp : Excuse();
}

}  // namespace grapevine::scenario
