// Tells an operator which private data a channel's blocks wait for.
#pragma once

#include <string>

#include "base/executor.h"
#include "channel/gossip_service.h"
#include "committer/committer.h"
#include "privatedata/private_data.h"

namespace grapevine::node {

// Names the oldest awaited set, its holders and the time left, or returns an empty text if no set is awaited. Call it
// on the executor of its arguments. `committer` may be null.
std::string DescribeAwaitedData(const privatedata::PrivateData& data, const committer::Committer* committer,
                                channel::GossipService& gossip, base::SteadyTime now);

}  // namespace grapevine::node
