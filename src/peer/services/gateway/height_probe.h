// Finds out whether another peer has the blocks that this one has shown. Internal to the library.
#pragma once

#include "services/gateway/gateway_context.h"
#include "services/gateway/peer_connections.h"

namespace grapevine::services {

// Begins to wait for the peer to reach `channel.needed_height()`, unless such a probe of it is running. The
// channel owns the probe, so all calls share it, and the channel learns the outcome even if no call waits that long.
//
// The peer is asked for the status of a transaction in that block, which it gives as soon as it has committed it. If
// there is no such transaction, or the peer refuses the question, it is asked for its height at short intervals.
//
// `channel.probed` is told the outcome in a later event, within GatewayConfig::state_wait: the height that the peer
// has proven, which is 0 if it is behind; kDenied if it tells neither; or another error if it cannot be reached.
void ProbeHeight(GatewayContext& context, GatewayChannel& channel, const PeerAddress& address);

}  // namespace grapevine::services
