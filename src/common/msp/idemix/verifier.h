// Verifies the proofs and signatures of Idemix (docs/protocol/idemix.md#the-proof). A proof takes milliseconds, so run
// these functions on workers. Their error is kInvalid for what is refused without much arithmetic, and otherwise
// kDenied.
#pragma once

#include <array>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/idemix/claims.h"
#include "msp/idemix/issuer.h"
#include "msp/idemix/revocation.h"
#include "pairing/curve.h"

namespace grapevine::msp::idemix {

// Verifies that the holder of `pseudonym` has a credential of the issuer with the claimed OU and role. The proof's
// epoch is not checked if `revocation` is null.
base::Result<void> VerifyProof(const Issuer& issuer, const Revocation* revocation, const Claims& claims,
                               const pairing::G1& pseudonym);
// Verifies a NymSignature. The message is the concatenation of both parts.
base::Result<void> VerifySignature(const Issuer& issuer, const pairing::G1& pseudonym,
                                   std::array<base::ByteView, 2> message, base::ByteView signature);

}  // namespace grapevine::msp::idemix
