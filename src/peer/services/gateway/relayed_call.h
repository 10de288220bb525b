// /gateway.Gateway/Evaluate, Endorse and Submit: answered here, or by the first other peer that can. Internal to the
// library.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/grpc_methods.h"
#include "services/broadcast/submission.h"
#include "services/gateway/endorser_question.h"
#include "services/gateway/error_details.h"
#include "services/gateway/gateway_call.h"
#include "services/gateway/gateway_context.h"
#include "services/gateway/proposal_request.h"
#include "services/members.h"

namespace grapevine::services {

// What is particular to a method.
struct RelayedMethod {
  const char* path;
  bool has_proposal;  // to a chaincode, and its answer depends on the state
  bool is_query;      // one endorser answers it
  base::StatusCode unknown_channel;
  // {0}: chaincode, {1}: channel, {2}: own organisation.
  base::StatusCode no_peers;
  const char* no_peers_text;
  base::StatusCode all_failed;
  const char* all_failed_text;
};

inline constexpr RelayedMethod kRelayedEvaluate = {
    .path = methods::kEvaluate,
    .has_proposal = true,
    .is_query = true,
    .unknown_channel = base::StatusCode::kUnavailable,
    .no_peers = base::StatusCode::kFailedPrecondition,
    .no_peers_text = "no peers available to evaluate chaincode {0} in channel {1}",
    .all_failed = base::StatusCode::kUnavailable,
    .all_failed_text = "failed to evaluate transaction, see attached details for more info"};
inline constexpr RelayedMethod kRelayedEndorse = {
    .path = methods::kEndorse,
    .has_proposal = true,
    .is_query = false,
    .unknown_channel = base::StatusCode::kFailedPrecondition,
    .no_peers = base::StatusCode::kUnavailable,
    .no_peers_text = "failed to find any endorsing peers for org(s): {2}",
    .all_failed = base::StatusCode::kAborted,
    .all_failed_text = "failed to endorse transaction, see attached details for more info"};
inline constexpr RelayedMethod kRelayedSubmit = {
    .path = methods::kSubmit,
    .has_proposal = false,
    .is_query = false,
    .unknown_channel = base::StatusCode::kPermissionDenied,
    .no_peers = base::StatusCode::kUnavailable,
    .no_peers_text = "no orderer nodes available",
    .all_failed = base::StatusCode::kUnavailable,
    .all_failed_text = "no orderers could successfully process transaction"};

class RelayedCall final : public GatewayTask {
 public:
  RelayedCall(GatewayContext& context, GatewayCall& call, const RelayedMethod& method)
      : context_(context), call_(call), method_(method) {}

  void Start() override;
  bool Concerns(const std::string& channel) const override { return channel == request_.channel; }

 private:
  // False: the call is over.
  bool Read();
  void RefuseChannel();
  void ChoosePeers();
  // Returns the best `max` of the other peers that may be asked.
  std::vector<RankedPeer> FindPeers(std::size_t max) const;
  // Whether the client lets this organisation see its proposal.
  bool MayAsk(const std::string& organization) const;
  bool IsOwn(const RankedPeer& peer) const { return peer.member->organization == context_.identity.msp->id(); }
  // Returns whether this peer is asked before the best of the others.
  bool IsBestHere() const;

  void AskHere();
  void AskOrderers();
  void AvoidOrderers(base::Duration at_least);
  // Returns whether every orderer of the channel has the property.
  bool AllOrderers(bool (OrdererLinks::*has)(const delivery::OrdererAddress&) const) const;
  void WatchUpload();
  void UploadIsLate();
  void TakeOrderersAnswer(const base::Result<BroadcastAnswer>& answer);
  void AskEndorser(const Member& endorser);
  void TakeEvaluation(const Member& endorser, EndorserAnswer answer);
  // Asks the next peer, or ends the call if none is left.
  void AskNext();
  void AskGateway();
  void TakeGatewaysAnswer(PeerConnections::Answer answer);
  void TryNext(const Member& failed, base::Status failure, endorsement::QueryRefusal refusal = {});
  void GiveUp();

  GatewayContext& context_;
  GatewayCall& call_;
  const RelayedMethod& method_;
  ProposalRequest request_;  // Submit sets only the channel
  base::Bytes envelope_;     // Submit's envelope
  GatewayChannel* channel_ = nullptr;
  std::shared_ptr<const ChannelPeers> members_;
  bool may_answer_ = false;  // this peer itself, which has not been asked yet
  // No peer has advertised the chaincode. This one is asked all the same: its definition may just have been committed.
  bool is_guess_ = false;
  // Some peer's answer may have to be discarded. No gateway is asked then, because its answer has no read set.
  bool checks_answers_ = false;
  bool is_private_ = false;  // A refusal has shown that the call needs private data.
  // These are to be asked, the best last. Most calls ask none, so until AskNext only the best one is here.
  std::vector<RankedPeer> peers_;
  bool has_all_peers_ = false;
  std::string only_organization_;  // If it is set, only this organisation's peers with the chaincode are still asked.
  std::optional<base::Status> refusal_;  // that of this peer's new ledger, or else of the first gateway
  std::vector<PeerFailure> failures_;
  std::unique_ptr<EndorserQuestion> endorser_;
  std::unique_ptr<PeerQuestion> gateway_;
  std::optional<Submission> submission_;
  base::Handle pending_;
};

}  // namespace grapevine::services
