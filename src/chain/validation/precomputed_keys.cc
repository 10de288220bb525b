#include "validation/precomputed_keys.h"

#include <map>
#include <mutex>

namespace grapevine::validation {

namespace {

struct Held {
  std::mutex mutex;
  std::map<crypto::Digest, std::weak_ptr<const crypto::PublicKey>> keys;  // by the digest of their DER
};

std::shared_ptr<const crypto::PublicKey> PrecomputeUpTo(std::size_t max_keys, const crypto::PublicKey& key) {
  if (key.algorithm() != crypto::KeyAlgorithm::kEcdsaP256) return nullptr;
  static Held held;
  const std::scoped_lock lock(held.mutex);  // also while a key is made: a second one who asks mostly wants the same
  if (const auto known = held.keys.find(key.spki_digest()); known != held.keys.end()) {
    if (auto shared = known->second.lock()) return shared;
  }
  std::erase_if(held.keys, [](const auto& entry) { return entry.second.expired(); });
  if (held.keys.size() >= max_keys) return nullptr;
  auto made = std::make_shared<const crypto::PublicKey>(key.Precomputed());
  held.keys[key.spki_digest()] = made;
  return made;
}

}  // namespace

std::shared_ptr<const crypto::PublicKey> Precompute(const crypto::PublicKey& key) {
  return PrecomputeUpTo(kMaxPrecomputedKeys, key);
}

std::shared_ptr<const crypto::PublicKey> PrecomputeForClient(const crypto::PublicKey& key) {
  return PrecomputeUpTo(kMaxPrecomputedKeys - kMaxPrecomputedKeys / 4, key);
}

}  // namespace grapevine::validation
