// The precomputed keys of identities that sign often, shared by all channels of the process.
#pragma once

#include <cstddef>
#include <memory>

#include "crypto/keys.h"

namespace grapevine::validation {

// The most precomputed keys at a time, 256 KiB each at most.
inline constexpr std::size_t kMaxPrecomputedKeys = 32;

// Returns `key` precomputed, which is shared as long as a caller holds it. Null if its algorithm has nothing to
// precompute, and while kMaxPrecomputedKeys others are held. Any thread; the first caller needs up to 20 ms, and holds
// up others that ask meanwhile.
std::shared_ptr<const crypto::PublicKey> Precompute(const crypto::PublicKey& key);
// Does the same for a client of the peer's services. Clients leave a quarter of the keys to the validation of blocks.
std::shared_ptr<const crypto::PublicKey> PrecomputeForClient(const crypto::PublicKey& key);

}  // namespace grapevine::validation
