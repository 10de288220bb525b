// Keeps a judged channel at the height that its follower shows.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "follower/channel_view.h"
#include "follower/follower.h"
#include "node/serving/serving_state.h"
#include "privatedata/reading/committed_values.h"

namespace grapevine::node {

// One executor.
class FollowedChannel : public follower::ChannelView {
 public:
  // Borrows the follower. Without `private_data` no private values are held.
  explicit FollowedChannel(follower::Follower& follower,
                           std::optional<privatedata::CommittedReader> private_data = std::nullopt)
      : ChannelView(
            follower.environment(),
            [&follower, sets = std::move(private_data)] {
              return std::make_unique<privatedata::HeldState>(
                  follower.shown_blocks(),
                  sets ? std::optional(sets->PinnedAt(follower.shown().height)) : std::nullopt);
            },
            [this] { return CurrentHeight(); }),
        follower_(follower),
        growth_(follower.OnGrowth([this] { Refresh(); })) {
    Refresh();
  }

  // Returns the newest stored configuration, so that a client that it revokes is refused while validation is behind.
  msp::ChannelConfigPtr config() const override {
    msp::ChannelConfigPtr validated = ChannelView::config();
    const msp::ChannelConfigPtr& stored = follower_.stored_config();
    return validated != nullptr && stored != nullptr && stored->sequence() >= validated->sequence() ? stored
                                                                                                    : validated;
  }
  bool is_config_validated() const override {
    const msp::ChannelConfigPtr& validated = follower_.shown().config;
    const msp::ChannelConfigPtr& stored = follower_.stored_config();
    return validated != nullptr && (stored == nullptr || validated->sequence() >= stored->sequence());
  }
  bool is_rebuilding() const override { return follower_.is_rebuilding(); }
  bool answers_while_behind() const override {
    return !FindRefusingState(follower_) && !is_rebuilt() && follower_.shown().height >= follower_.ordered_height();
  }
  std::uint64_t collections_height(const std::string& chaincode) const override {
    return follower_.collections_height(chaincode);
  }
  std::uint64_t first_disputed() const override { return follower_.first_disputed(); }

  // Moves on to the follower's height. Returns false, and stays, while the follower builds its state anew.
  bool Refresh() {
    if (is_rebuilt()) return false;
    Advance(
        {follower_.shown().height, follower_.first_block(), follower_.shown().config, follower_.shown().config_number});
    return true;
  }

 private:
  bool is_rebuilt() const { return follower_.shown().height < ChannelView::height(); }
  std::optional<std::uint64_t> CurrentHeight() const {
    const std::optional<ServingState> refusal = FindRefusingState(follower_);
    // Calls wait for a recovery that has only a few blocks left, as after a restart.
    const bool ends_soon =
        refusal == ServingState::kRecovering && follower_.work_state() == follower::FollowerState::kCurrent;
    if ((refusal && !ends_soon) || is_rebuilt()) return std::nullopt;
    if (follower_.fell_behind_within(kCommitWait)) return follower_.known_height();
    return std::max(follower_.shown_height(), follower_.ordered_height());
  }

  follower::Follower& follower_;
  base::Handle growth_;
};

}  // namespace grapevine::node
