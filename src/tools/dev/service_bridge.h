// Lets a chaincode that is written as a service be started, reloaded and checked like one that dials its peer.
//
// builder.sh starts `grapevine dev-bridge PEER PID` beside each such process. The bridge dials the service and the
// peer, and passes their messages on, which are the same whichever side has dialled.
#pragma once

#include <string>

#include "base/result.h"

namespace grapevine::tools {

inline constexpr char kBridgeCommand[] = "dev-bridge";

// Prints a free address for the service, closes the standard output, and blocks until either side has ended. `process`
// is the id of the service's process, which leads the caller's process group. That group ends with the peer.
base::Result<void> RunServiceBridge(const std::string& peer, const std::string& process);

}  // namespace grapevine::tools
