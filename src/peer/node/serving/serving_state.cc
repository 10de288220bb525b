#include "node/serving/serving_state.h"

#include <array>
#include <cstddef>

namespace grapevine::node {

const char* NameOf(ServingState state) {
  constexpr std::array kNames = {"stopped", "disputed",   "recovering", "peerFault",
                                 "stalled", "catchingUp", "connecting", "serving"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::optional<ServingState> FindRefusingState(const follower::Follower& follower) {
  const follower::FollowerState work = follower.work_state();
  if (work != follower::FollowerState::kCurrent && work != follower::FollowerState::kBuilding)
    return ServingState::kStopped;
  if (follower.first_disputed() != UINT64_MAX) return ServingState::kDisputed;
  if (follower.is_rebuilding()) return ServingState::kRecovering;
  return std::nullopt;
}

}  // namespace grapevine::node
