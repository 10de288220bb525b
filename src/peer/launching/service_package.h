// Derives the package of a chaincode service from its label and address.
#pragma once

#include <string>

#include "base/result.h"

namespace grapevine::runtime {

// Returns a package of type ccaas. Administrators approve its hash, so every release must return the same bytes; no
// archive or compression library takes part for that reason. It fails with kInvalid for a text that is too long or that
// JSON would escape. It may run on any thread.
base::Result<std::string> MakeServicePackage(const std::string& label, const std::string& address);

}  // namespace grapevine::runtime
