// Addresses and TLS names in the forms that Fabric's command line takes through gRPC for Go. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace grapevine::tools {

// Returns the host:port of dns:///host:port, dns:host:port, passthrough:///host:port and :port; with dns: the port is
// 443 unless it is given. Any other text is returned as it is. kInvalid: the target names a DNS server.
base::Result<std::string> EndpointOfTarget(std::string_view target);

// Returns the host that a certificate must name for a TLS host name override, which may have a port.
std::string HostOfOverride(std::string_view name);

}  // namespace grapevine::tools
