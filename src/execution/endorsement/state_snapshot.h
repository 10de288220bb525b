// A simulation reads a judged state that does not change: see JudgedState::Freeze.
#pragma once

#include "follower/judged_state.h"

namespace grapevine::endorsement {

using StateSnapshot = follower::JudgedState;
using HeldValue = follower::PrivateValue;

}  // namespace grapevine::endorsement
