// ECDSA verification on P-256 with OpenSSL's point arithmetic. It needs no EVP_PKEY, which would double the memory of a
// known identity. A key is its encoded point: 0x04, x and y. Any thread.
#pragma once

#include <memory>

#include "base/bytes.h"
#include "crypto/der.h"
#include "crypto/hash.h"
#include "crypto/precomputed_key.h"

namespace grapevine::crypto {

// Tells whether `point` is uncompressed and on the curve, with both coordinates below the prime.
bool IsP256Point(base::ByteView point);

// Says the same as OpenSSL's own verification. Precondition: IsP256Point(point).
bool VerifyWithP256Point(base::ByteView point, const EcdsaSignature& signature, const Digest& digest);

// Returns the multiples for a processor without lanes, or null for a key of another curve.
std::shared_ptr<const PrecomputedKey> PrecomputeWithOpenSsl(const EVP_PKEY* key);

}  // namespace grapevine::crypto
