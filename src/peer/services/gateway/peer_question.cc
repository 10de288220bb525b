#include "services/gateway/peer_question.h"

#include <algorithm>
#include <utility>

#include "gateway/gateway.pb.h"

namespace grapevine::services {

PeerQuestion::PeerQuestion(GatewayContext& context, GatewayChannel& channel, const Member& peer,
                           PeerConnections::Request request, Done done, Lag lag)
    : context_(context),
      channel_(channel),
      address_(AddressOf(peer)),
      request_(std::move(request)),
      done_(std::move(done)),
      lag_(lag) {
  lag == Lag::kIgnore || !channel_.progress.IsBehind(peer) ? Ask() : LetCatchUp();
}

void PeerQuestion::LetCatchUp() {
  ::gateway::CommitStatusRequest request;
  request.set_transaction_id(channel_.progress.transaction());
  request.set_channel_id(channel_.judged.config()->channel_id());
  request.set_identity(context_.identity.identity.ToString());
  const base::Bytes question(request.SerializeAsString());
  pending_ = context_.identity.crypto.Sign(question, [this, question](const base::Result<base::Bytes>& signature) {
    if (!signature) return Ask();
    ::gateway::SignedCommitStatusRequest signed_request;
    signed_request.set_request(question.ToString());
    signed_request.set_signature(signature->ToString());
    AskForStatus(base::Bytes(signed_request.SerializeAsString()));
  });
}

void PeerQuestion::AskForStatus(base::Bytes signed_request) {
  const base::SteadyTime limit = context_.environment.executor.Now() + context_.config.state_wait;
  pending_ = context_.peers.Call(
      address_,
      {.method = kCommitStatusPath,
       .message = std::move(signed_request),
       .deadline = std::min(limit, request_.deadline.value_or(limit))},
      [this, height = channel_.progress.height()](const PeerConnections::Answer& answer) {
        if (!answer) return End(std::unexpected(answer.error()));
        if (answer->status.ok()) channel_.progress.Confirmed(address_.endpoint, height);
        // If a sibling has given the commit status, the peer may be cut off from the orderers as this one is.
        const bool must_be_current = lag_ == Lag::kRefuse || channel_.is_behind();
        if (answer->status.code != base::StatusCode::kDeadlineExceeded || !must_be_current) return Ask();
        End(base::Fail(base::ErrorCode::kUnavailable, "it has not committed block {} yet", height - 1));
      });
}

void PeerQuestion::Ask() {
  pending_ = context_.peers.Call(address_, std::move(request_),
                                 [this](PeerConnections::Answer answer) { End(std::move(answer)); });
}

void PeerQuestion::End(PeerConnections::Answer answer) {
  auto done = std::exchange(done_, nullptr);
  done(std::move(answer));
}

}  // namespace grapevine::services
