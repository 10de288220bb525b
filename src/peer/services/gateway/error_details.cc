#include "services/gateway/error_details.h"

#include <utility>

#include "gateway/gateway.pb.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

// google.rpc.Status has them in field 3, as google.protobuf.Any.
constexpr std::uint32_t kDetails = 3;

std::string DetailOf(const PeerFailure& failure) {
  ::gateway::ErrorDetail detail;
  detail.set_address(failure.address);
  detail.set_msp_id(failure.organization);
  const std::string& message = failure.status.message;
  detail.set_message(wire::IsUtf8(message) ? message : "(not text)");
  return wire::FieldWriter()
      .Bytes(1, "type.googleapis.com/gateway.ErrorDetail")
      .Bytes(2, detail.SerializeAsString())
      .Take();
}

}  // namespace

base::Status WithDetails(base::StatusCode code, std::string message, const std::vector<PeerFailure>& failures) {
  wire::FieldWriter status;
  status.Integer(1, static_cast<std::uint64_t>(code)).Bytes(2, message);
  for (const PeerFailure& failure : failures) {
    status.Element(kDetails, DetailOf(failure));
    for (wire::FieldReader given(failure.status.details); given.Next();) {
      if (given.field().IsBytes(kDetails)) status.Element(kDetails, given.field().bytes);
    }
  }
  return {.code = code, .message = std::move(message), .details = status.Take()};
}

}  // namespace grapevine::services
