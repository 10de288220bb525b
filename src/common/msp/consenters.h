// The size of a channel's Byzantine ordering service.
#pragma once

#include <cstddef>

#include "msp/channel_config.h"

namespace grapevine::msp {

// Returns 0 if the configuration has no consenter mapping, as with Raft.
std::size_t CountConsenters(const ChannelConfig& config);

}  // namespace grapevine::msp
