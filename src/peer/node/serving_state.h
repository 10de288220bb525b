// What a channel does for applications. Readiness, listing by discovery, refusals, status and alerts all derive from
// this one state (docs/develop/applications.md#serving-states).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "follower/follower.h"

namespace grapevine::node {

// The first state that applies counts. The first three refuse calls that read the world state; the others answer them
// at the validated height.
enum class ServingState : std::uint8_t {
  kStopped,     // Validation is off, or cannot go on.
  kDisputed,    // Other organisations agree on another world state.
  kRecovering,  // The world state is below a height that applications may have seen.
  kPeerFault,   // The whole peer has a fault, such as a full disk or an expired certificate.
  kStalled,     // The height stands still, although another peer of the organisation is ahead.
  kCatchingUp,  // The channel is not yet up to date after a join, a start or one of the states above.
  kConnecting,  // Discovery lists the peer, but its gateway does not know all endorsers yet.
  kServing,     // The channel is listed and ready, however far load puts validation behind.
};

struct ServingStatus {
  ServingState state = ServingState::kCatchingUp;
  std::string reason{};  // This explains the state to an operator. It is empty for kServing.
};

// Returns the name of the state in metrics and in `node status`.
const char* NameOf(ServingState state);

// Returns whether discovery lists the peer in a channel that has this state.
inline bool IsListed(ServingState state) {
  return state == ServingState::kConnecting || state == ServingState::kServing;
}

// Returns the state in which the channel refuses calls, or nothing if it answers them. Each call asks this, because
// the whole state is updated only periodically.
std::optional<ServingState> FindRefusingState(const follower::Follower& follower);

}  // namespace grapevine::node
