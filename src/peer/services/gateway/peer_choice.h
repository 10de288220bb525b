// Lists the peers that a gateway can ask. Internal to the library.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "services/gateway/gateway_context.h"
#include "services/gateway/proposal_request.h"
#include "services/members.h"

namespace grapevine::services {

// A gateway sends this gRPC header with each call that it passes on to another gateway. Fabric's peers ignore it.
inline constexpr const char* kPassedOnHeader = "grapevine-passed-on";

// Whether it executes the chaincode, and so answers /protos.Endorser/ProcessProposal itself.
bool HasChaincode(const Member& member, const std::string& chaincode);
// Returns whether it is this peer, or advertises the metadata that only Grapevine's peers have.
bool IsGrapevine(const Member& member);
// Whether its gateway takes whole calls. Those of Fabric's peers do, and ask endorsers only. Other nodes are asked as
// endorsers, unless they stand in: so no call comes back to where it has been.
bool TakesCalls(const Member& member);
// Returns whether the request may go to this sibling's gateway. If that cannot execute it, it chooses another peer,
// which may be behind. So it gets such a request only if no peer is known that could be asked directly.
bool MayPassOn(const RankedPeer& sibling, const ChannelPeers& peers, const ProposalRequest& request);
// Returns whether this sibling's gateway endorses a call because this peer's new ledger lacks the present policies.
// A Grapevine sibling gets only calls without kPassedOnHeader, so that no call comes back.
bool StandsIn(const RankedPeer& sibling, const GatewayChannel& channel, GatewayCall& call);

// Lists a channel's peers: reachable ones first, then those with the chaincode, then those with the highest ledgers.
std::shared_ptr<const ChannelPeers> ListPeers(GatewayContext& context, GatewayChannel& channel,
                                              const std::string& chaincode);

// Returns whether the peer can be reached, and has more than `height` blocks.
bool KnowsMore(const RankedPeer& peer, std::uint64_t height);
// Returns the peers with the best first, and equal ones in random order. Any thread.
std::vector<RankedPeer> InOrder(std::vector<RankedPeer> peers, base::Random& random);
// Inserts this peer, which has validated `height` blocks, behind the first peers that know more. Any thread.
void InsertSelf(std::vector<RankedPeer>& ordered, const RankedPeer& self, std::uint64_t height);

}  // namespace grapevine::services
