#include "services/gateway/prepared_transaction.h"

#include <utility>

#include "gateway/gateway.pb.h"
#include "wire/field_writer.h"
#include "wire/flat_message.h"

namespace grapevine::services {

std::string PrepareResponse(base::ByteView signed_proposal, const std::string& payload,
                            const std::vector<protos::Endorsement>& endorsements) {
  using wire::ElementSize;
  const auto fields = [](base::ByteView message) {
    return wire::ReadFlat(message).value_or(wire::FlatMessage()).bytes;
  };
  const auto proposal = fields(fields(signed_proposal)[1]);
  // The proposal's payload is reduced to the bytes whose hash the endorsers have signed.
  const base::ByteView input = fields(proposal[2])[1];
  common::Header header;
  header.ParseFromArray(proposal[1].data(), static_cast<int>(proposal[1].size()));
  const std::string headers = header.SerializeAsString();
  wire::FieldWriter signatures;
  for (const protos::Endorsement& endorsement : endorsements) signatures.Element(2, endorsement.SerializeAsString());

  // The sizes come first, from the inside out, so that the input and the payload are copied only once.
  const std::size_t proposal_payload = ElementSize(1, input.size());
  const std::size_t endorsed_action = ElementSize(1, payload.size()) + signatures.written().size();
  const std::size_t action_payload = ElementSize(1, proposal_payload) + ElementSize(2, endorsed_action);
  const std::size_t action = ElementSize(1, header.signature_header().size()) + ElementSize(2, action_payload);
  const std::size_t transaction = ElementSize(1, action);
  const std::size_t envelope_payload = ElementSize(1, headers.size()) + ElementSize(2, transaction);
  const std::size_t envelope = ElementSize(1, envelope_payload);
  wire::FieldWriter response;
  response.Reserve(ElementSize(1, envelope));
  response.Header(1, envelope).Header(1, envelope_payload).Element(1, headers).Header(2, transaction);
  response.Header(1, action).Element(1, header.signature_header()).Header(2, action_payload);
  response.Header(1, proposal_payload).Element(1, input);
  return response.Header(2, endorsed_action).Element(1, payload).Raw(signatures.written()).Take();
}

common::Envelope PrepareTransaction(base::ByteView signed_proposal, const std::string& payload,
                                    const std::vector<protos::Endorsement>& endorsements) {
  ::gateway::EndorseResponse response;
  response.ParseFromString(PrepareResponse(signed_proposal, payload, endorsements));
  return std::move(*response.mutable_prepared_transaction());
}

}  // namespace grapevine::services
