// Reads grapevine-dev.yaml (docs/reference/dev-file.md). Pure functions.
#pragma once

#include <string>

#include "dev/dev_plan.h"

namespace grapevine::tools {

inline constexpr char kPlanFileName[] = "grapevine-dev.yaml";

// Returns the plan with the paths as they are written. Its channels lack the members and peers that the file leaves
// open: CompleteChannels adds them. kInvalid begins with "FILE:LINE: " and names the remedy. The limits for size,
// nesting and aliases are those of project/yaml_tree.h.
base::Result<DevPlan> ParsePlanFile(const std::string& text, const std::string& file_name);

}  // namespace grapevine::tools
