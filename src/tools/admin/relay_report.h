// Whether other peers can take a running peer for an orderer, and what they need for it: for the admin socket.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "runtime/real_peer.h"

namespace grapevine::tools {

// Returns the JSON that admin_protocol.h describes, for one joined channel or, if `channel` is empty, for all.
// `ca_file` is the path at which the other peers keep the CA of this peer's TLS certificate; empty means this peer's
// own path.
nlohmann::json DescribeRelay(runtime::RealPeer& peer, const std::string& channel, const std::string& ca_file);

}  // namespace grapevine::tools
