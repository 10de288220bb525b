// Remembers the endorsements that this process has signed, so that validation does not repeat that work.
//
// Only an EndorsingKey adds to this memory, and VerifyBatch consults it. It changes no verdict, and says nothing about
// identities. All peers of a process share it. Any worker may call these functions, several at once.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "crypto/keys.h"
#include "crypto/verify_batch.h"

namespace grapevine::crypto {

// A signature takes 32 bytes, and replaces the one in the place that its digest selects.
inline constexpr std::size_t kMaxOwnSignatures = 16'384;
// Responses of at least this size are kept until their validation, because comparing is cheaper than hashing.
inline constexpr std::size_t kMinOwnResponseBytes = 16UL << 10;
// The oldest responses are forgotten beyond this total.
inline constexpr std::size_t kMaxOwnResponseBytes = 8UL << 20;

// Signs messages that consist of a proposal response and the endorser's identity, which has `identity_bytes`.
class EndorsingKey {
 public:
  EndorsingKey(PrivateKey key, HashAlgorithm hash, std::size_t identity_bytes);

  // Returns what PrivateKey::Sign does. It remembers nothing unless the key is an ECDSA key in this process whose
  // secret matches its public half.
  base::Result<std::string> Sign(base::ByteView message) const;

 private:
  PrivateKey key_;
  HashAlgorithm hash_;
  std::size_t identity_bytes_;
  bool remembers_;
};

// Precondition: the signature is valid.
void RememberOwnSignature(const DigestCheck& check);
// Returns whether exactly this key, digest and signature are remembered.
bool IsOwnSignature(const DigestCheck& check);
// Returns a hasher that has hashed exactly `response`, if one is remembered, and forgets it.
std::optional<Hasher> TakeOwnResponse(HashAlgorithm hash, base::ByteView response);

}  // namespace grapevine::crypto
