#include "node/serving/serving_state.h"

#include <array>
#include <cstddef>

namespace grapevine::node {

const char* NameOf(ServingState state) {
  constexpr std::array kNames = {"stopped", "disputed",   "recovering", "peerFault",
                                 "stalled", "catchingUp", "connecting", "serving"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::optional<ServingState> FindRefusingState(const committer::Committer& committer) {
  const committer::CommitterState work = committer.work_state();
  if (work != committer::CommitterState::kCurrent && work != committer::CommitterState::kBuilding)
    return ServingState::kStopped;
  if (committer.first_disputed() != UINT64_MAX) return ServingState::kDisputed;
  if (committer.is_rebuilding()) return ServingState::kRecovering;
  return std::nullopt;
}

}  // namespace grapevine::node
