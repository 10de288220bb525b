#include "endorsement/endorsement_payload.h"

#include "wire/decode.h"

namespace grapevine::endorsement {

base::Result<std::string> OwnEvent(base::ByteView event, const std::string& chaincode,
                                   const std::string& transaction_id) {
  GRAPEVINE_ASSIGN(auto&& decoded, wire::Decode<protos::ChaincodeEvent>(event));
  decoded.set_chaincode_id(chaincode);
  decoded.set_tx_id(transaction_id);
  return decoded.SerializeAsString();
}

}  // namespace grapevine::endorsement
