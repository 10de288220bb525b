// Lists the peers that a gateway can ask. Internal to the library.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "services/gateway/gateway_context.h"
#include "services/members.h"

namespace grapevine::services {

// Whether it executes the chaincode, and so answers /protos.Endorser/ProcessProposal itself.
bool HasChaincode(const Member& member, const std::string& chaincode);
// Whether its gateway takes whole calls. Those of Fabric's peers do, and ask endorsers only. Other nodes are asked as
// endorsers, never by their gateways: so no call comes back to where it has been.
bool TakesCalls(const Member& member);

// The members of a channel.
struct ChannelPeers {
  std::shared_ptr<const MemberList> list;  // owns the members
  std::vector<const Member*> others;       // the best first, equal ones in random order
};
// Lists a channel's peers: reachable ones first, then those with the chaincode, then those with the highest ledgers.
ChannelPeers ListPeers(GatewayContext& context, GatewayChannel& channel, const std::string& chaincode);

// It can be reached, and has blocks that are not judged here yet.
bool KnowsMore(const GatewayContext& context, const GatewayChannel& channel, const Member& peer);
// All of them: this peer first, unless others know more.
std::vector<const Member*> InOrder(const GatewayContext& context, const GatewayChannel& channel,
                                   const ChannelPeers& peers);

}  // namespace grapevine::services
