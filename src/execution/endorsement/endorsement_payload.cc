#include "endorsement/endorsement_payload.h"

#include "endorsement/answer_draft.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

std::string EndorsementPayload(const crypto::Digest& proposal_hash, const Outcome& outcome) {
  return std::string(AnswerDraft(proposal_hash, outcome, {}, nullptr).payload());
}

base::Result<std::string> OwnEvent(base::ByteView event, const std::string& chaincode,
                                   const std::string& transaction_id) {
  auto decoded = wire::Decode<protos::ChaincodeEvent>(event);
  if (!decoded) return std::unexpected(decoded.error());
  decoded->set_chaincode_id(chaincode);
  decoded->set_tx_id(transaction_id);
  return decoded->SerializeAsString();
}

}  // namespace grapevine::endorsement
