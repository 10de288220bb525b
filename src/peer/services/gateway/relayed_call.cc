#include "services/gateway/relayed_call.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>

#include "base/error_texts.h"
#include "common/common.pb.h"
#include "endorsement/refused_query.h"
#include "endorsement/system_chaincode.h"
#include "msp/consenters.h"
#include "services/gateway/peer_choice.h"
#include "services/gateway/private_answers.h"
#include "services/gateway/query_refusal.h"
#include "validation/system_chaincodes.h"

namespace grapevine::services {

using base::StatusCode;
using endorsement::QueryRefusal;

namespace {

// An ordering service to which an upload did not advance is not the first choice for so long.
constexpr base::Duration kOrderersAvoided = std::chrono::minutes(5);

bool IsAnsweredHereOnly(const std::string& chaincode) {
  return validation::FindSystemName(chaincode).answered_by == validation::AnsweredBy::kThisPeer;
}

bool RunsChaincode(const RankedPeer& peer, const std::string& chaincode) {
  return peer.has_chaincode || endorsement::IsSystemChaincode(chaincode);
}

// Returns whether an evaluation that has failed at this peer must stay in the peer's organisation. A peer outside a
// collection would answer a range over it with no rows and no error.
bool MayConcernCollection(const Member& endorser, const base::Status& failure) {
  if (endorser.is_self && failure.code == StatusCode::kUnavailable) return true;
  return texts::MayConcernCollection(failure.message);
}

// The peer was not asked, or has nobody else to ask: the next one may.
bool IsWorthAnother(const base::Status& status) {
  return status.code == StatusCode::kUnavailable || status.code == StatusCode::kUnimplemented;
}

// Returns whether a gateway has refused a submit itself, because it lacks the channel or by its ACL.
bool HasAskedNoOrderer(const base::Status& status) {
  return status.code == StatusCode::kFailedPrecondition || status.code == StatusCode::kPermissionDenied;
}

base::Status Unreachable(const base::Error& error) {
  return {.code = StatusCode::kUnavailable, .message = error.message, .details = {}};
}

}  // namespace

void RelayedCall::Start() {
  if (!Read()) return;
  channel_ = context_.channels.Find(request_.channel);
  if (channel_ == nullptr) return RefuseChannel();
  ChoosePeers();
  may_answer_&& IsBestHere() ? AskHere() : AskNext();
}

bool RelayedCall::Read() {
  const auto refuse = [this](std::string reason, StatusCode code = StatusCode::kInvalidArgument) {
    call_.Fail(code, std::move(reason));
    return false;
  };
  const base::Bytes& message = call_.request();
  if (method_.has_proposal) {
    auto request = ReadProposalRequest(message, call_.admitted().get());
    if (!request) return refuse(request.error().message);
    if (request->channel.empty() && method_.is_query) return refuse("no channel id provided");
    request_ = std::move(*request);
    return true;
  }
  auto request = ReadSubmitRequest(message);
  if (!request && request.error().code == base::ErrorCode::kExhausted) {
    return refuse(request.error().message, StatusCode::kResourceExhausted);
  }
  if (!request) return refuse(request.error().message);
  request_.channel = std::move(request->channel);
  envelope_ = std::move(request->envelope);
  return true;
}

// Clients try again after UNAVAILABLE.
void RelayedCall::RefuseChannel() {
  base::Status status{.code = method_.unknown_channel,
                      .message = fmt::format("channel '{}' is not served by this peer", request_.channel),
                      .details = {}};
  if (!method_.is_query && !request_.organizations.empty()) {
    status.code = StatusCode::kUnavailable;
    status.message = fmt::format("{}{}", texts::kNoEndorsers, fmt::join(request_.organizations, ", "));
  }
  context_.RefuseChannel(call_, std::move(status));
}

bool RelayedCall::MayAsk(const std::string& organization) const {
  if (!request_.organizations.empty()) return request_.Names(organization);
  return !request_.has_transient_data || organization == context_.identity.msp->id();
}

void RelayedCall::ChoosePeers() {
  const std::string& own = context_.identity.msp->id();
  // Fabric's gateways ask the peer with the most blocks.
  const bool is_shared =
      validation::FindSystemName(request_.chaincode).answered_by == validation::AnsweredBy::kEveryPeer;
  const std::string chaincode = is_shared ? "" : request_.chaincode;
  members_ = ListPeers(context_, *channel_, chaincode);
  checks_answers_ = method_.is_query && std::ranges::any_of(members_->others, [this](const RankedPeer& peer) {
                      return peer.has_chaincode && MayAsk(peer.member->organization) &&
                             !CanVouchFor(*peer.member, *members_, request_);
                    });
  peers_ = FindPeers(1);
  if (method_.is_query) {
    const bool has_it = RunsChaincode(members_->self, request_.chaincode) && MayAsk(own);
    is_guess_ = !has_it && peers_.empty() && MayAsk(own);
    may_answer_ = context_.queries != nullptr && (has_it || is_guess_);
  } else {
    may_answer_ = !method_.has_proposal && context_.orderers != nullptr;
  }
}

std::vector<RankedPeer> RelayedCall::FindPeers(std::size_t max) const {
  std::vector<RankedPeer> found;
  // Other organisations answer for a system chaincode only if the client names them instead of this one.
  const bool is_named_system =
      !MayAsk(context_.identity.msp->id()) && endorsement::IsSystemChaincode(request_.chaincode);
  const auto choose = [&](const std::vector<RankedPeer>& peers, bool is_own) {
    for (auto peer = peers.begin(); peer != peers.end() && found.size() < max; ++peer) {
      const bool executes =
          method_.is_query && (peer->has_chaincode || is_named_system) && MayAsk(peer->member->organization);
      if (IsOwn(*peer) != is_own) continue;
      const bool stands_in = is_own && method_.has_proposal && !method_.is_query && StandsIn(*peer, *channel_, call_);
      if (executes || stands_in || (is_own && !checks_answers_ && MayPassOn(*peer, *members_, request_)))
        found.push_back(*peer);
    }
  };
  if (!is_named_system) choose(members_->Of(context_.identity.msp->id()), /*is_own=*/true);
  // A gateway of the own organisation asks the peers of others itself.
  if (method_.is_query && (checks_answers_ || std::ranges::none_of(found, &RankedPeer::takes_calls))) {
    choose(members_->others, /*is_own=*/false);
  }
  return found;
}

bool RelayedCall::IsBestHere() const {
  if (peers_.empty()) return true;
  if (!method_.has_proposal) {
    return peers_.back().is_avoided || (context_.environment.executor.Now() >= channel_->orderers_avoided_until &&
                                        !AllOrderers(&OrdererLinks::IsSilent));
  }
  // Heights decide only within the organisation, because other organisations hold other private data.
  const RankedPeer& best = peers_.back();
  // A Fabric peer would answer a query that this one refuses, and nothing in its answer shows that rows are missing.
  if (!IsGrapevine(*best.member) && channel_->is_current() && !endorsement::IsSystemChaincode(request_.chaincode))
    return true;
  return IsAnsweredHereOnly(request_.chaincode) || !IsOwn(best) || !RunsChaincode(best, request_.chaincode) ||
         !KnowsMore(best, channel_->view.height());
}

void RelayedCall::AskHere() {
  may_answer_ = false;
  method_.has_proposal ? AskEndorser(*members_->self.member) : AskOrderers();
}

void RelayedCall::AskOrderers() {
  submission_.emplace(
      context_.environment, *context_.orderers, context_.find_orderers(request_.channel), envelope_,
      [this](const base::Result<BroadcastAnswer>& answer) { TakeOrderersAnswer(answer); },
      msp::CountConsenters(*channel_->view.config()), call_.deadline());
  if (!peers_.empty()) WatchUpload();
}

void RelayedCall::AvoidOrderers(base::Duration at_least) {
  const base::SteadyTime now = context_.environment.executor.Now();
  channel_->orderers_avoided_until = std::max(channel_->orderers_avoided_until, now + at_least);
}

bool RelayedCall::AllOrderers(bool (OrdererLinks::*has)(const delivery::OrdererAddress&) const) const {
  return std::ranges::all_of(context_.find_orderers(request_.channel).orderers,
                             std::bind_front(has, context_.orderers.get()));
}

void RelayedCall::WatchUpload() {
  pending_ = base::ProgressDeadline(
      context_.environment.executor, context_.config.dial_timeout, [this] { return submission_->sent(); },
      [this] { UploadIsLate(); });
}

// Other peers may reach an ordering service that this one does not. They get the envelope only while the upload can
// still be cancelled, or it could be ordered twice.
void RelayedCall::UploadIsLate() {
  if (submission_->is_waiting()) return WatchUpload();  // Each of its waits has a limit of its own.
  if (AllOrderers(&OrdererLinks::IsDistrusted)) AvoidOrderers(context_.config.avoid_time);
  if (submission_->sent() >= envelope_.size()) return WatchUpload();
  AvoidOrderers(kOrderersAvoided);  // A probe would not show that uploads advance again.
  may_answer_ = true;               // after the other peers, without a time limit
  TakeOrderersAnswer(base::Fail(base::ErrorCode::kTimeout, "the upload does not advance"));
}

void RelayedCall::TakeOrderersAnswer(const base::Result<BroadcastAnswer>& answer) {
  pending_.Reset();
  if (answer && answer->status == common::SUCCESS) {
    channel_->orderers_avoided_until = {};
    channel_->submitter.reset();
    return call_.Finish({});
  }
  PeerFailure failure{.address = "ordering service", .organization = {}, .status = {}};
  if (answer) {
    std::string reason = fmt::format("received unsuccessful response from orderer: {}{}, info={}",
                                     texts::kOrderersStatus, common::Status_Name(answer->status), answer->info);
    failure.status.message = reason;
    return call_.Finish(
        {.status = WithDetails(StatusCode::kAborted, std::move(reason), {std::move(failure)}), .response = {}});
  }
  // A full orderer is as full for other peers, whose gateways would not repeat an envelope.
  if (answer.error().code != base::ErrorCode::kExhausted) AvoidOrderers(context_.config.avoid_time);
  failure.status = Unreachable(answer.error());
  failures_.push_back(std::move(failure));
  submission_.reset();
  AskNext();
}

void RelayedCall::AskEndorser(const Member& endorser) {
  endorser_ = std::make_unique<EndorserQuestion>(
      context_, *channel_, endorser, request_.signed_proposal, EndorserQuestion::Need::kResponse,
      [this, &endorser](EndorserAnswer answer) { TakeEvaluation(endorser, std::move(answer)); }, call_.admitted(),
      PeerQuestion::Lag::kRefuse,
      HasShortHistory(failures_) ? PeerQuestion::History::kWhole : PeerQuestion::History::kAny);
}

void RelayedCall::TakeEvaluation(const Member& endorser, EndorserAnswer answer) {
  if (answer.status.code == StatusCode::kUnimplemented) return AskNext();
  DiscardIfUnvouched(answer, endorser, *members_, request_);
  // The client gets the status that this Fabric sibling's own gateway gives.
  if (answer.is_rejected && TakesCalls(endorser) && endorser.organization == context_.identity.msp->id()) {
    answer.status.code = StatusCode::kFailedPrecondition;
    answer.is_final = true;
  }
  if (answer.status.ok() || answer.is_final || (endorser.is_self && IsAnsweredHereOnly(request_.chaincode))) {
    return call_.Finish(EvaluationResult(std::move(answer), FailureOf(endorser, {})));
  }
  if (endorser.is_self && answer.status.code == StatusCode::kUnavailable && channel_->view.first_catch_up())
    refusal_ = WithDetails(answer.status.code, answer.status.message, {FailureOf(endorser, answer.status)});
  if (answer.refusal != QueryRefusal::kNone || MayConcernCollection(endorser, answer.status))
    only_organization_ = endorser.organization;
  TryNext(endorser, std::move(answer.status), answer.refusal);
}

void RelayedCall::AskNext() {
  if (!std::exchange(has_all_peers_, true)) {
    const std::vector<RankedPeer> ranked = InOrder(FindPeers(SIZE_MAX), context_.environment.random);
    peers_.clear();
    for (const bool is_own : {false, true}) {
      std::copy_if(ranked.rbegin(), ranked.rend(), std::back_inserter(peers_),
                   [&](const RankedPeer& peer) { return IsOwn(peer) == is_own; });
    }
  }
  if (!only_organization_.empty()) {
    std::erase_if(peers_, [this](const RankedPeer& peer) {
      return peer.member->organization != only_organization_ || !RunsChaincode(peer, request_.chaincode) ||
             (is_private_ && !CanVouchFor(*peer.member, *members_, request_));
    });
  }
  if (peers_.empty()) return may_answer_ ? AskHere() : GiveUp();
  if (may_answer_ && method_.is_query && IsBestHere()) return AskHere();
  if (method_.has_proposal) call_.KeepMemory(0);
  // A sibling's gateway could go on to another organisation, or back to the peer that has refused.
  const bool needs_endorser = checks_answers_ || FindRefusedQuery(failures_) != nullptr;
  const bool takes_call = peers_.back().takes_calls || !method_.is_query;
  if (takes_call && IsOwn(peers_.back()) && !needs_endorser) return AskGateway();
  const Member& endorser = *peers_.back().member;
  peers_.pop_back();
  AskEndorser(endorser);
}

void RelayedCall::AskGateway() {
  PeerConnections::Request request{.method = method_.path,
                                   .message = call_.request(),
                                   .deadline = call_.deadline(),
                                   .headers = {{kPassedOnHeader, "1"}}};
  const auto answered = [this](PeerConnections::Answer answer) { TakeGatewaysAnswer(std::move(answer)); };
  if (method_.has_proposal) {
    gateway_ = std::make_unique<PeerQuestion>(context_, *channel_, *peers_.back().member, std::move(request), answered);
  } else {
    pending_ = context_.peers.Call(AddressOf(*peers_.back().member), std::move(request), answered);
  }
}

// What the best peer has said stands unless another one knows better.
void RelayedCall::TakeGatewaysAnswer(PeerConnections::Answer answer) {
  // A peer that has asked no orderer cannot say what became of an earlier attempt to submit.
  if (answer && HasAskedNoOrderer(answer->status) && !method_.has_proposal && !failures_.empty()) {
    answer->status.code = StatusCode::kUnavailable;
  }
  if (answer && answer->status.ok() && !method_.has_proposal) channel_->submitter = AddressOf(*peers_.back().member);
  if (answer && method_.is_query && endorsement::IsRefusedQuery(answer->status.message)) {
    // That gateway has chosen another peer, so its own endorser is still worth asking.
    only_organization_ = peers_.back().member->organization;
    return TryNext(*peers_.back().member, Unreachable({base::ErrorCode::kUnavailable, answer->status.message}),
                   QueryRefusal::kPrivateData);
  }
  if (answer && answer->status.ok() && method_.has_proposal && !method_.is_query) {
    base::Status refusal = CheckPreparedAnswer(answer->response, *peers_.back().member, *members_, request_);
    if (!refusal.ok()) return call_.Finish({.status = std::move(refusal), .response = {}});
  }
  if (answer && !IsWorthAnother(answer->status)) return call_.Finish(std::move(*answer));
  if (answer && answer->status.code == StatusCode::kUnavailable && !refusal_) refusal_ = answer->status;
  const Member& peer = *peers_.back().member;
  peers_.pop_back();
  TryNext(peer, answer ? std::move(answer->status) : Unreachable(answer.error()));
}

void RelayedCall::TryNext(const Member& failed, base::Status failure, QueryRefusal refusal) {
  failures_.push_back(FailureOf(failed, std::move(failure), refusal));
  is_private_ = is_private_ || ConcernsPrivateData(refusal);
  // A Fabric peer would answer with the rows up to its limit.
  refusal == QueryRefusal::kOverLimit ? GiveUp() : AskNext();
}

void RelayedCall::GiveUp() {
  if (const PeerFailure* const refused = FindRefusedQuery(failures_)) {
    return call_.Finish(ResultOfRefusal(*refused, failures_));
  }
  if (refusal_) return call_.Finish({.status = std::move(*refusal_), .response = {}});
  const bool nobody = failures_.empty() || is_guess_;
  StatusCode code = nobody ? method_.no_peers : method_.all_failed;
  // A peer, not its chaincode, has failed.
  if (!nobody && failures_.back().status.code == StatusCode::kAborted) code = StatusCode::kAborted;
  if (method_.has_proposal && channel_->view.first_catch_up()) code = StatusCode::kUnavailable;  // A retry will help.
  const std::string text = fmt::format(fmt::runtime(nobody ? method_.no_peers_text : method_.all_failed_text),
                                       request_.chaincode, request_.channel, context_.identity.msp->id());
  call_.Finish({.status = WithDetails(code, text, failures_), .response = {}});
}

}  // namespace grapevine::services
