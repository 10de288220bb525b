#include "validation/known_identities.h"

#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "crypto/hash.h"
#include "msp/serialized_identity.h"

namespace grapevine::validation {
namespace {

class KnownIdentities {
 public:
  // It is never destroyed, because OpenSSL may have ended before.
  static KnownIdentities& Instance() {
    static auto* const kInstance = new KnownIdentities();
    return *kInstance;
  }

  msp::IdentityPtr Find(const msp::MspPtr& msp, const crypto::Digest& digest) {
    const std::scoped_lock lock(mutex_);
    const auto of_msp = by_msp_.find(msp);
    if (of_msp == by_msp_.end()) return nullptr;
    const auto found = of_msp->second.find(digest);
    return found == of_msp->second.end() ? nullptr : found->second;
  }

  // The MSP with the most identities makes room, and the digest picks which one goes. Dropping the oldest one would
  // miss every time if slightly too many clients take turns.
  void Add(const msp::MspPtr& msp, const crypto::Digest& digest, msp::IdentityPtr identity) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(by_msp_, [](const auto& one) { return one.first.expired(); });
    Identities& own = by_msp_[msp];
    Identities* largest = &own;
    std::size_t count = 0;
    for (auto& [other, identities] : by_msp_) {
      count += identities.size();
      if (identities.size() > largest->size()) largest = &identities;
    }
    if (count >= kMaxKnownIdentities) {
      const auto next = largest->upper_bound(digest);
      largest->erase(next == largest->end() ? largest->begin() : next);
    }
    own.emplace(digest, std::move(identity));
  }

 private:
  using Identities = std::map<crypto::Digest, msp::IdentityPtr>;

  std::mutex mutex_;
  std::map<std::weak_ptr<const msp::Msp>, Identities, std::owner_less<>> by_msp_;
};

}  // namespace

base::Result<msp::IdentityPtr> DeserializeKnown(const msp::MspManager& manager, base::ByteView serialized) {
  if (serialized.size() > kMaxKnownIdentityBytes) return manager.Deserialize(serialized);
  const auto parsed = msp::ParseSerializedIdentity(serialized);
  const auto issuer = parsed ? manager.msps().find(parsed->msp_id) : manager.msps().end();
  if (issuer == manager.msps().end()) return manager.Deserialize(serialized);
  const crypto::Digest digest = crypto::Sha256(parsed->id_bytes);
  if (auto known = KnownIdentities::Instance().Find(issuer->second, digest)) return known;
  auto identity = issuer->second->Deserialize(parsed->id_bytes);
  if (identity && (*identity)->validation()) KnownIdentities::Instance().Add(issuer->second, digest, *identity);
  return identity;
}

}  // namespace grapevine::validation
