#include "services/gateway/proposal_request.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "endorsement/admission.h"
#include "endorsement/proposal_form.h"
#include "wire/field_reader.h"
#include "wire/in_place.h"

namespace grapevine::services {

using base::ErrorCode;
using base::Fail;

namespace {

// All three requests have these fields, but Submit has no organisations.
enum RequestField : std::uint8_t { kRequestId = 1, kRequestChannel, kRequestContent, kRequestOrganizations };

// Returns the signed proposal or the envelope of a well-formed request; nothing if it is absent. It shares the
// request's buffer, unless it comes in several parts, which protobuf merges.
base::Result<std::optional<base::Bytes>> ReadContent(const base::Bytes& request) {
  std::optional<base::ByteView> first;
  std::string others;
  for (wire::FieldReader reader(request); reader.Next();) {
    if (!reader.field().IsBytes(kRequestContent)) continue;
    GRAPEVINE_TRY(wire::ReadFlat(reader.field().bytes));
    if (first) {
      others += reader.field().bytes;
    } else {
      first = reader.field().bytes;
    }
  }
  if (!first) return std::nullopt;
  return others.empty() ? request.Slice(*first) : base::Bytes(std::string(*first) + others);
}

// Content in several parts would have to be copied, so it does not count as data.
base::Result<void> CheckBytesBesideContent(base::ByteView request) {
  if (request.size() <= endorsement::kMaxBytesBesideData) return {};
  base::ByteView content;
  std::size_t parts = 0;
  for (wire::FieldReader reader(request); reader.Next();) {
    if (reader.field().IsBytes(kRequestContent)) content = ++parts == 1 ? reader.field().bytes : base::ByteView();
  }
  return endorsement::CheckBytesBesideData(request, content);
}

bool HasTransientData(base::ByteView signed_proposal) {
  const base::ByteView proposal = wire::ReadChecked(signed_proposal).bytes[1];
  wire::FieldReader payload(wire::ReadChecked(proposal).bytes[2]);
  while (payload.Next()) {
    if (payload.field().IsBytes(2) && !payload.field().bytes.empty()) return true;
  }
  return payload.malformed();
}

}  // namespace

base::Result<ProposalRequest> ReadProposalRequest(const base::Bytes& request) {
  return ReadProposalRequest(request, nullptr);
}

base::Result<ProposalRequest> ReadProposalRequest(const base::Bytes& request, endorsement::AdmittedCall* call) {
  const auto fields = wire::ReadFlat(request, {kRequestId, kRequestChannel, kRequestOrganizations});
  auto content = ReadContent(request);
  if (!fields || !content) return Fail(ErrorCode::kInvalid, "the request is malformed");
  if (!*content) return Fail(ErrorCode::kInvalid, "a proposed transaction is required");
  GRAPEVINE_ASSIGN(auto&& proposal, endorsement::ReadForm(**content));
  if (call != nullptr) call->SetProposal(std::move(proposal.decoded));
  const bool has_transient_data = HasTransientData(**content);
  std::vector<std::string> organizations;
  for (wire::FieldReader reader(request); reader.Next();) {
    if (reader.field().IsBytes(kRequestOrganizations)) organizations.emplace_back(reader.field().bytes);
  }
  return ProposalRequest{.signed_proposal = std::move(**content),
                         .channel = std::move(proposal.channel),
                         .chaincode = std::move(proposal.chaincode),
                         .organizations = std::move(organizations),
                         .has_transient_data = has_transient_data};
}

base::Result<std::size_t> WeighProposalRequest(const base::Bytes& request) {
  constexpr std::size_t kMaxRequestFields = 1000;
  std::size_t fields = 0;
  for (wire::FieldReader reader(request); reader.Next();) {
    if (++fields <= kMaxRequestFields) continue;
    return Fail(ErrorCode::kExhausted, "the request has more than the limit of {} organisations and other fields",
                kMaxRequestFields);
  }
  if (request.size() <= endorsement::AdmittedCall::kSmallRequest) return request.size();
  GRAPEVINE_TRY(CheckBytesBesideContent(request));
  const auto content = ReadContent(request);
  if (!content || !*content) return request.size();  // ReadProposalRequest says what is wrong.
  const auto weight = endorsement::WeighProposal(**content);
  return weight ? *weight + request.size() - (*content)->size() : weight;
}

base::Result<SubmitRequest> ReadSubmitRequest(const base::Bytes& request) {
  GRAPEVINE_TRY(CheckBytesBesideContent(request));
  const auto fields = wire::ReadFlat(request, {kRequestId, kRequestChannel});
  const auto content = ReadContent(request);
  if (!fields || !content) return Fail(ErrorCode::kInvalid, "the submit request is malformed");
  base::Bytes envelope = content->value_or(base::Bytes());
  const auto parts = wire::ReadFlat(envelope);
  if (!parts || parts->bytes[1].empty()) return Fail(ErrorCode::kInvalid, "a prepared transaction is required");
  if (parts->bytes[2].empty()) return Fail(ErrorCode::kInvalid, "prepared transaction must be signed");
  return SubmitRequest{.envelope = std::move(envelope), .channel = std::string(fields->bytes[kRequestChannel])};
}

}  // namespace grapevine::services
