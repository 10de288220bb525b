#include "services/gateway/endorse_call.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <numeric>
#include <tuple>
#include <utility>

#include "base/error_texts.h"
#include "base/inspection.h"
#include "endorsement/admission.h"
#include "endorsement/proposal_log.h"
#include "endorsement/system_chaincode.h"
#include "msp/peer_organizations.h"
#include "services/gateway/payload_difference.h"
#include "services/gateway/peer_choice.h"
#include "services/gateway/prepared_transaction.h"
#include "services/gateway/private_answers.h"
#include "services/gateway/query_refusal.h"
#include "services/gateway/relayed_call.h"

namespace grapevine::services {

using base::Result;
using base::StatusCode;
using endorsement::LoggedProposal;
using endorsement::QueryRefusal;

namespace {

// A call to a peer that has just started waits so long for gossip to show the other organisations.
constexpr base::Duration kMaxWaitForMembers = std::chrono::seconds(8);
constexpr base::Duration kMembersInterval = std::chrono::milliseconds(250);
// A call that waits for a silent peer looks this often whether an outdated endorser has caught up.
constexpr base::Duration kCatchUpInterval = std::chrono::milliseconds(500);
// A worker assembles a larger transaction. Copying a smaller one costs less than handing it over.
constexpr std::size_t kMaxAssembledOnExecutor = std::size_t{128} << 10;

constexpr char kIsSilent[] = "it is silent, and another endorser's result has differed";

std::vector<Standing> StandingsOf(const std::vector<RankedPeer>& peers,
                                  const std::map<PeerAddress, Standing>& outcomes) {
  std::vector<Standing> standings;
  for (const RankedPeer& peer : peers) {
    const auto outcome = outcomes.empty() ? outcomes.end() : outcomes.find(AddressOf(*peer.member));
    const Standing possible = peer.is_avoided ? Standing::kDoubtful : Standing::kNew;
    standings.push_back(outcome == outcomes.end() ? possible : outcome->second);
  }
  return standings;
}

// Plans among all members of the channel. A worker does that, because it takes longer in a larger channel.
struct EndorsementSearch {
  void Run(const committer::StateView& state) {
    endorsers = InOrder(peers->others, random);
    InsertSelf(endorsers, peers->self, height);
    std::vector<Member> members;
    members.reserve(endorsers.size());
    for (const RankedPeer& peer : endorsers) members.push_back(*peer.member);
    std::vector<Candidate> candidates = identities->Recognize(std::move(members), config);
    const auto unknown = std::ranges::count(candidates, nullptr, &Candidate::identity);
    plan = PlanEndorsements(transaction, state, config, candidates, StandingsOf(endorsers, outcomes), random);
    if (std::ranges::count(candidates, nullptr, &Candidate::identity) == unknown) return;
    learned = std::make_shared<MemberIdentities>();
    learned->Remember(candidates, config);
  }

  EndorsedTransaction transaction;
  std::shared_ptr<const ChannelPeers> peers;
  std::shared_ptr<const MemberIdentities> identities;
  msp::ChannelConfigPtr config;
  std::uint64_t height = 0;
  std::map<PeerAddress, Standing> outcomes;
  base::Random random;

