// A judged channel, under the name that this room uses.
#pragma once

#include "follower/judged_channel.h"
#include "services/channel_blocks.h"

namespace grapevine::services {

using follower::JudgedChannel;

}  // namespace grapevine::services
