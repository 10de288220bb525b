// The package by which peers know a chaincode that stays in its developer's folder.
#pragma once

#include <string>

#include "base/result.h"

namespace grapevine::tools {

// Returns a package of type grapevine-dev. It has no code, but tells builder.sh where `source` and what was built of
// it, `output`, are; and it has the source's indexes for rich queries. Equal arguments and indexes give equal bytes, so
// that a change of the code needs no new approval. Blocks on the disk.
base::Result<std::string> MakeDevPackage(const std::string& label, const std::string& source,
                                         const std::string& output);

}  // namespace grapevine::tools
