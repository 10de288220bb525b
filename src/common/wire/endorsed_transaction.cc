#include "wire/endorsed_transaction.h"

namespace grapevine::wire {

std::string AssembleTransaction(const std::string& signature_header, const std::string& proposal_payload,
                                const std::string& response_payload,
                                const std::vector<protos::Endorsement>& endorsements) {
  protos::ChaincodeActionPayload action;
  action.set_chaincode_proposal_payload(proposal_payload);
  action.mutable_action()->set_proposal_response_payload(response_payload);
  action.mutable_action()->mutable_endorsements()->Add(endorsements.begin(), endorsements.end());
  protos::Transaction transaction;
  protos::TransactionAction& entry = *transaction.add_actions();
  entry.set_header(signature_header);
  entry.set_payload(action.SerializeAsString());
  return transaction.SerializeAsString();
}

}  // namespace grapevine::wire
