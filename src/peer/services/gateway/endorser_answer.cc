#include "services/gateway/endorser_answer.h"

#include <fmt/format.h>

#include <utility>

#include "base/error_cause.h"
#include "gateway/gateway.pb.h"

namespace grapevine::services {

using base::StatusCode;

namespace {

// Statuses of chaincodes are HTTP's.
constexpr int kFirstSuccess = 200;
constexpr int kFirstFailure = 400;
constexpr int kInternalFailure = 500;

EndorserAnswer Failure(StatusCode code, std::string reason, bool is_final = false) {
  return {.status = {.code = code, .message = std::move(reason), .details = {}}, .is_final = is_final, .response = {}};
}

// This peer has not looked at the proposal.
bool IsBusy(StatusCode code) { return code == StatusCode::kUnavailable || code == StatusCode::kResourceExhausted; }

}  // namespace

EndorserAnswer Understand(const base::Result<base::UnaryResult>& answer, bool is_own) {
  if (!answer) {
    EndorserAnswer failure = Failure(StatusCode::kUnavailable, answer.error().message);
    failure.is_connecting = answer.error().cause == base::ErrorCause::kSilentServer;
    return failure;
  }
  if (const base::Status& status = answer->status; !status.ok()) {
    if (!is_own || IsBusy(status.code)) return Failure(StatusCode::kUnavailable, status.message);
    if (status.code == StatusCode::kUnimplemented) return Failure(status.code, status.message);
    return Failure(StatusCode::kFailedPrecondition, status.message, true);
  }
  EndorserAnswer understood;
  protos::ProposalResponse& response = understood.response;
  if (!response.ParseFromArray(answer->response.data(), static_cast<int>(answer->response.size()))) {
    return Failure(StatusCode::kUnavailable, "its answer is malformed");
  }
  const int status = response.response().status();
  if (status >= kFirstSuccess && status < kFirstFailure) return understood;
  // A response without payload did not come from a chaincode.
  if (status == kInternalFailure && response.payload().empty()) {
    return Failure(StatusCode::kAborted, response.response().message());
  }
  return Failure(StatusCode::kUnknown, fmt::format("chaincode response {}, {}", status, response.response().message()),
                 true);
}

base::UnaryResult EvaluationResult(EndorserAnswer answer, PeerFailure endorser) {
  if (answer.status.ok()) {
    ::gateway::EvaluateResponse evaluated;
    evaluated.mutable_result()->Swap(answer.response.mutable_response());
    return {.status = {}, .response = base::Bytes(evaluated.SerializeAsString())};
  }
  const StatusCode code = answer.status.code;
  std::string message = "evaluate call to endorser returned error: " + answer.status.message;
  endorser.status = std::move(answer.status);
  return {.status = WithDetails(code, std::move(message), {std::move(endorser)}), .response = {}};
}

}  // namespace grapevine::services
