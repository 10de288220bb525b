// What `_lifecycle` tells of a channel's chaincodes. Internal to the room.
#pragma once

#include <string>

#include "base/result.h"
#include "services/queries/state_query.h"

namespace grapevine::services {

// Each takes its serialised arguments as the only argument and gives its serialised result.
base::Result<std::string> QueryChaincodeDefinition(const StateQuestion& question);
base::Result<std::string> QueryChaincodeDefinitions(const StateQuestion& question);
base::Result<std::string> CheckCommitReadiness(const StateQuestion& question);
// These read the private data of the peer's own organisation.
base::Result<std::string> QueryApprovedChaincodeDefinition(const StateQuestion& question);
base::Result<std::string> QueryApprovedChaincodeDefinitions(const StateQuestion& question);
// `lscc`: protos.ChaincodeQueryResponse, for explorers that know no other way to list chaincodes. No arguments.
base::Result<std::string> GetChaincodes(const StateQuestion& question);

}  // namespace grapevine::services
