// Starts a chaincode in Node.js once on this machine, to see that it gets as far as dialling its peer.
#pragma once

#include <string>

#include "deploy/deployed_package.h"

namespace grapevine::tools {

// Runs only the build of a folder. Any other package passes, because a finished one may have a partner's code. The
// process gets none of the caller's CORE_ variables. Blocks until it has ended. kInvalid names the way out.
base::Result<void> TryToStart(const DeployedPackage& package, const std::string& msp_id, Waiter& waiter,
                              const SayLine& say);

}  // namespace grapevine::tools
