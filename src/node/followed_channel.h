// Keeps a judged channel where its follower stands.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "follower/follower.h"
#include "follower/judged_channel.h"
#include "privatedata/committed_values.h"

namespace grapevine::node {

// One executor.
class FollowedChannel : public follower::JudgedChannel {
 public:
  // Borrows the follower. Without `private_data` no private values are held.
  explicit FollowedChannel(follower::Follower& follower,
                           std::optional<privatedata::CommittedReader> private_data = std::nullopt)
      : JudgedChannel(
            follower.environment(),
            [&follower, sets = std::move(private_data)] {
              return std::make_unique<privatedata::HeldState>(follower.blocks(), sets);
            },
            [this] { return CurrentHeight(); }),
        follower_(follower),
        growth_(follower.OnGrowth([this] { Refresh(); })) {
    Refresh();
  }

  // Moves on to the follower's height. Returns false, and stays, while the follower builds its state anew.
  bool Refresh() {
    if (is_rebuilt()) return false;
    Advance({follower_.height(), follower_.first_block(), follower_.config(), follower_.config_number()});
    return true;
  }

 private:
  bool is_rebuilt() const { return follower_.height() < JudgedChannel::height(); }
  std::optional<std::uint64_t> CurrentHeight() const {
    const std::uint64_t known = follower_.known_height();
    const bool is_near = follower_.height() >= known || follower_.status().state == follower::FollowerState::kCurrent;
    return is_near && !is_rebuilt() ? std::optional(known) : std::nullopt;
  }

  follower::Follower& follower_;
  base::Handle growth_;
};

}  // namespace grapevine::node
