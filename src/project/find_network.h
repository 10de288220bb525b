// Finds the network that a project describes, by the rules of docs/your-network.md. Pure functions.
#pragma once

#include <string>

#include "base/result.h"
#include "project/found_network.h"
#include "project/project_files.h"

namespace grapevine::app::project {

// Organisations whose own folders have the keys of another network get folders below this one.
inline constexpr char kSpareKeysFolder[] = "grapevine-keys";

// `source` is the configtx.yaml or Fablo file to begin with; if it is empty, the most likely one is chosen, and without
// any the result is the test network. kInvalid names the line of that file which is wrong.
base::Result<FoundNetwork> FindNetwork(const ProjectFiles& files, const std::string& source = "");

}  // namespace grapevine::app::project
