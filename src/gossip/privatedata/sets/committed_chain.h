// The judged state of a channel, under the names that this library uses.
#pragma once

#include "follower/judged_state.h"

namespace grapevine::privatedata {

using follower::HashedKey;
using CommittedChain = follower::JudgedState;
// Its result is null while nothing is judged.
using GetCommittedChain = follower::GetJudgedState;

}  // namespace grapevine::privatedata
