// Writes grapevine-dev.yaml. Texts from the project's files stay texts: they are quoted where YAML needs it, and cannot
// leave a comment. Pure functions.
#pragma once

#include <string>

#include "project/found_network.h"

namespace grapevine::tools::project {

std::string PlanText(const FoundNetwork& network, const std::string& keys = "", const std::string& after = "");

}  // namespace grapevine::tools::project
