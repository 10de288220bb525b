// What a channel does for applications. Readiness, listing by discovery, refusals, status and alerts all derive from
// this one state (docs/reference/serving.md#serving-states).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "committer/committer.h"

namespace grapevine::node {

// The first state that applies counts. The first three refuse calls that read the world state. The others answer them
// at the validated height, once a new ledger has caught up (committer::FirstCatchUp).
enum class ServingState : std::uint8_t {
  kStopped,     // Validation is off, or cannot go on.
  kDisputed,    // Other organisations agree on another world state.
  kRecovering,  // The world state is below a height that applications may have seen.
  kPeerFault,   // The whole peer has a fault, such as a full disk or an expired certificate.
  kStalled,     // The peer does not keep up with a serving sibling, or the configuration does not admit it.
  kCatchingUp,  // The channel is not yet up to date after a join, a start or one of the states above.
  kConnecting,  // Discovery lists the peer, but it lacks the chain's end, private data or endorsers.
  kServing,     // The channel is listed and ready, however far load puts validation behind.
};

struct ServingStatus {
  ServingState state = ServingState::kCatchingUp;
  std::string reason{};         // This explains the state to an operator. It is empty for kServing.
  bool is_stuck = false;        // The channel has not served yet and does not advance, so others need not wait for it.
  bool needs_endpoint = false;  // The external endpoint is needed, for applications or to meet other organisations.
};

// Returns the name of the state in metrics and in `node status`.
const char* NameOf(ServingState state);

// Returns whether discovery lists the peer in a channel that has this state.
inline bool IsListed(ServingState state) {
  return state == ServingState::kConnecting || state == ServingState::kServing;
}

// Returns the state in which the channel refuses calls, or nothing if it answers them. Each call asks this, because
// the whole state is updated only periodically.
std::optional<ServingState> FindRefusingState(const committer::Committer& committer);

}  // namespace grapevine::node
