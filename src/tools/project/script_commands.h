// The commands that a project's documents and scripts lead to. Pure functions.
#pragma once

#include <vector>

#include "project/found_network.h"
#include "project/shell/command.h"

namespace grapevine::tools::project {

inline constexpr std::size_t kMaxScriptFiles = 3000;

// Returns the commands by rank, and within a rank in the order of a run. Files above a limit are named in `notes`.
std::vector<ScriptCommand> ReadScriptCommands(const ProjectFiles& files, Notes& notes);

}  // namespace grapevine::tools::project
