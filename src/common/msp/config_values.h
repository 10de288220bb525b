// Answers questions about a configuration that need not be legal. The functions are pure.
#pragma once

#include <string>

namespace common {
class ConfigGroup;
}

namespace grapevine::msp {

// Returns whether this version supports all capabilities of the channel and of its application.
bool KnowsCapabilitiesOf(const ::common::ConfigGroup& channel);
// Returns whether the channel has the capability V1_4_2 or a later one.
bool AllowsMigration(const ::common::ConfigGroup& channel);
// Returns an empty text if the group has no such value, or if that does not decode.
std::string ConsensusTypeOf(const ::common::ConfigGroup& orderer);
std::string MspIdOfGroup(const ::common::ConfigGroup& organization);

}  // namespace grapevine::msp
