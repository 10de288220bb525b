// Finds out which user of this machine is at the other end of a TCP connection.
#pragma once

#include <sys/types.h>

#include <optional>

#include "base/transport.h"

namespace grapevine::rpc {

// Returns the user whose socket is connected from `client` to `server`, both numeric addresses with ports. Returns
// nothing if that socket is closed or in another network namespace, or if the kernel does not tell. It does not block.
std::optional<uid_t> FindSocketOwner(const base::Endpoint& client, const base::Endpoint& server);

// Returns whether that user is the one of this process, or root, as which port forwarders often run.
bool IsOwnerOrRoot(const base::Endpoint& client, const base::Endpoint& server);

// Returns whether the kernel tells the owners of sockets at all; some sandboxes and emulators do not. Only the first
// call asks it, so that a later lack of file descriptors cannot turn a check off.
bool KnowsSocketOwners();

// These tell whether a client that has dialled `server`, or a listener at an address of IPv4, is a process of this
// user or of root. They pass all unless KnowsSocketOwners.
bool IsOwnClient(const base::Endpoint& client, const base::Endpoint& server);
bool IsOwnService(const base::Endpoint& address);

}  // namespace grapevine::rpc
