// Finds what a peer applies of a channel configuration, and an operator must know of all the same
// (docs/reference/fabric-releases.md#configurations). Any thread may call it.
#pragma once

#include <string>
#include <vector>

#include "msp/msp_manager.h"

namespace common {
class ConfigGroup;
}

namespace grapevine::msp {

// Returns a line, with the remedy, for each part that only older releases of Fabric load, and for each part of an MSP
// that this program cannot verify. `channel` is the root group, and `members` has its MSPs.
std::vector<std::string> FindConfigTroubles(const ::common::ConfigGroup& channel, const MspManager& members);

}  // namespace grapevine::msp
