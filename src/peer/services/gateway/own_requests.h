// The requests that a gateway makes of other peers in its own name. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/handle.h"
#include "services/gateway/gateway_context.h"
#include "services/gateway/peer_connections.h"

namespace grapevine::services {

// Returns a serialised protos.Proposal for qscc's GetChainInfo.
std::string MakeChainInfoProposal(const GatewayContext& context, const std::string& channel);

struct ChainInfo {
  std::uint64_t height = 0;
  bool is_from_snapshot = false;
};
// Reads the protos.Response to that proposal.
ChainInfo ReadChainInfo(base::ByteView response);

// Signs the request's message as this peer, and sends both. `pending` owns the operation, and must not move until it
// has ended. `done` runs once, in a later event, and may destroy `pending`.
void CallAsThisPeer(GatewayContext& context, const PeerAddress& address, PeerConnections::Request request,
                    base::Handle& pending, std::function<void(const PeerConnections::Answer&)> done);

}  // namespace grapevine::services
