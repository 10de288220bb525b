// /gateway.Gateway/Endorse where this peer runs the chaincode. Internal to the library.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "services/gateway/endorsement_needs.h"
#include "services/gateway/endorsement_plan.h"
#include "services/gateway/endorser_question.h"
#include "services/gateway/error_details.h"
#include "services/gateway/gateway_call.h"
#include "services/gateway/gateway_context.h"
#include "services/gateway/proposal_request.h"

namespace grapevine::services {

// One peer of the own organisation endorses first, this one if it can; that tells who else must, under the policies of
// what the transaction touches. The others are asked in parallel. If the client names organisations, one peer of each
// endorses instead. Passes the call on if this peer does not run the chaincode and another gateway takes it.
//
// A sibling that is ahead endorses instead of this peer, whose result would not match. If that sibling runs Fabric,
// this peer evaluates the proposal first, so that its refusal of a query still counts.
//
// All endorsers must have the same result, so one of them must have all that this peer has shown. The others are
// asked at once. One that may lag and has another result is asked again when it has caught up. After any other
// mismatch, the call waits for no peer that is known to be silent, unless the result has read an older state. Then it
// waits for the silent peer and for that endorser to catch up, whichever comes first.
class EndorseCall final : public GatewayTask {
 public:
  // The channel has members and a state; `queries` of the context is not null.
  EndorseCall(GatewayContext& context, GatewayCall& call, GatewayChannel& channel, ProposalRequest request)
      : context_(context), call_(call), channel_(channel), request_(std::move(request)) {}

  void Start() override;
  bool Concerns(const std::string& channel) const override { return channel == request_.channel; }

 private:
  using Lag = PeerQuestion::Lag;
  using History = PeerQuestion::History;
  struct Question {
    std::unique_ptr<EndorserQuestion> pending;
    Lag lag = Lag::kRefuse;  // Only kRefuse ensures that the answer is current.
    History history = History::kAny;
    std::optional<EndorserAnswer> answer{};  // It waits here for a current answer to be compared with.
  };

  void PassOn();
  bool IsFabricSiblingAhead() const;
  void EvaluateHere();
  void AskEndorsers();
  // Makes these the endorsers, in the order in which they are asked.
  void SetEndorsers(std::vector<RankedPeer> others, bool with_self);
  void AskFirst();
  void AskNamed();
  // No peer that is needed has advertised the chaincode. That takes a while after its definition is committed, so
  // others are asked all the same. The client gets this status if that fails.
  void Guess(base::StatusCode code, std::string message);
  // Waits for the world state, which says who must endorse and who may see transient data.
  void FindOthersWhenCurrent();
  void FindOthers(bool is_guess = false);
  void GoOnWithoutPlan(const std::string& reason);
  void RetryConnectingEndorsers();
  bool IsSilent(std::size_t endorser) const;
  void GiveUpSilentEndorsers();
  void AskOutdatedEndorsers();
  // Asks the endorsers that are still missing, or ends the call.
  void Continue();
  // Asks at once if `may_lag` is set and there will be a current result to compare the answer with.
  void Ask(std::size_t endorser, bool may_lag);
  bool AwaitsCurrentAnswer() const;
  void TakeAnswer(std::size_t endorser, EndorserAnswer answer);
  // Enters the answer in the plan, and forgets the question. `is_same` says whether it has the first payload.
  void Record(std::size_t endorser, bool is_same);
  void CompareLaggingAnswers();
  // Returns why the answer is no endorsement of the transaction; OK if it is one.
  base::Status Check(const Member& peer, const EndorserAnswer& answer, bool is_same);
  void Finish();
  void Fail(base::StatusCode code, std::string message);

  EndorsedTransaction Transaction(bool is_guess) const;
  // Returns the standings of the peers that have endorsed or failed.
  std::map<PeerAddress, Standing> Outcomes() const;
  base::Logger Log() const;
  base::Duration elapsed() const { return context_.environment.executor.Now() - began_; }
  bool is_first() const { return request_.organizations.empty() && config_ == nullptr; }

  GatewayContext& context_;
  GatewayCall& call_;
  GatewayChannel& channel_;
  ProposalRequest request_;
  base::SteadyTime began_ = context_.environment.executor.Now();
  bool can_pass_on_ = false;
  bool has_awaited_members_ = false;
  bool was_rejected_here_ = false;               // This peer or its chaincode has rejected the proposal.
  bool has_current_result_ = false;              // An endorser has had all that this peer had shown.
  bool has_mismatch_ = false;                    // An endorser that is not behind has had another result.
  bool is_within_limit_ = false;                 // A Grapevine peer has endorsed, so no query was cut.
  bool has_whole_history_ = false;               // A peer has endorsed that can have ended no history early.
  std::optional<std::uint64_t> current_height_;  // the channel's when the call began
  std::shared_ptr<const ChannelPeers> members_;
  std::vector<RankedPeer> endorsers_;    // by index, as the plan has them
  std::optional<EndorsementPlan> plan_;  // first for one endorser, then for all
  msp::ChannelConfigPtr config_;         // by whose policies they are chosen; null: by none yet
  std::unique_ptr<EndorserQuestion> evaluation_;
  std::map<std::size_t, Question> asked_;
  EndorserAnswer first_;  // All must endorse the payload of the first endorsement.
  base::Endpoint first_endorser_;
  std::map<PeerAddress, std::string> endorsements_;  // These are copies, so that the answers can go.
  std::set<PeerAddress> failed_;
  std::set<PeerAddress> connecting_;  // These have failed only because they have not answered a dial yet.
  std::set<PeerAddress> outdated_;    // These have failed only because they have read an older state.
  std::vector<PeerFailure> failures_;
  std::optional<base::Status> refusal_;  // see Guess
  base::Handle pending_;
};

}  // namespace grapevine::services
