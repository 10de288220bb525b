// A judged channel, under the name that this library uses.
#pragma once

#include "endorsement/state_snapshot.h"
#include "follower/judged_channel.h"

namespace grapevine::endorsement {

using Channel = follower::JudgedChannel;

}  // namespace grapevine::endorsement
