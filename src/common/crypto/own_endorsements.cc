#include "crypto/own_endorsements.h"

#include <algorithm>
#include <array>
#include <list>
#include <utility>

#include "base/worker_shared.h"

namespace grapevine::crypto {

namespace {

constinit base::WorkerShared<std::array<Digest, kMaxOwnSignatures>> own_signatures;

std::size_t PlaceOfSignature(const DigestCheck& check) {
  return base::FirstWord(check.digest.view()) % kMaxOwnSignatures;
}

Digest NameOfSignature(const DigestCheck& check) {
  return Sha256({check.key->spki_digest().view(), check.digest.view(), check.signature});
}

struct OwnResponse {
  std::string content;
  HashAlgorithm hash;
  Hasher hasher;
};

struct OwnResponses {
  // It is never destroyed, because OpenSSL may have ended before.
  static base::WorkerShared<OwnResponses>& Shared() {
    static auto* const kShared = new base::WorkerShared<OwnResponses>();
    return *kShared;
  }

  std::list<OwnResponse> by_age;
  std::size_t bytes = 0;
};

void RememberOwnResponse(HashAlgorithm hash, base::ByteView response, const Hasher& hasher) {
  if (response.size() < kMinOwnResponseBytes || response.size() > kMaxOwnResponseBytes) return;
  OwnResponse added{std::string(response), hash, Hasher(hash)};
  added.hasher.CopyFrom(hasher);
  OwnResponses::Shared().Change([&](OwnResponses& own) {
    own.by_age.push_back(std::move(added));
    for (own.bytes += response.size(); own.bytes > kMaxOwnResponseBytes; own.by_age.pop_front()) {
      own.bytes -= own.by_age.front().content.size();
    }
  });
}

// A key file states its public half, which need not belong to its secret. A token may change its key at any time.
bool AlwaysSignsValidly(const PrivateKey& key) {
  if (key.external() != nullptr) return false;
  const Digest digest = Sha256("Grapevine tries a key");
  const auto signature = key.SignDigest(digest.view());
  return signature && key.public_key().VerifyDigest(*signature, digest);
}

}  // namespace

EndorsingKey::EndorsingKey(PrivateKey key, HashAlgorithm hash, std::size_t identity_bytes)
    : key_(std::move(key)), hash_(hash), identity_bytes_(identity_bytes), remembers_(AlwaysSignsValidly(key_)) {}

base::Result<std::string> EndorsingKey::Sign(base::ByteView message) const {
  if (!remembers_ || message.size() < identity_bytes_) return key_.Sign(message, hash_);
  const base::ByteView response = message.substr(0, message.size() - identity_bytes_);
  Hasher hasher(hash_);
  hasher.Update(response);
  RememberOwnResponse(hash_, response, hasher);
  hasher.Update(message.substr(response.size()));
  const Digest digest = hasher.Finish();
  auto signature = key_.SignDigest(digest.view());
  if (signature) RememberOwnSignature({&key_.public_key(), *signature, digest});
  return signature;
}

void RememberOwnSignature(const DigestCheck& check) {
  const Digest name = NameOfSignature(check);
  own_signatures.Change([&](auto& names) { names[PlaceOfSignature(check)] = name; });
}

bool IsOwnSignature(const DigestCheck& check) {
  const Digest name = own_signatures.Read([&](const auto& names) { return names[PlaceOfSignature(check)]; });
  return name != Digest() && name == NameOfSignature(check);
}

std::optional<Hasher> TakeOwnResponse(HashAlgorithm hash, base::ByteView response) {
  if (response.size() < kMinOwnResponseBytes) return std::nullopt;
  // A response begins with the hash of its proposal. The rest is compared without the lock.
  const base::ByteView beginning = response.substr(0, 2 * Digest::kSize);
  std::list<OwnResponse> taken;
  OwnResponses::Shared().Change([&](OwnResponses& own) {
    const auto found =
        std::ranges::find_if(own.by_age, [&](const OwnResponse& one) { return one.content.starts_with(beginning); });
    if (found == own.by_age.end()) return;
    own.bytes -= found->content.size();
    taken.splice(taken.end(), own.by_age, found);
  });
  if (taken.empty() || taken.front().hash != hash || taken.front().content != response) return std::nullopt;
  return std::move(taken.front().hasher);
}

}  // namespace grapevine::crypto
