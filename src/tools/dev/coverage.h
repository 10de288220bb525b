// The network's part of `grapevine dev --coverage`. builder.sh builds and starts chaincodes so that they write their
// coverage when they get SIGTERM.
#pragma once

#include <string>

#include "base/result.h"
#include "dev/dev_layout.h"

namespace grapevine::tools {

// This variable names the folder to the builder.
inline constexpr char kCoverageVariable[] = "GRAPEVINE_COVERAGE";

// Makes the folder and sets the variable, so it must be called before the first thread starts. kIo if the folder cannot
// be written.
base::Result<void> RequestCoverage(const std::string& folder);

// Ends the network's chaincode processes that measure coverage, and blocks until they have written it. Call it while
// the peers exist: a chaincode in Go that loses its peer usually panics, and then writes nothing. kTimeout if a
// process does not end.
base::Result<void> CollectCoverage(const DevLayout& layout);

}  // namespace grapevine::tools
