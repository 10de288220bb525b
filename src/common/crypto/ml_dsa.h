// Verifies ML-DSA signatures (FIPS 204), if the OpenSSL that the process has loaded can. Any thread may call it.
#pragma once

#include <cstddef>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::crypto {

struct MlDsaParameters {
  const char* name;    // such as "ML-DSA-65"
  base::ByteView oid;  // the content of the identifier, which keys and signatures share (RFC 9881)
  std::size_t key_size;
  std::size_t signature_size;
};

inline constexpr char kMlDsaRemedy[] = "use the archive, the npm package or an image, which have OpenSSL 3.5";

// Returns null if `oid` names none of the three sets of parameters.
const MlDsaParameters* FindMlDsa(base::ByteView oid);

// Tells whether OpenSSL has ML-DSA. The headers do not say so, because a newer library may be linked.
bool HasMlDsa();

// Verifies a signature over `message` itself, with the empty context. A wrong signature gives kInvalid. Without
// HasMlDsa(), any signature of the right size gives kUnavailable.
base::Result<void> VerifyMlDsa(const MlDsaParameters& parameters, base::ByteView key, base::ByteView message,
                               base::ByteView signature);

}  // namespace grapevine::crypto
