// Multiples of a P-256 key, worked out once, with which its signatures are cheaper to verify.
//
// A single signature then takes a third of the time. Where the processor has lanes (crypto/verify_batch.h), eight take
// as long as one, and the multiples cost 0.5 ms and 256 KiB. Elsewhere they are OpenSSL's, and cost 20 ms and 150 KiB.
//
// A precomputed key is immutable; several threads may use it at once.
#pragma once

#include <cstddef>
#include <memory>

#include "crypto/der.h"
#include "crypto/hash.h"

typedef struct evp_pkey_st EVP_PKEY;

namespace grapevine::crypto {

namespace p256 {
struct Table;
}

class PrecomputedKey {
 public:
  virtual ~PrecomputedKey() = default;

  // Returns null for another curve.
  static std::shared_ptr<const PrecomputedKey> Make(const EVP_PKEY* key);
  // A key that has made this many signatures will probably make enough more to pay for its multiples.
  static std::size_t WorthAfter();

  // Whether `signature` is the key's over `digest`. Says the same as OpenSSL's own verification.
  virtual bool Verify(const EcdsaSignature& signature, const Digest& digest) const = 0;
  // The table is null unless the multiples are for lanes.
  virtual const p256::Table* table() const { return nullptr; }
};

}  // namespace grapevine::crypto
