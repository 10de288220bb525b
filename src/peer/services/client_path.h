// Tells the clients of the gateway and of the Endorser service apart.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/fair_queue.h"
#include "base/transport.h"
#include "msp/idemix/claims.h"
#include "services/shared_limit.h"

namespace grapevine::services {

// `host` is what delivery::ClientOf returns. `creator` is the identity that the proposal claims: it is not verified
// yet, so it can only divide the part that its host has. Anonymous identities count as one, because each call may have
// a new one.
inline base::ClientPath PathOf(std::string_view host, std::string_view creator, const base::PeerInfo& peer) {
  const std::hash<std::string_view> hash;
  return {hash(host), msp::idemix::MayBeAnonymous(creator) ? 0 : hash(creator), hash(peer.address)};
}

// Takes a place of `limit` for a connection, which also counts for its identity, its host and its organisation.
inline std::optional<base::Handle> TakePlace(SharedLimit& limit, const base::ClientPath& path,
                                             const base::PeerInfo& peer) {
  // A name of one word needs no allocation.
  const auto first = [&](std::size_t hashes) {
    const std::size_t name =
        std::hash<std::string_view>()({reinterpret_cast<const char*>(path.data()), hashes * sizeof(path[0])});
    return std::string(reinterpret_cast<const char*>(&name), sizeof(name));
  };
  return limit.TakeNested({first(3), first(2), first(1), peer.root_authority});
}

}  // namespace grapevine::services
