// The channels of a development network, from its plan and the project's configtx.yaml. Pure functions.
#pragma once

#include <set>
#include <string>

#include "dev/dev_keys.h"
#include "dev/dev_plan.h"
#include "project/configtx.h"

namespace grapevine::tools {

// Gives each channel the members and peers that the plan leaves open. `configtx` is empty if the plan names none.
// kInvalid begins with the channel's place.
base::Result<void> CompleteChannels(const project::Configtx& configtx, DevPlan& plan);

// Returns the channel's serialised block 0, in which every peer is an anchor peer. `warnings` gets what had to be
// changed in the profile. kInvalid names the line of configtx.yaml that is wrong.
base::Result<std::string> MakeGenesisBlock(const project::Configtx& configtx, const DevPlan& plan, const DevKeys& keys,
                                           const DevChannel& channel, std::set<std::string>& warnings);

}  // namespace grapevine::tools
