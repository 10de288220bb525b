// Decides the serving state of one channel (docs/reference/serving.md#serving-states).
//
// A channel first serves at the chain's end. It then stops only for a fault of this peer, or behind a serving sibling.
// Load and an outage of the orderers reach all peers at once, so reacting to them would leave applications without any.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/executor.h"
#include "committer/channel_view.h"
#include "node/serving/chain_heights.h"
#include "node/serving/listing.h"
#include "node/serving/serving_state.h"

namespace grapevine::node {

// Each text is a reason for an operator, and is empty if it does not apply.
struct ServingFacts {
  std::optional<ServingState> refusal{};  // See FindRefusingState.
  std::string peer_fault{};
  std::string exclusion{};  // why the channel's configuration does not admit this peer
  ChannelProgress progress{};
  std::uint64_t stored = 0;
  bool is_new_ledger = false;         // The ledger has not served since its join or its restore.
  bool is_restored = false;           // The ledger has not caught up since its restore.
  bool awaits_private_data = false;   // The next block waits for its private data.
  bool fetches_private_data = false;  // A new ledger has not asked the reachable peers for all that is missing.
  bool knows_chaincodes = true;
  std::string unknown_organizations{};                      // those of which no peer is known
  std::optional<committer::FirstCatchUp> first_catch_up{};  // While this is set, the channel refuses reads.
};

// A state machine without timers, I/O or errors. ChannelServing owns it.
class ServingRule {
 public:
  // A channel that is up to date waits at most so long to meet the other organisations.
  static constexpr base::Duration kOrganizationsWait = std::chrono::seconds(20);

  // `heights` must outlive it.
  ServingRule(ListingConfig config, const ChainHeights& heights, base::SteadyTime now)
      : config_(std::move(config)), heights_(heights), started_(now), advanced_(now), current_since_(now) {}

  // Returns the state at `now`. Call it periodically, after updating the heights.
  ServingStatus Update(base::SteadyTime now, const ServingFacts& facts);

  // A channel that has served in this process returns to kServing without the waits of a start.
  bool has_served() const { return has_served_; }
  void SetHasServed() { has_served_ = true; }

 private:
  ServingStatus FindState(base::SteadyTime now, const ServingFacts& facts) const;
  ServingStatus FindStartingState(base::SteadyTime now, const ServingFacts& facts) const;
  // Returns whether the siblings have had the time to tell their heights.
  bool IsSettled(base::SteadyTime now, const ServingFacts& facts) const;
  bool IsStuck(base::SteadyTime now) const { return now - advanced_ >= config_.stuck_after; }
  std::string DescribeHeights(const ServingFacts& facts) const;
  std::string DescribeUnknownEnd() const;

  ListingConfig config_;
  const ChainHeights& heights_;
  base::SteadyTime started_;
  base::SteadyTime advanced_;       // when a block was last stored or validated, or private data was awaited
  base::SteadyTime current_since_;  // when the channel was last far behind
  std::pair<std::uint64_t, std::uint64_t> position_;  // the stored and the validated height
  ServingState state_ = ServingState::kCatchingUp;
  bool has_served_ = false;
  base::SteadyTime held_since_ = started_;  // The next block has waited for its private data since then.
};

}  // namespace grapevine::node
