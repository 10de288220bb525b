// Makes a channel's view show what its follower shows.
#pragma once

#include <optional>

#include "committer/channel_view.h"
#include "committer/committer.h"
#include "privatestore/reading/committed_values.h"

namespace grapevine::node {

// The result borrows the follower. Without `private_data`, the view's states have no private values.
follower::ChannelView::Sources SourcesOf(const follower::Follower& follower,
                                         std::optional<privatedata::CommittedReader> private_data);

// Moves the view on to the follower's height. Returns false, and leaves it, while the follower rebuilds its state.
bool MoveToShown(follower::ChannelView& view, const follower::Follower& follower);

}  // namespace grapevine::node
