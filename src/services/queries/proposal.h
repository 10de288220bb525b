// A client's request to a chaincode, taken apart.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "msp/policy.h"

namespace grapevine::services {

struct Proposal {
  std::string channel;  // empty: the peer itself is asked
  std::string transaction_id;
  std::string chaincode;
  std::string invoked_chaincode;  // as the invocation itself says; the same unless the client cheats
  std::vector<std::string> arguments;
  std::int64_t seconds = 0;  // of its timestamp
  msp::SignedData request;   // by its creator; not checked
  crypto::Digest hash;       // what an endorsement refers to
};

// Parses a serialised protos.SignedProposal. kInvalid if a part is missing, malformed or contradicts another. Pure
// function of remote input.
base::Result<Proposal> ParseProposal(base::ByteView signed_proposal);

}  // namespace grapevine::services
