// The requests of /gateway.Gateway/Evaluate, Endorse and Submit. Internal to the library.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::endorsement {
class AdmittedCall;
}  // namespace grapevine::endorsement

namespace grapevine::services {

struct ProposalRequest {
  base::Bytes signed_proposal;  // serialised protos.SignedProposal
  std::string channel;          // empty if it names none
  std::string chaincode;
  std::vector<std::string> organizations;  // MSP ids of the organisations to ask; empty: any that can, or must
  // Transient data is for the chaincode only, may be private, and never enters a transaction.
  bool has_transient_data = false;

  bool Names(const std::string& organization) const {
    return std::ranges::find(organizations, organization) != organizations.end();
  }
};

// Reads a request of Evaluate or Endorse, which have the same fields. kInvalid with the reason.
base::Result<ProposalRequest> ReadProposalRequest(const base::Bytes& request);
// Does the same, and leaves the decoded proposal with `call`, unless that is null.
base::Result<ProposalRequest> ReadProposalRequest(const base::Bytes& request, endorsement::AdmittedCall* call);

// Does for such a request what endorsement::WeighProposal does for a proposal.
base::Result<std::size_t> WeighProposalRequest(const base::Bytes& request);

struct SubmitRequest {
  base::Bytes envelope;  // serialised common.Envelope
  std::string channel;
};

// Reads a request of Submit. kInvalid with the reason.
base::Result<SubmitRequest> ReadSubmitRequest(const base::Bytes& request);

}  // namespace grapevine::services
