// Makes a channel's view show what its committer shows.
#pragma once

#include <optional>

#include "committer/channel_view.h"
#include "committer/committer.h"
#include "privatestore/reading/committed_values.h"

namespace grapevine::node {

// The result borrows the committer. Without `private_data`, the view's states have no private values.
committer::ChannelView::Sources SourcesOf(const committer::Committer& committer,
                                          std::optional<privatestore::CommittedReader> private_data);

// Moves the view on to the committer's height. Returns false, and leaves it, while the committer rebuilds its state.
bool MoveToShown(committer::ChannelView& view, const committer::Committer& committer);

}  // namespace grapevine::node
