// Gives the peers of a new development network the private values whose hashes their snapshot has. Both functions
// block, and run on the waiter's thread. Their errors name the peer.
#pragma once

#include <functional>
#include <string>

#include "dev/dev_nodes.h"
#include "dev/dev_world.h"

namespace grapevine::tools {

// It writes privatestore::ImportedSets to the private data store of a peer of this organisation.
using ImportValues = std::function<base::Result<void>(const std::string& organization, base::KeyValueIndex& store)>;

// Calls `add` for each peer of the channel. The peers must not run yet.
base::Result<void> ImportAtPeers(const DevWorld& world, const std::string& channel, const ImportValues& add);

// Returns when the values can be read at the peers, which must have joined the channel.
base::Result<void> AwaitImports(const DevWorld& world, const DevNodes& nodes, const std::string& channel);

}  // namespace grapevine::tools
