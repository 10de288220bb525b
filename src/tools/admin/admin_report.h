// What a running peer says of itself, as JSON: for the admin socket.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "runtime/real_peer.h"

namespace grapevine::tools {

// Says how a paused channel is resumed.
std::string DescribeResuming(const std::string& channel);

// These return the JSON that admin_protocol.h describes. Precondition: the peer has joined `channel`.
nlohmann::json DescribePeer(runtime::RealPeer& peer);
nlohmann::json DescribeChannel(runtime::RealPeer& peer, const std::string& channel);
// Everybody, or without others than those in `channel` if that is not empty. The peer itself comes first.
nlohmann::json DescribePeers(runtime::RealPeer& peer, const std::string& channel);

// kNotFound, with the channels that the peer is in; kUnavailable with the reason if `channel` is stopped
// or its ledger not open yet.
base::Error NotInChannel(const runtime::RealPeer& peer, const std::string& channel);

}  // namespace grapevine::tools
