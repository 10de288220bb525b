// A channel's view that keeps up with a follower, as in a node::Channel.
#pragma once

#include <optional>
#include <utility>

#include "node/applications/committer_view.h"

namespace grapevine::node {

class FollowingView final : public follower::ChannelView {
 public:
  // `follower` is borrowed and must outlive it.
  explicit FollowingView(follower::Follower& follower,
                         std::optional<privatedata::CommittedReader> private_data = std::nullopt)
      : ChannelView(follower.environment(), SourcesOf(follower, std::move(private_data))),
        growth_(follower.OnGrowth([this, &follower] { MoveToShown(*this, follower); })) {
    MoveToShown(*this, follower);
  }

 private:
  base::Handle growth_;
};

}  // namespace grapevine::node
