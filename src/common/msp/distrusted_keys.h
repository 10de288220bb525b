// The public keys that Go allows in no certificate chain. The function is pure.
#pragma once

#include "base/bytes.h"

namespace grapevine::msp {

// `digest` is the SHA-256 of a SubjectPublicKeyInfo, as the certificate encodes it.
bool IsDistrustedKey(base::ByteView digest);

}  // namespace grapevine::msp
