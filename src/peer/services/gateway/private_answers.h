// Decides which answers about private data the gateway passes on. Internal to the library. Pure functions.
//
// A range or rich query of a collection lacks rows, without an error, at a Fabric peer that misses a value or is no
// member. The read set does not show such a query, but only that the chaincode has used a collection.
#pragma once

#include <string>

#include "services/gateway/channel_members.h"
#include "services/gateway/endorser_answer.h"
#include "services/gateway/proposal_request.h"

namespace grapevine::services {

// Returns whether the client gets this peer's answer even if it may have queried a collection. The peer's organisation
// must be the gateway's own, or named by the client. A Fabric peer counts only if no Grapevine peer of its
// organisation runs the chaincode.
bool CanVouchFor(const Member& peer, const ChannelPeers& peers, const ProposalRequest& request);

// Replaces the answer with a refusal if it may have queried a collection, unless the gateway can vouch for its peer.
void DiscardIfUnvouched(EndorserAnswer& answer, const Member& peer, const ChannelPeers& peers,
                        const ProposalRequest& request);

// Does the same for the gateway.EndorseResponse of a Fabric sibling's gateway, and returns the refusal, or OK. That
// gateway asks another organisation if no peer of its own runs the chaincode.
base::Status CheckPreparedAnswer(base::ByteView response, const Member& sibling, const ChannelPeers& peers,
                                 const ProposalRequest& request);

// Returns whether a Grapevine peer of the organisation runs the chaincode.
bool RunsAtGrapevine(const std::string& organization, const ChannelPeers& peers);

// Returns whether the refusal shows that the call needs private data.
inline bool ConcernsPrivateData(endorsement::QueryRefusal refusal) {
  return refusal == endorsement::QueryRefusal::kPrivateData || refusal == endorsement::QueryRefusal::kUnvouched;
}

}  // namespace grapevine::services
