// Adds to `grapevine chaincode status` what takes longer to find out than a view of the web UI may.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "client/peer_client.h"

namespace grapevine::tools {

// `chaincode` is an entry of DescribeChaincodeStatus. It gets "pending": [{the terms, "digest", "packages": by MSP id}]
// and perhaps "unread". If the user has named it, it also gets "earlier": [{the terms, "packageId"}], and is asked
// whether it answers. What the user may not ask for is absent. Blocks as PeerClient does.
void AddStatusDetails(PeerClient& peer, const std::string& channel, bool is_named, nlohmann::json& chaincode);

}  // namespace grapevine::tools
