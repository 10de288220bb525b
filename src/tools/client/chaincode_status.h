// How far the chaincodes of a channel have come at a peer, and what is still missing until they run.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>

#include "client/lifecycle_client.h"

namespace grapevine::tools {

// Returns {"sequence", "version", "policy", "collections": [names], "collectionDetails"}.
nlohmann::json DescribeTerms(const ChaincodeTerms& terms);

// Asks the peer about the chaincode `name`, or if that is empty about all that the channel defines, and returns
// {"channel", "installed": [package ids], "chaincodes": [{"name", "committed": {"sequence", "version", "policy",
// "collections", "approvals"}, "approved": {"sequence", "version", "packageId", "approvals"}, "installed", "running",
// "missing": the next step, absent if there is none}]}. What the user may not ask for is absent. `executed` is the list
// "chaincodes" of a node's admin socket, or null. Blocks as PeerClient does.
base::Result<nlohmann::json> DescribeChaincodeStatus(PeerClient& peer, const std::string& channel,
                                                     const std::string& name, const nlohmann::json& executed);

void PrintChaincodeStatus(const nlohmann::json& status, std::ostream& out);

}  // namespace grapevine::tools
