#include "services/gateway/prepared_transaction.h"

#include <utility>

#include "gateway/gateway.pb.h"
#include "wire/field_writer.h"
#include "wire/in_place.h"

namespace grapevine::services {

std::string PrepareResponse(base::ByteView signed_proposal, base::ByteView payload,
                            const std::vector<std::string>& endorsements) {
  using wire::ElementSize;
  const auto fields = [](base::ByteView message) { return wire::ReadChecked(message).bytes; };
  const auto proposal = fields(fields(signed_proposal)[1]);
  // The proposal's payload is reduced to the bytes whose hash the endorsers have signed.
  const base::ByteView input = fields(proposal[2])[1];
  base::Bytes headers = base::Bytes::Copy(proposal[1]);
  const auto header = wire::ReadInPlace<common::Header>(headers);
  const base::ByteView signature_header = header ? header->bytes[2] : fields(headers)[2];
  std::size_t signatures = 0;
  for (const std::string& endorsement : endorsements) signatures += ElementSize(2, endorsement.size());

  // The sizes come first, from the inside out, so that the input and the payload are copied only once.
  const std::size_t proposal_payload = ElementSize(1, input.size());
  const std::size_t endorsed_action = ElementSize(1, payload.size()) + signatures;
  const std::size_t action_payload = ElementSize(1, proposal_payload) + ElementSize(2, endorsed_action);
  const std::size_t action = ElementSize(1, signature_header.size()) + ElementSize(2, action_payload);
  const std::size_t transaction = ElementSize(1, action);
  const std::size_t envelope_payload = ElementSize(1, headers.size()) + ElementSize(2, transaction);
  const std::size_t envelope = ElementSize(1, envelope_payload);
  wire::FieldWriter response;
  response.Reserve(ElementSize(1, envelope));
  response.Header(1, envelope).Header(1, envelope_payload).Element(1, headers).Header(2, transaction);
  response.Header(1, action).Element(1, signature_header).Header(2, action_payload);
  response.Header(1, proposal_payload).Element(1, input);
  response.Header(2, endorsed_action).Element(1, payload);
  for (const std::string& endorsement : endorsements) response.Header(2, endorsement.size()).Raw(endorsement);
  return response.Take();
}

common::Envelope PrepareTransaction(base::ByteView signed_proposal, const std::string& payload,
                                    const std::vector<protos::Endorsement>& endorsements) {
  std::vector<std::string> serialized;
  serialized.reserve(endorsements.size());
  for (const protos::Endorsement& endorsement : endorsements) serialized.push_back(endorsement.SerializeAsString());
  ::gateway::EndorseResponse response;
  response.ParseFromString(PrepareResponse(signed_proposal, payload, serialized));
  return std::move(*response.mutable_prepared_transaction());
}

}  // namespace grapevine::services
