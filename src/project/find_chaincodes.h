// The chaincodes of a project: the folders that have one, with what scripts say about them. Pure functions.
#pragma once

#include <cstddef>

#include "project/found_network.h"
#include "project/project_files.h"
#include "project/script_hints.h"

namespace grapevine::app::project {

// If no script names a folder, all are started unless there are more than these.
inline constexpr std::size_t kMaxUnnamedChaincodes = 3;

// Adds the chaincodes to the network, and the channels that only their hints name. Precondition: it has a channel.
void FindChaincodes(const ProjectFiles& files, const ScriptHints& hints, FoundNetwork& network);

}  // namespace grapevine::app::project
