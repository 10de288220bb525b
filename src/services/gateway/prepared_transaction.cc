#include "services/gateway/prepared_transaction.h"

#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "wire/endorsed_transaction.h"
#include "wire/field_writer.h"

namespace grapevine::services {

common::Envelope PrepareTransaction(base::ByteView signed_proposal, const std::string& payload,
                                    const std::vector<protos::Endorsement>& endorsements) {
  protos::SignedProposal request;
  protos::Proposal proposal;
  protos::ChaincodeProposalPayload asked;
  common::Payload content;
  request.ParseFromArray(signed_proposal.data(), static_cast<int>(signed_proposal.size()));
  proposal.ParseFromString(request.proposal_bytes());
  asked.ParseFromString(proposal.payload());
  content.mutable_header()->ParseFromString(proposal.header());

  // The proposal's payload is reduced to the bytes whose hash the endorsers have signed.
  content.set_data(wire::AssembleTransaction(
      content.header().signature_header(), wire::FieldWriter().Bytes(1, asked.input()).Take(), payload, endorsements));
  common::Envelope envelope;
  envelope.set_payload(content.SerializeAsString());
  return envelope;
}

}  // namespace grapevine::services
