// Tells the operator which Fabric peers the running peer's settings can strand (docs/protocol/mixed.md#settings).
#pragma once

#include <string>
#include <vector>

#include "runtime/real_peer.h"

namespace grapevine::app {

// Adds a line for each such key, if the running channel has Fabric peers of this organisation. `leads` says whether
// this peer is a leader there. Call it on the peer's executor.
void AddSiblingWarnings(runtime::RealPeer& peer, const std::string& name, bool leads,
                        std::vector<std::string>& warnings);

}  // namespace grapevine::app
