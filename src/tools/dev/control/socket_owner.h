// Finds out which user of this machine is at the other end of a TCP connection.
#pragma once

#include <sys/types.h>

#include <optional>

#include "base/transport.h"

namespace grapevine::app {

// Returns the user whose socket is connected from `client` to `server`, both numeric addresses with ports. Returns
// nothing if that socket is closed or in another network namespace, or if the kernel does not tell. It does not block.
std::optional<uid_t> FindSocketOwner(const base::Endpoint& client, const base::Endpoint& server);

// Returns whether that user is the one of this process, or root, as which port forwarders often run.
bool IsOwnerOrRoot(const base::Endpoint& client, const base::Endpoint& server);

}  // namespace grapevine::app
