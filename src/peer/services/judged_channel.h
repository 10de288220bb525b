// A judged channel, under the names that this library uses.
#pragma once

#include "follower/judged_channel.h"
#include "services/channel_blocks.h"

namespace grapevine::services {

using follower::JudgedChannel;
using follower::SnapshotBlock;

}  // namespace grapevine::services
