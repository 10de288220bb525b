// Reads the JSON that `configtxgen -printOrg` writes. Pure function.
#pragma once

#include <string>

#include "reconfig/config_parts.h"

namespace grapevine::tools::reconfig {

// Returns the organisation's group, with only the public parts of its MSP. Fails with kInvalid, also for Idemix.
base::Result<ConfigGroup> ParseOrganizationJson(const std::string& text);

}  // namespace grapevine::tools::reconfig
