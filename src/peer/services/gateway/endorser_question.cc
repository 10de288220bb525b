#include "services/gateway/endorser_question.h"

#include <utility>

#include "endorsement/admission.h"

namespace grapevine::services {

EndorserQuestion::EndorserQuestion(GatewayContext& context, GatewayChannel& channel, const Member& endorser,
                                   const base::Bytes& signed_proposal, Need need, Done done,
                                   std::weak_ptr<endorsement::AdmittedCall> call)
    : is_own_(endorser.is_self), done_(std::move(done)), call_(std::move(call)) {
  if (is_own_) {  // its chaincodes have only their own limits, as in Fabric's gateways
    own_ = context.queries->Ask(signed_proposal, need == Need::kResponse, call_,
                                [this](base::UnaryResult answer) { End(std::move(answer)); });
    return;
  }
  base::Executor& executor = context.environment.executor;
  const base::Duration limit = context.config.endorsement_timeout;
  other_.emplace(
      context, channel, endorser,
      PeerConnections::Request{
          .method = "/protos.Endorser/ProcessProposal", .message = signed_proposal, .deadline = executor.Now() + limit},
      [this](const PeerConnections::Answer& answer) { End(answer); }, need == Need::kSameEndorsement);
  timeout_ = executor.After(limit, [this, limit] {
    End(base::Fail(base::ErrorCode::kTimeout, "it has not answered within {} ms",
                   std::chrono::duration_cast<std::chrono::milliseconds>(limit).count()));
  });
}

// An answer may come just after the time is over.
void EndorserQuestion::End(const base::Result<base::UnaryResult>& answer) {
  if (const auto call = call_.lock(); call != nullptr && answer) call->AddMemory(answer->response.size());
  auto done = std::exchange(done_, nullptr);
  if (done != nullptr) done(Understand(answer, is_own_));
}

}  // namespace grapevine::services
