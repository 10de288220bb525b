// Works out which Fabric network a project uses, from its configtx.yaml, Compose and Fablo files, scripts and source
// code, for `grapevine dev init` (docs/develop/your-network.md has the rules). It reads only through ProjectFiles,
// keeps no state, and runs on the caller's thread.
//
// What it cannot be sure of becomes a note in the result, marked GUESS, GAP or TODO.
#pragma once

#include <string>

#include "base/result.h"
#include "project/found_network.h"
#include "project/project_files.h"

namespace grapevine::tools::project {

// If an organisation's folder already holds the keys of another network, its keys go below this folder instead.
inline constexpr char kSpareKeysFolder[] = "grapevine-keys";

// Returns the project's network. `source` is the configtx.yaml or Fablo file to start from. If it is empty, the most
// likely file is chosen, and if there is none, the result is the test network of fabric-samples. If the chosen file has
// a mistake, the error is kInvalid and names the line.
base::Result<FoundNetwork> FindNetwork(const ProjectFiles& files, const std::string& source = "");

}  // namespace grapevine::tools::project
