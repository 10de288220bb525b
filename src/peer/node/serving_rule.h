// Decides the serving state of one channel.
//
// A channel that serves stops doing so only for a fault of this peer. Load, a slow disk and an outage of the orderers
// reach all peers at once, so reacting to them would leave applications without any peer.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/executor.h"
#include "node/listing.h"
#include "node/serving_state.h"

namespace grapevine::node {

// Each text is a reason for an operator, and is empty if it does not apply.
struct ServingFacts {
  std::optional<ServingState> refusal{};  // See FindRefusingState.
  std::string peer_fault{};
  ChannelProgress progress{};
  std::uint64_t sibling_height = 0;  // the greatest height at which another peer of the organisation answers
  bool knows_chaincodes = true;
  std::string unknown_organizations{};  // those of which no peer is known
};

// A state machine without timers, I/O or errors. ChannelPeer owns it.
class ServingRule {
 public:
  // A channel that is up to date waits at most so long to meet the other organisations.
  static constexpr base::Duration kOrganizationsWait = std::chrono::seconds(20);

  ServingRule(ListingConfig config, base::SteadyTime now) : config_(std::move(config)), advanced_(now) {}

  // Returns the state at `now`. Call it periodically, because it measures its waits from these calls.
  ServingStatus Update(base::SteadyTime now, const ServingFacts& facts);

  // A channel that has served returns to kServing without the waits of a start.
  bool has_served() const { return has_served_; }
  void SetHasServed() { has_served_ = true; }

 private:
  ListingConfig config_;
  std::uint64_t height_ = 0;
  base::SteadyTime advanced_;                      // when the height last changed, or no sibling was ahead
  std::optional<base::SteadyTime> current_since_;  // empty while the channel is not up to date
  bool is_listed_ = false;
  bool has_served_ = false;
};

}  // namespace grapevine::node
