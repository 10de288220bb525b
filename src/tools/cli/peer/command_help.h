// The help of a command of `peer`. Pure functions.
#pragma once

#include <string>

#include "cli/peer/command_tree.h"

namespace grapevine::tools {

std::string PeerHelp(const ParsedCommand& parsed);

}  // namespace grapevine::tools
