#include "endorsement/endorsement_payload.h"

#include "wire/decode.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

using wire::FieldWriter;

std::string EndorsementPayload(const crypto::Digest& proposal_hash, const Outcome& outcome) {
  const std::string rest = FieldWriter()
                               .Bytes(2, outcome.event)
                               .Element(3, outcome.response.SerializeAsString())
                               .Element(4, FieldWriter().Bytes(2, outcome.chaincode).Bytes(3, outcome.version).Take())
                               .Take();
  const bool has_results = !outcome.results.empty();
  wire::NestedWriter action(has_results ? outcome.results : rest);
  if (has_results) action.Within(1, {}, rest);
  return action.Within(2, FieldWriter().Bytes(1, proposal_hash.view()).Take()).Take();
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
