// Signatures on certificates and revocation lists, with the algorithms and parameters that Go accepts. Any thread.
#pragma once

#include <cstddef>

#include "base/bytes.h"
#include "msp/certificate.h"
#include "msp/certificate_fields.h"

namespace grapevine::msp {

// Releases of Go before 1.24 have no lower bound.
inline constexpr std::size_t kMinRsaBits = 1024;
// Go has no such bound, but the time of a verification grows with the square of the size.
inline constexpr std::size_t kMaxRsaBits = 65'536;

struct SignatureAlgorithm {
  KeyKind key = KeyKind::kOther;  // kOther: the algorithm is unknown
  base::ByteView hash;            // OpenSSL's name for it; empty for Ed25519 and ML-DSA
  bool pss = false;
  const crypto::MlDsaParameters* ml_dsa = nullptr;
};

SignatureAlgorithm IdentifySignatureAlgorithm(const AlgorithmIdentifier& identifier);
// `encoded` is Certificate::signature_algorithm().
SignatureAlgorithm IdentifySignatureAlgorithm(base::ByteView encoded);

// A verdict is unknown only for ML-DSA, if OpenSSL lacks that.
enum class SignatureVerdict { kGood, kBad, kUnknown };

// Tells whether the key of `issuer` has made `signature`. Both forms of an ECDSA signature count, and so does SHA-1;
// MD5 does not.
SignatureVerdict VerifyIssuersSignature(const Certificate& issuer, const SignatureAlgorithm& algorithm,
                                        base::ByteView message, base::ByteView signature);

}  // namespace grapevine::msp
