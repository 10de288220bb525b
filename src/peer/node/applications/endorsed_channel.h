// FollowedChannel under another name, with the constructor that released programs call.
#pragma once

#include "endorsement/channel.h"
#include "node/applications/followed_channel.h"

namespace grapevine::node {

struct EndorsedChannel final : FollowedChannel {
  EndorsedChannel(base::Executor& /*executor*/, follower::Follower& follower, const ledger::Ledger& /*ledger*/,
                  std::optional<privatedata::CommittedReader> private_data)
      : FollowedChannel(follower, std::move(private_data)) {}
};

}  // namespace grapevine::node
