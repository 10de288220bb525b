// Other names of the judged channel and its state, which released programs use.
#pragma once

#include "services/judged_channel.h"

namespace grapevine::services {

using JudgedState = follower::JudgedChannel;
using StateView = follower::JudgedState;

}  // namespace grapevine::services
