// The transaction that comes of a proposal and its endorsements. Internal to the library.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "common/common.pb.h"
#include "peer/transaction.pb.h"

namespace grapevine::services {

// Returns a serialised gateway.EndorseResponse with the transaction for the client to sign. It has no transient data.
// `signed_proposal` is one that endorsement::ParseProposal accepts; `payload` is the protos.ProposalResponsePayload
// that all have endorsed; `endorsements` are serialised protos.Endorsement. Any thread.
std::string PrepareResponse(base::ByteView signed_proposal, base::ByteView payload,
                            const std::vector<std::string>& endorsements);
// Returns only that transaction.
common::Envelope PrepareTransaction(base::ByteView signed_proposal, const std::string& payload,
                                    const std::vector<protos::Endorsement>& endorsements);

}  // namespace grapevine::services
