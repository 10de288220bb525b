#include "validation/known_identities.h"

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "crypto/hash.h"
#include "msp/serialized_identity.h"

namespace grapevine::validation {
namespace {

// Estimates an identity's memory: its key and fixed fields, its certificate with copies of the names, and its OUs.
std::size_t MemoryOfIdentity(const msp::Identity& identity) {
  constexpr std::size_t kFixedBytes = 1792;
  constexpr std::size_t kOpenSslKeyBytes = 4096;  // A P-256 key has no such form.
  constexpr std::size_t kBytesPerUnit = 160;
  if (identity.is_anonymous()) return kFixedBytes + identity.organizational_units().front().name.size();
  const bool is_p256 = identity.key().algorithm() == crypto::KeyAlgorithm::kEcdsaP256;
  return kFixedBytes + (is_p256 ? 0 : kOpenSslKeyBytes) + 2 * identity.certificate()->der().size() +
         kBytesPerUnit * identity.organizational_units().size();
}

// A false Idemix proof has cost as much as a good one, unless it was malformed or of another epoch.
bool IsWorthKnowing(const msp::Identity& identity) {
  const base::Result<void>& valid = identity.validation();
  return valid || (identity.is_anonymous() && valid.error().code == base::ErrorCode::kDenied);
}

// Identities are known for as long as their owner lives, which is their Msp.
using IdentityOwner = std::shared_ptr<const void>;

// Anonymous identities have one owner that never goes, and their digests cover the MSP's definition instead. The stored
// and the validated configuration may each have an Msp for one definition, and would otherwise both verify a proof.
const IdentityOwner& OwnerOfAnonymous() {
  static const auto* const kOwner = new IdentityOwner(std::make_shared<const bool>());
  return *kOwner;
}

class KnownIdentities {
 public:
  // It is never destroyed, because OpenSSL may have ended before.
  static KnownIdentities& Instance() {
    static auto* const kInstance = new KnownIdentities();
    return *kInstance;
  }

  msp::IdentityPtr Find(const IdentityOwner& msp, const crypto::Digest& digest) {
    const std::scoped_lock lock(mutex_);
    const auto of_msp = by_msp_.find(msp);
    if (of_msp == by_msp_.end()) return nullptr;
    const auto found = of_msp->second.by_digest.find(digest);
    return found == of_msp->second.by_digest.end() ? nullptr : found->second;
  }

  // The MSP with the most identities makes room, and the digest picks which one goes. Dropping the oldest one would
  // miss every time if slightly too many clients take turns.
  void Add(const IdentityOwner& msp, const crypto::Digest& digest, msp::IdentityPtr identity) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(by_msp_, [](const auto& one) { return one.first.expired(); });
    Identities& own = by_msp_[msp];
    const std::size_t added = MemoryOfIdentity(*identity);
    if (added > max_bytes_ || own.by_digest.contains(digest)) return;
    std::size_t total = added;
    for (const auto& [other, identities] : by_msp_) total += identities.bytes;
    while (total > max_bytes_) {
      const auto largest = std::ranges::max_element(by_msp_, {}, [](const auto& one) { return one.second.bytes; });
      total -= largest->second.DropAfter(digest);
    }
    own.by_digest.emplace(digest, std::move(identity));
    own.bytes += added;
  }

  void Limit(std::size_t bytes) {
    const std::scoped_lock lock(mutex_);
    max_bytes_ = bytes;
  }

 private:
  struct Identities {
    std::map<crypto::Digest, msp::IdentityPtr> by_digest;
    std::size_t bytes = 0;

    // Drops one identity, and returns its memory. Precondition: there is one.
    std::size_t DropAfter(const crypto::Digest& digest) {
      auto next = by_digest.upper_bound(digest);
      if (next == by_digest.end()) next = by_digest.begin();
      const std::size_t freed = MemoryOfIdentity(*next->second);
      by_digest.erase(next);
      bytes -= freed;
      return freed;
    }
  };

  std::mutex mutex_;
  std::size_t max_bytes_ = kUsualKnownIdentitiesMemory;
  std::map<std::weak_ptr<const void>, Identities, std::owner_less<>> by_msp_;
};

}  // namespace

void LimitKnownIdentities(std::size_t memory_bytes) { KnownIdentities::Instance().Limit(memory_bytes); }

base::Result<msp::IdentityPtr> DeserializeKnown(const msp::MspManager& manager, base::ByteView serialized) {
  if (serialized.size() > kMaxKnownIdentityBytes) return manager.Deserialize(serialized);
  const auto parsed = msp::ParseSerializedIdentity(serialized);
  const auto issuer = parsed ? manager.msps().find(parsed->msp_id) : manager.msps().end();
  if (issuer == manager.msps().end()) return manager.Deserialize(serialized);
  const base::ByteView key = issuer->second->issuer_hash();
  const IdentityOwner owner = key.empty() ? issuer->second : OwnerOfAnonymous();
  const crypto::Digest digest = key.empty() ? crypto::Sha256(parsed->id_bytes) : crypto::Sha256({key, serialized});
  if (auto known = KnownIdentities::Instance().Find(owner, digest)) return known;
  auto identity = issuer->second->Deserialize(parsed->id_bytes);
  if (identity && IsWorthKnowing(**identity)) KnownIdentities::Instance().Add(owner, digest, *identity);
  return identity;
}

}  // namespace grapevine::validation
