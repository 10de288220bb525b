// The program called as `peer`, or `grapevine peer`: Fabric's command line (docs/reference/fabric-commands.md).
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "cli/command_line.h"
#include "cli/peer/command_tree.h"

namespace grapevine::tools {

// Returns all its commands.
PeerCommand PeerCommandTree();

// Runs what the words behind `peer` say, and returns the exit status.
int RunPeerProgram(const ProgramInfo& program, std::vector<std::string> words, std::ostream& out, std::ostream& err);

}  // namespace grapevine::tools
