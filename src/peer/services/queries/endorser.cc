#include "services/queries/endorser.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/access_table.h"
#include "delivery/client_name.h"
#include "endorsement/admission.h"
#include "endorsement/proposal.h"
#include "endorsement/proposal_form.h"
#include "endorsement/proposal_log.h"
#include "services/answer_time.h"
#include "services/client_path.h"

namespace grapevine::services {

using endorsement::Purpose;

namespace {

// An answer up to this size fits into one frame, and is not worth a timer.
constexpr std::size_t kUncountedAnswerBytes = std::size_t{16} << 10;

Purpose PurposeOf(const base::UnaryCall& call) {
  const auto marks_evaluation = [](const auto& header) { return header.first == endorsement::kEvaluationHeader; };
  return std::ranges::any_of(call.metadata(), marks_evaluation) ? Purpose::kRemoteEvaluation : Purpose::kEndorsement;
}

base::UnaryResult RefusalWith(base::StatusCode code, std::string message) {
  return {.status = {.code = code, .message = std::move(message), .details = {}}, .response = {}};
}

std::unique_ptr<endorsement::Endorser> MakeQueryEndorser(const base::Environment& environment,
                                                         committer::ChannelViews& channels,
                                                         const EndorserIdentity& identity) {
  return std::make_unique<endorsement::Endorser>(
      environment, endorsement::EndorserConfig(),
      endorsement::QueryParts{
          .msp = identity.msp, .identity = identity.identity, .crypto = identity.crypto, .channels = channels});
}

}  // namespace

ProposalService::ProposalService(const base::Environment& environment, base::Server& server,
                                 committer::ChannelViews& channels, EndorserIdentity identity,
                                 ProposalServiceConfig config, endorsement::Endorser* chaincodes,
                                 ChannelControl* control)
    : executor_(environment.executor),
      log_(environment.log),
      config_(config),
      control_(control),
      metrics_(environment.metrics),
      own_endorser_(chaincodes == nullptr ? MakeQueryEndorser(environment, channels, identity) : nullptr),
      endorser_(chaincodes == nullptr ? *own_endorser_ : *chaincodes),
      system_(environment, endorser_, channels, std::move(identity.msp), control, config.max_reads),
      places_(config.max_calls),
      method_(server.ServeUnary(ServedTo(base::Audience::kChannelPolicy, methods::kProcessProposal),
                                [this](std::unique_ptr<base::UnaryCall> call) { Serve(std::move(call)); })) {}

void ProposalService::Serve(std::unique_ptr<base::UnaryCall> call) {
  const auto weight = endorsement::WeighProposal(call->request());
  if (!weight) return call->Respond(RefusalWith(base::StatusCode::kResourceExhausted, weight.error().message));
  const base::ClientPath client = PathOf(delivery::ClientOf(call->peer(), config_.mutual_tls),
                                         endorsement::CreatorOf(call->request()), call->peer());
  auto place = TakePlace(places_, client, call->peer());
  if (!place) {
    endorsement::LogRefusal(log_, call->request(),
                            "too many proposals at a time (peer.limits.concurrency.endorserService)",
                            /*is_observed=*/false);
    return call->Respond(
        RefusalWith(base::StatusCode::kResourceExhausted,
                    fmt::format("too many requests for /protos.Endorser, exceeding concurrency limit ({}), "
                                "of which one client never gets all: try again later",
                                config_.max_calls)));
  }
  const std::uint64_t id = next_id_++;
  Running& running = calls_[id];
  running.place = std::move(*place);
  running.call = std::move(call);
  if (config_.admission != nullptr) {
    running.admitted = std::make_shared<endorsement::AdmittedCall>(
        *config_.admission, client, endorsement::AdmittedCall::Kind::kEndorsement, *weight);
    if (const auto fits = running.admitted->CheckLimit(); !fits) {
      return calls_.extract(id).mapped().call->Respond(
          RefusalWith(base::StatusCode::kResourceExhausted, fits.error().message));
    }
    if (!running.admitted->TakeMemory()) return running.admitted->AwaitMemory([this, id] { Begin(id); });
  }
  Begin(id);
}

// The endorser decides what goes on without its client, so a call stays until it is answered.
void ProposalService::Begin(std::uint64_t id) {
  Running& running = calls_.at(id);
  if (running.call->is_cancelled()) {
    calls_.erase(id);
    return;
  }
  if (running.admitted != nullptr && !running.admitted->TakeFirstTurn()) {
    running.answer = running.admitted->AwaitTurn([this, id] { Begin(id); });
    return;
  }
  const auto respond = [this, id](base::UnaryResult result) { Respond(id, std::move(result)); };
  running.answer = Start(running.call->request(), PurposeOf(*running.call), running.admitted, respond,
                         [&running] { return running.call->is_cancelled(); });
}

// A large answer counts against its client until it has left.
void ProposalService::Respond(std::uint64_t id, base::UnaryResult result) {
  auto over = calls_.extract(id);
  Running& running = over.mapped();
  const std::size_t bytes = result.response.size();
  if (running.admitted != nullptr) running.admitted->Answered(bytes);
  running.call->Respond(std::move(result));
  if (bytes <= kUncountedAnswerBytes || !running.call->AwaitEnd([this, id] { calls_.erase(id); })) return;
  running.place.Reset();
  running.answer = executor_.After(TimeToTakeAnswer(config_.finish_timeout, bytes),
                                   [this, id] { calls_.extract(id).mapped().call->CutOff(); });
  calls_.insert(std::move(over));
}

base::Handle ProposalService::Ask(base::Bytes signed_proposal, bool is_evaluation,
                                  const std::weak_ptr<endorsement::AdmittedCall>& call,
                                  std::move_only_function<void(base::UnaryResult)> done) {
  const Purpose purpose = is_evaluation ? Purpose::kEvaluation : Purpose::kEndorsement;
  return Start(std::move(signed_proposal), purpose, call, std::move(done), nullptr);
}

base::Handle ProposalService::Start(base::Bytes signed_proposal, Purpose purpose,
                                    const std::weak_ptr<endorsement::AdmittedCall>& call,
                                    std::move_only_function<void(base::UnaryResult)> done,
                                    std::function<bool()> is_cancelled) {
  metrics_.Received();
  base::UnaryResult refusal;
  if (control_ != nullptr && control_->is_incomplete()) {
    refusal = RefusalWith(base::StatusCode::kUnknown, "endorse requests are blocked while ledgers are being rebuilt");
  } else if (auto why = system_.DescribeUnready(std::string(endorsement::ChannelOf(signed_proposal)))) {
    refusal = RefusalWith(base::StatusCode::kUnavailable, std::move(*why));
  } else {
    return endorser_.Start(std::move(signed_proposal), purpose, call, std::move(done), std::move(is_cancelled));
  }
  endorsement::LogRefusal(log_, signed_proposal, refusal.status.message);
  return executor_.After(
      {}, [done = std::move(done), refusal = std::move(refusal)]() mutable { done(std::move(refusal)); });
}

}  // namespace grapevine::services
