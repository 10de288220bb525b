// What a client asks of a chaincode: the request of /gateway.Gateway/Evaluate and Endorse. Internal to the room.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::services {

struct ProposalRequest {
  base::Bytes signed_proposal;  // serialised protos.SignedProposal
  std::string channel;          // empty if it names none
  std::string chaincode;
  std::vector<std::string> organizations;  // MSP ids of the organisations to ask; empty: any that can, or must
  // Which no transaction has: it is for the chaincode only, and may be private.
  bool has_transient_data = false;

  bool Names(const std::string& organization) const {
    return std::ranges::find(organizations, organization) != organizations.end();
  }
};

// Both have the same fields. kInvalid with the reason.
base::Result<ProposalRequest> ReadProposalRequest(base::ByteView request);

}  // namespace grapevine::services
