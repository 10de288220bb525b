#include "services/gateway/endorser_answer.h"

#include <fmt/format.h>

#include <utility>

#include "base/error_cause.h"
#include "base/error_texts.h"
#include "endorsement/refused_query.h"
#include "ledger/varint.h"
#include "wire/field_writer.h"
#include "wire/in_place.h"

namespace grapevine::services {

using base::StatusCode;
using endorsement::QueryRefusal;

namespace {

// Statuses of chaincodes are HTTP's.
constexpr int kFirstSuccess = 200;
constexpr int kFirstFailure = 400;
constexpr int kInternalFailure = 500;

EndorserAnswer Failure(StatusCode code, std::string reason, bool is_final = false) {
  return {.status = {.code = code, .message = std::move(reason), .details = {}}, .is_final = is_final};
}

// Clients try again after UNAVAILABLE, which helps only with private data.
EndorserAnswer RefusedAnswer(QueryRefusal refusal, std::string reason) {
  const StatusCode code =
      refusal == QueryRefusal::kPrivateData ? StatusCode::kUnavailable : StatusCode::kFailedPrecondition;
  return {.status = {.code = code, .message = std::move(reason), .details = {}}, .refusal = refusal};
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
    if (!is_own || IsBusy(status.code)) {
      EndorserAnswer failure = Failure(StatusCode::kUnavailable, status.message);
      failure.is_rejected = status.code == StatusCode::kUnknown;
      return failure;
    }
    if (status.code == StatusCode::kUnimplemented) return Failure(status.code, status.message);
    return Failure(StatusCode::kFailedPrecondition, status.message, true);
  }
  EndorserAnswer understood;
  understood.message = answer->response;
  const auto fields = wire::ReadInPlace<protos::ProposalResponse>(understood.message);
  if (!fields) return Failure(StatusCode::kUnavailable, "its answer is malformed");
  understood.response = fields->bytes[4];
  understood.payload = fields->bytes[5];
  if (wire::IsPresent(fields->bytes[6])) understood.endorsement = fields->bytes[6];
  understood.interest = fields->bytes[7];
  const wire::FlatMessage response = wire::ReadChecked(understood.response);
  const auto status = static_cast<std::int32_t>(response.integers[1]);
  if (status >= kFirstSuccess && status < kFirstFailure) return understood;
  const std::string text(response.bytes[2]);
  if (text.starts_with(endorsement::kRefusedQuery)) return RefusedAnswer(QueryRefusal::kPrivateData, text);
  const std::uint64_t field = ledger::VarintField(understood.message, endorsement::kRefusalField);
  for (const QueryRefusal refusal : {QueryRefusal::kShortHistory, QueryRefusal::kOverLimit}) {
    if (field == std::to_underlying(refusal)) return RefusedAnswer(refusal, text);
  }
  // A response without payload did not come from a chaincode.
  if (status == kInternalFailure && understood.payload.empty()) return Failure(StatusCode::kAborted, text);
  understood.status = {.code = StatusCode::kUnknown,
                       .message = fmt::format("{} {}, {}", texts::kChaincodeResponse, status, text),
                       .details = {}};
  understood.is_final = true;
  return understood;
}

base::UnaryResult EvaluationResult(EndorserAnswer answer, PeerFailure endorser) {
  if (answer.status.ok()) {
    return {.status = {}, .response = base::Bytes(wire::FieldWriter().Element(1, answer.response).Take())};
  }
  const StatusCode code = answer.status.code;
  std::string message = "evaluate call to endorser returned error: " + answer.status.message;
  endorser.status = std::move(answer.status);
  return {.status = WithDetails(code, std::move(message), {std::move(endorser)}), .response = {}};
}

}  // namespace grapevine::services
