// Assembles a transaction from a proposal and its endorsements. A pure function.
#pragma once

#include <string>
#include <vector>

#include "peer/transaction.pb.h"

namespace grapevine::wire {

// Returns the serialised protos.Transaction. All texts are serialised messages: the proposal's common.SignatureHeader,
// its protos.ChaincodeProposalPayload without transient data, and the protos.ProposalResponsePayload that is endorsed.
std::string AssembleTransaction(const std::string& signature_header, const std::string& proposal_payload,
                                const std::string& response_payload,
                                const std::vector<protos::Endorsement>& endorsements);

}  // namespace grapevine::wire
