// endorsement::Proposal in the form that released programs use.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "endorsement/proposal.h"

namespace grapevine::services {

// endorsement::Proposal explains the members.
struct Proposal {
  std::string channel;
  std::string transaction_id;
  std::string chaincode;
  std::string invoked_chaincode;
  std::vector<std::string> arguments;
  std::int64_t seconds = 0;
  msp::SignedData request;  // its signature is not verified
  crypto::Digest hash;
};

// Takes a serialised protos.SignedProposal apart. kInvalid if a part is missing, malformed or contradicts another.
inline base::Result<Proposal> ParseProposal(base::ByteView signed_proposal) {
  const auto parsed = endorsement::ParseProposal(base::Bytes::Copy(signed_proposal));
  if (!parsed) return std::unexpected(parsed.error());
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
