// The network of a fablo-config.json or .yaml, with the names, ports and folders that Fablo 2 gives it. Pure functions.
#pragma once

#include <string>

#include "base/result.h"
#include "project/found_network.h"

namespace grapevine::tools::project {

// `file` is the path in the project. kInvalid says "FILE:LINE: ...".
base::Result<FoundNetwork> ReadFablo(const std::string& text, const std::string& file);

}  // namespace grapevine::tools::project
