// Why the peers of a channel cannot satisfy endorsement policies. Internal to the library.
#pragma once

#include <string>
#include <vector>

#include "msp/msp_manager.h"
#include "msp/policy.h"
#include "services/discovery/endorser_groups.h"

namespace grapevine::services {

// Names what the policies ask for and no endorser in `groups` is: a role, an organisation that the channel lacks, or a
// policy that does not exist. Any thread.
std::string ExplainUnmetPolicies(const std::vector<msp::PolicyPtr>& policies, const msp::MspManager& manager,
                                 EndorserGroups& groups);

}  // namespace grapevine::services
