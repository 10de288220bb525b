// ECDSA verification on P-256 (FIPS 186-5, section 6.4.2) in the lanes of p256_lanes.h. Internal to the library.
//
// The functions are pure; any thread may call them.
#pragma once

#include <optional>
#include <span>

#include "crypto/der.h"
#include "crypto/hash.h"
#include "crypto/p256_lanes.h"

typedef struct evp_pkey_st EVP_PKEY;

namespace grapevine::crypto::p256 {

// Returns the point of a P-256 key, which OpenSSL has found to be on the curve, and nothing for any other key.
std::optional<Point> PointOf(const EVP_PKEY* key);

struct Check {
  const Point* key = nullptr;
  const Table* table = nullptr;  // belongs to the key; may be null
  Number r{};
  Number s{};
  Number digest{};
  std::optional<bool> valid{};  // is empty while the verdict is open
};

// The check borrows key and table. It has its verdict already if r or s has more than 256 bits.
Check MakeCheck(const Point& key, const Table* table, const EcdsaSignature& signature, const Digest& digest);

// Gives checks their verdicts, in any mixture of keys with and without tables. Some stay open, for OpenSSL to decide:
// the special cases of XOfSums, and a check without a table that would be alone in the lanes, for which OpenSSL is
// faster. Precondition: HasLanes().
void Verify(std::span<Check> checks);

}  // namespace grapevine::crypto::p256