  // Run sets these.
  std::vector<RankedPeer> endorsers{};
  std::optional<Result<EndorsementPlan>> plan{};
  std::shared_ptr<MemberIdentities> learned{};  // It is null if no identity was new.
};

}  // namespace

void EndorseCall::Start() {
  members_ = ListPeers(context_, channel_, request_.chaincode);
  const std::vector<RankedPeer>& siblings = members_->Of(context_.identity.msp->id());
  const auto stands_in = [this](const RankedPeer& sibling) { return StandsIn(sibling, channel_, call_); };
  if (request_.organizations.empty() && std::ranges::any_of(siblings, stands_in)) return PassOn();
  can_pass_on_ = std::ranges::any_of(
      siblings, [this](const RankedPeer& sibling) { return MayPassOn(sibling, *members_, request_); });
  current_height_ = channel_.view.current_height();
  // A Fabric sibling's gateway could choose a peer whose private answer would be discarded.
  const bool runs_at_grapevine =
      members_->self.has_chaincode || RunsAtGrapevine(context_.identity.msp->id(), *members_);
  if (can_pass_on_ && (!current_height_ || !runs_at_grapevine)) return PassOn();
  if (!current_height_ && request_.organizations.empty()) {
    return Fail(StatusCode::kUnavailable, "the endorsers are not known: " + channel_.view.NotCurrent().message);
  }
  IsFabricSiblingAhead() ? EvaluateHere() : AskEndorsers();
}

// Returns whether a Fabric sibling would be asked before this peer, although this one could execute the proposal.
bool EndorseCall::IsFabricSiblingAhead() const {
  const std::string& own = context_.identity.msp->id();
  const auto is_ahead = [this](const RankedPeer& sibling) {
    return KnowsMore(sibling, channel_.view.height()) && sibling.has_chaincode && !IsGrapevine(*sibling.member);
  };
  return std::ranges::any_of(members_->Of(own), is_ahead) && members_->self.has_chaincode && channel_.is_current() &&
         (request_.organizations.empty() || request_.Names(own)) && !endorsement::IsSystemChaincode(request_.chaincode);
}

// Only these two refusals count. A Fabric peer's answer to a query of private data is discarded anyway.
void EndorseCall::EvaluateHere() {
  const auto evaluated = [this](EndorserAnswer answer) {
    if (answer.refusal == QueryRefusal::kOverLimit || answer.refusal == QueryRefusal::kShortHistory)
      failures_.push_back(FailureOf(*members_->self.member, std::move(answer.status), answer.refusal));
    if (call_.admitted() != nullptr) call_.admitted()->ForgetExecution();
    AskEndorsers();
  };
  evaluation_ = std::make_unique<EndorserQuestion>(context_, channel_, *members_->self.member, request_.signed_proposal,
                                                   EndorserQuestion::Need::kResponse, evaluated, call_.admitted());
}

void EndorseCall::AskEndorsers() { request_.organizations.empty() ? AskFirst() : AskNamed(); }

// Passes the call on. RelayedCall parses the request again.
void EndorseCall::PassOn() { call_.Run(std::make_unique<RelayedCall>(context_, call_, kRelayedEndorse)); }

void EndorseCall::SetEndorsers(std::vector<RankedPeer> others, bool with_self) {
  endorsers_ = InOrder(std::move(others), context_.environment.random);
  if (with_self) InsertSelf(endorsers_, members_->self, channel_.view.height());
}

void EndorseCall::AskFirst() {
  const auto choose = [this](std::vector<RankedPeer> others) {
    std::erase_if(others, [](const RankedPeer& peer) { return !peer.has_chaincode; });
    SetEndorsers(std::move(others), members_->self.has_chaincode);
  };
  choose(members_->Of(context_.identity.msp->id()));
  if (endorsers_.empty() && !request_.has_transient_data) choose(members_->others);
  if (endorsers_.empty()) {
    Guess(StatusCode::kFailedPrecondition,
          request_.has_transient_data
              ? "no endorsers found in the gateway's organization; retry specifying endorsing organization(s) to "
                "protect transient data"
              : fmt::format("no combination of peers can be derived which satisfy the endorsement policy: no peer in "
                            "channel {} has chaincode {}",
                            request_.channel, request_.chaincode));
    endorsers_ = {members_->self};
  }
  EndorsementPlan::Endorsers anyone(endorsers_.size());
  std::iota(anyone.begin(), anyone.end(), std::size_t{0});
  plan_ = EndorsementPlan(StandingsOf(endorsers_, {}), {std::move(anyone)}, {Layout{0}});
  Continue();
}

// One of each organisation: whether that is enough is the client's affair.
void EndorseCall::AskNamed() {
  std::vector<EndorsementPlan::Endorsers> groups;
  Layout layout;
  std::vector<std::string> missing;
  const std::set<std::string> organizations(request_.organizations.begin(), request_.organizations.end());
  std::vector<RankedPeer> named;
  for (const std::string& organization : organizations) {
    std::ranges::copy(members_->Of(organization), std::back_inserter(named));
  }
  SetEndorsers(std::move(named), organizations.contains(context_.identity.msp->id()));
  for (const std::string& organization : organizations) {
    layout.push_back(static_cast<EndorserGroups::Group>(groups.size()));
    EndorsementPlan::Endorsers& group = groups.emplace_back();
    for (std::size_t i = 0; i < endorsers_.size(); ++i) {
      if (endorsers_[i].member->organization == organization) group.push_back(i);
    }
    const auto is_silent = [&](std::size_t i) { return !endorsers_[i].has_chaincode; };
    if (std::ranges::all_of(group, is_silent)) {
      missing.push_back(organization);
    } else {
      std::erase_if(group, is_silent);
    }
  }
  if (!missing.empty()) {
    Guess(StatusCode::kUnavailable, fmt::format("{}{}", texts::kNoEndorsers, fmt::join(missing, ", ")));
  }
  plan_ = EndorsementPlan(StandingsOf(endorsers_, {}), std::move(groups), {std::move(layout)});
  Continue();
}

void EndorseCall::Guess(StatusCode code, std::string message) {
  refusal_ = {.code = code, .message = std::move(message), .details = {}};
}

void EndorseCall::FindOthersWhenCurrent() {
  const auto find = [this](const Result<void>& reached) {
    if (!reached) return Fail(StatusCode::kUnavailable, "the endorsers are not known: " + reached.error().message);
    FindOthers();
  };
  // Transient data goes only to the members of collections.
  committer::ChannelView& view = channel_.view;
  const std::uint64_t needed = request_.has_transient_data ? view.collections_height({}) : 0;
  auto waiting = needed > view.height() && DependsOnCollections(Transaction(/*is_guess=*/false))
                     ? view.RequireHeight(needed, find)
                     : view.AwaitHeight(std::min(current_height_, view.current_height()), find);
  if (!waiting) return FindOthers();
  asked_.clear();
  pending_ = std::move(*waiting);
}

void EndorseCall::FindOthers(bool is_guess) {
  asked_.clear();
  if (!is_guess) refusal_.reset();
  config_ = channel_.view.config();
  const auto search =
      std::make_shared<EndorsementSearch>(EndorsementSearch{.transaction = Transaction(is_guess),
                                                            .peers = ListPeers(context_, channel_, request_.chaincode),
                                                            .identities = channel_.identities,
                                                            .config = config_,
                                                            .height = channel_.view.height(),
                                                            .outcomes = Outcomes(),
                                                            .random = context_.environment.random.Split()});
  pending_ = channel_.view.ReadState(
      [search](const committer::StateView& state) {
        search->Run(state);
        return true;
      },
      [this, search, is_guess](bool) {
        if (!*search->plan && search->plan->error().code == base::ErrorCode::kUnavailable) {
          return Fail(StatusCode::kUnavailable, "the endorsers are not known: " + search->plan->error().message);
        }
        members_ = search->peers;
        endorsers_ = std::move(search->endorsers);
        if (search->learned != nullptr) channel_.identities = search->learned;
        if (!*search->plan && is_guess) return Fail(refusal_->code, refusal_->message);
        if (!*search->plan) return GoOnWithoutPlan(search->plan->error().message);
        plan_ = std::move(**search->plan);
        Continue();
      });
}

// The policy may only seem impossible, because gossip has not shown this peer the other organisations.
void EndorseCall::GoOnWithoutPlan(const std::string& reason) {
  std::set<std::string> seen = {context_.identity.msp->id()};
  for (const RankedPeer& peer : endorsers_) seen.insert(peer.member->organization);
  // Organisations appear one by one, so a call that has begun to wait goes on after the first.
  const bool sees_all = seen.size() >= msp::CountPeerOrganizations(*config_);
  const bool is_alone = !sees_all && (seen.size() == 1 || has_awaited_members_);
  base::Executor& executor = context_.environment.executor;
  if (!is_alone) {
    Guess(StatusCode::kFailedPrecondition,
          reason + (sees_all ? "" : "; `grapevine node status` names the organisations that this peer does not see"));
  } else if (began_ - context_.started >= context_.config.warm_up) {
    Guess(StatusCode::kFailedPrecondition,
          reason + "; this peer sees no other organisation: `grapevine node status` says why");
  } else if (elapsed() < kMaxWaitForMembers &&
             call_.deadline().value_or(base::SteadyTime::max()) > executor.Now() + 2 * kMembersInterval) {
    has_awaited_members_ = true;
    pending_ = executor.After(kMembersInterval, [this] { FindOthersWhenCurrent(); });
    return;
  } else {
    Guess(StatusCode::kUnavailable,
          reason + "; this peer has just started and does not see the other organisations yet: try again");
  }
  FindOthers(/*is_guess=*/true);
}

// The short dial timeout only serves to try other endorsers first. Fabric's gateway waits for the connection.
void EndorseCall::RetryConnectingEndorsers() {
  if (was_rejected_here_ || has_mismatch_) return;  // The client should hear that error before its deadline.
  if (elapsed() >= std::min(context_.config.long_dial_timeout, context_.config.endorsement_timeout)) return;
  EndorsementPlan::Endorsers again;
  for (std::size_t i = 0; i < endorsers_.size(); ++i) {
    if (connecting_.erase(AddressOf(*endorsers_[i].member)) > 0) again.push_back(i);
  }
  plan_->Retry(again);
}

bool EndorseCall::IsSilent(std::size_t endorser) const {
  const Member& peer = *endorsers_[endorser].member;
  return !peer.is_self && !endorsements_.contains(AddressOf(peer)) && context_.peers.IsAvoided(AddressOf(peer));
}

// A mismatch usually means that a block has changed the call's keys, so a silent peer that comes back would not match
// either. The client's retry succeeds sooner. The result of a peer that is behind does not count as such a mismatch.
void EndorseCall::GiveUpSilentEndorsers() {
  for (;;) {
    const auto silent = std::ranges::find_if(plan_->team(), [this](std::size_t i) { return IsSilent(i); });
    if (silent == plan_->team().end()) return;
    const std::size_t endorser = *silent;
    const Member& peer = *endorsers_[endorser].member;
    base::MarkRecovery("silent-endorser-given-up");
    asked_.erase(endorser);
    if (failed_.insert(AddressOf(peer)).second) {
      failures_.push_back(FailureOf(peer, {.code = StatusCode::kUnavailable, .message = kIsSilent, .details = {}}));
    }
    plan_->Failed(endorser);
  }
}

// A follower whose leader has fallen silent lacks blocks until it has taken over. It is then the leader's only spare.
void EndorseCall::AskOutdatedEndorsers() {
  if (outdated_.empty()) return;
  pending_ = context_.environment.executor.After(kCatchUpInterval, [this] {
    const bool is_stuck = std::ranges::any_of(plan_->team(), [this](std::size_t i) { return IsSilent(i); });
    for (std::size_t i = 0; is_stuck && i < endorsers_.size(); ++i) {
      if (outdated_.contains(AddressOf(*endorsers_[i].member)) && !asked_.contains(i)) Ask(i, /*may_lag=*/false);
    }
    AskOutdatedEndorsers();
  });
}

void EndorseCall::Continue() {
  // A Fabric peer would endorse a result with the rows up to its limit.
  if (const PeerFailure* const refused = is_within_limit_ ? nullptr : FindRefusedQuery(failures_);
      refused != nullptr && refused->refusal == QueryRefusal::kOverLimit) {
    return call_.Finish(ResultOfRefusal(*refused, failures_));
  }
  if (has_mismatch_) GiveUpSilentEndorsers();
  if (plan_->team().empty()) RetryConnectingEndorsers();
  if (plan_->team().empty()) {
    if (const PeerFailure* const refused = was_rejected_here_ ? nullptr : FindRefusedQuery(failures_)) {
      return call_.Finish(ResultOfRefusal(*refused, failures_));
    }
    if (refusal_) return Fail(refusal_->code, refusal_->message);
    return Fail(StatusCode::kAborted, is_first() ? "failed to endorse transaction, see attached details for more info"
                                                 : "failed to collect enough transaction endorsements, see attached "
                                                   "details for more info");
  }
  if (plan_->is_complete()) {
    // Another configuration may require other endorsers, too.
    const bool is_settled = !request_.organizations.empty() || config_ == channel_.view.config();
    return is_settled ? Finish() : FindOthersWhenCurrent();
  }
  EndorsementPlan::Endorsers next = plan_->Ask();
  // The endorser that is most certain to be current comes first, so that the others need not prove that they are.
  std::ranges::sort(next, {}, [this](std::size_t i) {
    return std::tuple(channel_.IsBehind(*endorsers_[i].member), !endorsers_[i].member->is_self, i);
  });
  for (const std::size_t endorser : next) {
    // An observer would report a lagging peer's result as a fault of the chaincode.
    Ask(endorser, context_.config.observer == nullptr && channel_.IsBehind(*endorsers_[endorser].member));
  }
  AskOutdatedEndorsers();
  if (std::ranges::none_of(asked_, [this](const auto& asked) { return endorsers_[asked.first].member->is_self; })) {
    // The awaited answers and the response each have the payload too, and nothing can hold them back.
    call_.KeepMemory(first_.message.size() + first_.payload.size() * (asked_.size() + 1));
  }
}

void EndorseCall::Ask(std::size_t endorser, bool may_lag) {
  const Member& peer = *endorsers_[endorser].member;
  const bool is_compared = has_current_result_ || std::ranges::any_of(asked_, [endorser](const auto& asked) {
                             return asked.first != endorser && asked.second.lag == Lag::kRefuse;
                           });
  Lag lag = may_lag ? Lag::kIgnore : Lag::kWait;
  if (!is_compared || peer.is_self || outdated_.contains(AddressOf(peer))) lag = Lag::kRefuse;
  const History history = !has_whole_history_ && HasShortHistory(failures_) ? History::kWhole : History::kAny;
  auto pending = std::make_unique<EndorserQuestion>(
      context_, channel_, peer, request_.signed_proposal, EndorserQuestion::Need::kEndorsement,
      [this, endorser](EndorserAnswer answer) { TakeAnswer(endorser, std::move(answer)); }, call_.admitted(), lag,
      history);
  asked_[endorser] = {.pending = std::move(pending), .lag = lag, .history = history};
}

bool EndorseCall::AwaitsCurrentAnswer() const {
  return std::ranges::any_of(asked_, [](const auto& asked) { return asked.second.lag != Lag::kIgnore; });
}

void EndorseCall::TakeAnswer(std::size_t endorser, EndorserAnswer answer) {
  const StatusCode code = answer.status.code;
  if (code == StatusCode::kUnimplemented && can_pass_on_ && endorsements_.empty()) return PassOn();
  Question& question = asked_.at(endorser);
  question.pending.reset();
  question.answer = std::move(answer);
  if (question.lag != Lag::kIgnore || code == StatusCode::kUnavailable)
    Record(endorser, question.answer->payload == first_.payload);
  CompareLaggingAnswers();
  Continue();
}

void EndorseCall::CompareLaggingAnswers() {
  for (auto next = asked_.begin(); next != asked_.end();) {
    const auto& [endorser, question] = *next++;
    if (!question.answer || (first_.payload.empty() && AwaitsCurrentAnswer())) continue;
    const bool is_same = !first_.payload.empty() && question.answer->payload == first_.payload;
    is_same ? Record(endorser, is_same) : Ask(endorser, /*may_lag=*/false);
  }
}

void EndorseCall::Record(std::size_t endorser, bool is_same) {
  Question question = std::move(asked_.extract(endorser).mapped());
  EndorserAnswer& answer = *question.answer;
  const Member& peer = *endorsers_[endorser].member;
  if (outdated_.contains(AddressOf(peer)) && answer.status.code == StatusCode::kUnavailable && !answer.is_rejected) {
    return;  // It has not caught up yet.
  }
  outdated_.erase(AddressOf(peer));
  // The endorsers that a policy adds must have the first one's result.
  if (config_ == nullptr && answer.status.ok()) DiscardIfUnvouched(answer, peer, *members_, request_);
  if (answer.is_final) refusal_.reset();  // the client needs to hear this reason
  if (answer.is_final && peer.is_self) was_rejected_here_ = true;
  if (peer.is_self && answer.status.code == StatusCode::kUnavailable && channel_.view.first_catch_up())
    refusal_ = answer.status;  // Clients try again after this status.
  if (base::Status failure = Check(peer, answer, is_same); failure.ok()) {
    endorsements_[AddressOf(peer)] = *answer.endorsement;
    plan_->Endorsed(endorser);
    has_current_result_ = has_current_result_ || question.lag == Lag::kRefuse;
    is_within_limit_ = is_within_limit_ || IsGrapevine(peer);
    has_whole_history_ = has_whole_history_ || IsGrapevine(peer) || question.history == History::kWhole;
  } else {
    // The own endorser has logged its failure, and Check a mismatch.
    if (!peer.is_self && !answer.endorsement && answer.refusal != QueryRefusal::kUnvouched) {
      Log().Warn("{} of {} has not endorsed {}: {}", peer.endpoint, peer.organization,
                 LoggedProposal{request_.signed_proposal}, endorsement::ErrorForLog(Log(), failure.message));
    }
    // The policy may still need a peer whose answer was discarded.
    const bool is_new = answer.refusal == QueryRefusal::kUnvouched || failed_.insert(AddressOf(peer)).second;
    if (is_new || !answer.is_connecting) failures_.push_back(FailureOf(peer, std::move(failure), answer.refusal));
    if (answer.is_connecting) connecting_.insert(AddressOf(peer));
    plan_->Failed(endorser);
    // No other result would contradict the empty one of a peer outside the collection.
    if (!is_first() || answer.refusal == QueryRefusal::kNone) return;
    for (std::size_t i = 0; i < endorsers_.size(); ++i) {
      const Member& other = *endorsers_[i].member;
      const bool is_useless = ConcernsPrivateData(answer.refusal) && !CanVouchFor(other, *members_, request_);
      if (other.organization != peer.organization || is_useless) plan_->Failed(i);
    }
  }
}

base::Status EndorseCall::Check(const Member& peer, const EndorserAnswer& answer, bool is_same) {
  const auto fail = [](std::string reason) {
    return base::Status{.code = StatusCode::kAborted, .message = std::move(reason), .details = {}};
  };
  if (!answer.status.ok()) return answer.status;
  if (!answer.endorsement || answer.payload.empty()) return fail("it has not endorsed its answer");
  if (first_.payload.empty()) {
    first_ = answer;
    first_endorser_ = peer.endpoint;
  } else if (!is_same) {
    Log().Warn("ProposalResponsePayloads do not match between {} and {} for {}: {}", first_endorser_, peer.endpoint,
               LoggedProposal{request_.signed_proposal}, LoggedDifference{first_.payload, answer.payload});
    if (!HasReadOlderState(first_.payload, answer.payload)) {
      has_mismatch_ = true;
    } else if (!failed_.contains(AddressOf(peer))) {  // It executes the proposal once more at most.
      outdated_.insert(AddressOf(peer));
    }
    return fail(texts::kPayloadsDiffer);
  }
  return {};
}

void EndorseCall::Finish() {
  asked_.clear();
  std::vector<std::string> endorsements;
  for (const std::size_t endorser : plan_->team()) {
    endorsements.push_back(endorsements_.at(AddressOf(*endorsers_[endorser].member)));
  }
  auto assemble = [proposal = request_.signed_proposal, payload = first_.message.Slice(first_.payload),
                   endorsements = std::move(endorsements)] {
    return base::UnaryResult{.status = {}, .response = base::Bytes(PrepareResponse(proposal, payload, endorsements))};
  };
  if (request_.signed_proposal.size() + first_.payload.size() <= kMaxAssembledOnExecutor)
    return call_.Finish(assemble());
  pending_ = context_.environment.workers.Run(base::WorkKind::kQuery, std::move(assemble),
                                              [this](base::UnaryResult result) { call_.Finish(std::move(result)); });
}

void EndorseCall::Fail(StatusCode code, std::string message) {
  if (code != StatusCode::kAborted) {  // else the failures of the endorsers are in the log
    Log().Warn("found no endorsers for {}: {}", LoggedProposal{request_.signed_proposal},
               endorsement::ShortenForLog(message));
  }
  call_.Finish({.status = WithDetails(code, std::move(message), failures_), .response = {}});
}

EndorsedTransaction EndorseCall::Transaction(bool is_guess) const {
  return {.chaincode = request_.chaincode,
          .interest = first_.message.Slice(first_.interest),
          .payload = first_.message.Slice(first_.payload),
          .has_transient_data = request_.has_transient_data,
          .presumes_chaincodes = is_guess};
}

std::map<PeerAddress, Standing> EndorseCall::Outcomes() const {
  std::map<PeerAddress, Standing> outcomes;
  for (const PeerAddress& address : failed_) outcomes[address] = Standing::kFailed;
  for (const auto& endorsed : endorsements_) outcomes[endorsed.first] = Standing::kEndorsed;
  return outcomes;
}

base::Logger EndorseCall::Log() const {
  return endorsement::WithProposal(context_.environment.log, request_.signed_proposal);
}

}  // namespace grapevine::services
