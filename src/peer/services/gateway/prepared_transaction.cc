#include "services/gateway/prepared_transaction.h"

#include <utility>

#include "gateway/gateway.pb.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "wire/field_writer.h"

namespace grapevine::services {

std::string PrepareResponse(base::ByteView signed_proposal, const std::string& payload,
                            const std::vector<protos::Endorsement>& endorsements) {
  protos::SignedProposal request;
  protos::Proposal proposal;
  protos::ChaincodeProposalPayload asked;
  common::Payload content;
  request.ParseFromArray(signed_proposal.data(), static_cast<int>(signed_proposal.size()));
  proposal.ParseFromString(request.proposal_bytes());
  asked.ParseFromString(proposal.payload());
  content.mutable_header()->ParseFromString(proposal.header());

  wire::FieldWriter signatures;
  for (const protos::Endorsement& endorsement : endorsements) signatures.Element(2, endorsement.SerializeAsString());
  // The proposal's payload is reduced to the bytes whose hash the endorsers have signed.
  const std::string input = wire::FieldWriter().Bytes(1, asked.input()).Take();
  return wire::NestedWriter(payload)
      .Within(1, {}, signatures.Take())                                                     // ChaincodeEndorsedAction
      .Within(2, wire::FieldWriter().Bytes(1, input).Take())                                // ChaincodeActionPayload
      .Within(2, wire::FieldWriter().Bytes(1, content.header().signature_header()).Take())  // TransactionAction
      .Within(1)                                                                            // Transaction
      .Within(2, content.SerializeAsString())                                               // Payload
      .Within(1)                                                                            // Envelope
      .Within(1)                                                                            // EndorseResponse
      .Take();
}

common::Envelope PrepareTransaction(base::ByteView signed_proposal, const std::string& payload,
                                    const std::vector<protos::Endorsement>& endorsements) {
  ::gateway::EndorseResponse response;
  response.ParseFromString(PrepareResponse(signed_proposal, payload, endorsements));
  return std::move(*response.mutable_prepared_transaction());
}

}  // namespace grapevine::services
