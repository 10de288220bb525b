#include "services/queries/proposal.h"

#include "peer/endorser.pb.h"
#include "wire/decode.h"

namespace grapevine::services {

base::Result<Proposal> ParseProposal(base::ByteView signed_proposal) {
  auto message = wire::Decode<protos::SignedProposal>(signed_proposal);
  if (!message) return base::Fail(base::ErrorCode::kInvalid, "the proposal is malformed");
  // The endorser's parser requires a signature, but does not verify it.
  const bool is_signed = !message->signature().empty();
  if (!is_signed) message->set_signature("unsigned");
  auto parsed = endorsement::ParseProposal(base::Bytes(message->SerializeAsString()));
  if (!parsed) return std::unexpected(parsed.error());
  if (!is_signed) parsed->request.signature = {};
  return Proposal{.channel = parsed->channel,
                  .transaction_id = parsed->transaction_id,
                  .chaincode = parsed->chaincode,
                  .invoked_chaincode = parsed->invoked_chaincode,
                  .arguments = {parsed->input.args().begin(), parsed->input.args().end()},
                  .seconds = parsed->seconds,
                  .request = parsed->request,
                  .hash = parsed->hash};
}

}  // namespace grapevine::services
