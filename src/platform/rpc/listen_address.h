// Chooses where a server listens whose host has several addresses.
#pragma once

#include <algorithm>
#include <vector>

#include "rpc/socket.h"

namespace grapevine::rpc {

// Returns the first IPv4 address, as Go does, or else the first one. The system's resolver puts IPv6 first, where
// clients and probes that dial 127.0.0.1 find nothing. `addresses` is not empty.
inline SocketAddress ChooseListenAddress(const std::vector<SocketAddress>& addresses) {
  const auto four = std::ranges::find_if(
      addresses, [](const SocketAddress& address) { return address.storage.ss_family == AF_INET; });
  return four != addresses.end() ? *four : addresses.front();
}

}  // namespace grapevine::rpc
