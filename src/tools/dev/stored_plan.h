// The plan as a network stores it beside its chain and its saved states (docs/reference/data-folder.md). Pure
// functions.
#pragma once

#include <optional>
#include <string>

#include "dev/dev_plan.h"

namespace grapevine::tools {

// Writes what the chain depends on, and what commands need to call the running network. Of a chaincode that is only its
// name and channel.
std::string PlanText(const DevPlan& plan);
// Returns nothing unless this release or an earlier one could have written the text.
std::optional<DevPlan> ParsePlan(const std::string& text);

// Says why a chain that began with the plan `chain` cannot be continued by `wanted`: "it has no channel x". The text is
// empty if it can. Users, certificate authorities, chaincodes and ports that no channel names may differ.
std::string FindDifference(const DevPlan& chain, const DevPlan& wanted);

}  // namespace grapevine::tools
