// Writes the gzipped tar archives that chaincode packages consist of. Pure functions.
#pragma once

#include <map>
#include <string>

#include "base/result.h"

namespace grapevine::app {

using PackedFiles = std::map<std::string, std::string>;  // content by path; a path that ends with a slash is a folder

// Equal files give equal bytes. `owner` is the number of the user and of the group that all entries belong to.
base::Result<std::string> PackArchive(const PackedFiles& files, int owner = 0);

}  // namespace grapevine::app
