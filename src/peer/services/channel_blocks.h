// The blocks of a channel, under the names that this library uses.
#pragma once

#include "follower/channel_blocks.h"

namespace grapevine::services {

template <typename T>
using Done = std::move_only_function<void(base::Result<T>)>;
using follower::ChannelBlocks;

}  // namespace grapevine::services
