#include "services/gateway/endorser_question.h"

#include <utility>

#include "base/grpc_methods.h"
#include "endorsement/admission.h"
#include "endorsement/purpose.h"

namespace grapevine::services {

EndorserQuestion::EndorserQuestion(GatewayContext& context, GatewayChannel& channel, const Member& endorser,
                                   const base::Bytes& signed_proposal, Need need, Done done,
                                   std::weak_ptr<endorsement::AdmittedCall> call, PeerQuestion::Lag lag,
                                   PeerQuestion::History history)
    : is_own_(endorser.is_self), done_(std::move(done)), call_(std::move(call)) {
  if (is_own_) {  // its chaincodes have only their own limits, as in Fabric's gateways
    const auto ask = [this, &context, signed_proposal, need] {
      own_ = context.queries->Ask(signed_proposal, need == Need::kResponse, call_,
                                  [this](base::UnaryResult answer) { End(std::move(answer)); });
    };
    channel.is_behind() ? CatchUp(context, channel, ask) : ask();
    return;
  }
  base::Executor& executor = context.environment.executor;
  const base::Duration limit = context.config.endorsement_timeout;
  PeerConnections::Request request{
      .method = methods::kProcessProposal, .message = signed_proposal, .deadline = executor.Now() + limit};
  if (need == Need::kResponse) request.headers.emplace_back(endorsement::kEvaluationHeader, "1");
  other_.emplace(
      context, channel, endorser, std::move(request), [this](const PeerConnections::Answer& answer) { End(answer); },
      lag, history);
  timeout_ = executor.After(limit, [this, limit] {
    End(base::Fail(base::ErrorCode::kTimeout, "it has not answered within {} ms",
                   std::chrono::duration_cast<std::chrono::milliseconds>(limit).count()));
  });
}

void EndorserQuestion::CatchUp(GatewayContext& context, GatewayChannel& channel, std::function<void()> ask) {
  const std::uint64_t height = channel.progress.height();
  timeout_ = context.environment.executor.After(context.config.state_wait, [this, height] {
    growth_.Reset();
    End(base::Fail(base::ErrorCode::kUnavailable,
                   "this peer lacks block {}, whose commit it has reported: ask another peer", height - 1));
  });
  growth_ = channel.view.OnGrowth([this, &channel, height, ask = std::move(ask)] {
    if (channel.view.height() < height) return;
    timeout_.Reset();
    ask();
    growth_.Reset();
  });
}

// An answer may come just after the time is over.
void EndorserQuestion::End(const base::Result<base::UnaryResult>& answer) {
  if (const auto call = call_.lock(); call != nullptr && answer && !is_own_) call->AddMemory(answer->response.size());
  auto done = std::exchange(done_, nullptr);
  if (done != nullptr) done(Understand(answer, is_own_));
}

}  // namespace grapevine::services
