// Verifies many signatures at once, with the verdicts that PublicKey::Verify gives each (trailing bytes are tolerated).
//
// Processors with AVX-512 IFMA verify eight P-256 signatures side by side, in lanes. Other keys, and all keys on other
// processors, are verified one by one. Endorsements that a peer of this process has just signed are recognised instead.
// Any thread may call the functions.
#pragma once

#include <array>
#include <cstddef>
#include <span>

#include "base/bytes.h"
#include "crypto/hash.h"
#include "crypto/keys.h"

namespace grapevine::crypto {

// A check borrows its key and its bytes. A precomputed key is several times faster.
struct SignatureCheck {
  const PublicKey* key = nullptr;
  base::ByteView signature{};
  // The message is the concatenation of both parts. Neighbours with two parts hash an equal first one only once.
  std::array<base::ByteView, 2> message{};
  HashAlgorithm hash = HashAlgorithm::kSha256;
  bool valid = false;  // receives the verdict
};
void VerifyBatch(std::span<SignatureCheck> checks);

// This check has the digest in place of the message, and the verdict of PublicKey::VerifyDigest.
struct DigestCheck {
  const PublicKey* key = nullptr;
  base::ByteView signature{};
  Digest digest{};
  bool valid = false;
};
void VerifyBatch(std::span<DigestCheck> checks);

// Tells whether this process uses lanes. It does if the processor has them and the build is optimised; unoptimised
// lanes are slower than OpenSSL. The environment variable GRAPEVINE_IFMA=0 turns them off, and GRAPEVINE_IFMA=1 turns
// them on in any build, if the processor has them.
bool VerifiesInLanes();
// This many signatures take about as long as one: 8 with lanes, else 1.
std::size_t SignaturesAtOnce();

}  // namespace grapevine::crypto
