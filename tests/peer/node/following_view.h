// A channel's view that keeps up with a committer, as in a node::Channel.
#pragma once

#include <optional>
#include <utility>

#include "node/applications/committer_view.h"

namespace grapevine::node {

class FollowingView final : public committer::ChannelView {
 public:
  // `committer` is borrowed and must outlive it.
  explicit FollowingView(committer::Committer& committer,
                         std::optional<privatestore::CommittedReader> private_data = std::nullopt)
      : ChannelView(committer.environment(), SourcesOf(committer, std::move(private_data))),
        growth_(committer.OnGrowth([this, &committer] { MoveToShown(*this, committer); })) {
    MoveToShown(*this, committer);
  }

 private:
  base::Handle growth_;
};

}  // namespace grapevine::node
