#include "services/gateway/prepared_transaction.h"

#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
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

  protos::ChaincodeActionPayload action;
  // Just the bytes whose hash the endorsers have signed.
  action.set_chaincode_proposal_payload(wire::FieldWriter().Bytes(1, asked.input()).Take());
  action.mutable_action()->set_proposal_response_payload(payload);
  for (const protos::Endorsement& endorsement : endorsements)
    *action.mutable_action()->add_endorsements() = endorsement;
  protos::Transaction transaction;
  transaction.add_actions()->set_header(content.header().signature_header());
  transaction.mutable_actions(0)->set_payload(action.SerializeAsString());
  content.set_data(transaction.SerializeAsString());
  common::Envelope envelope;
  envelope.set_payload(content.SerializeAsString());
  return envelope;
}

}  // namespace grapevine::services
