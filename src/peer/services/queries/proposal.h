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

// Takes a serialised protos.SignedProposal apart. kInvalid if a part is missing, malformed or contradicts another. The
// signature may be missing.
base::Result<Proposal> ParseProposal(base::ByteView signed_proposal);

}  // namespace grapevine::services
