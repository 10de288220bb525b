// Verifies the proofs and signatures of Idemix as Fabric 3.1.5 does (docs/protocol/idemix.md#the-proof). The functions
// are pure. A proof takes milliseconds, so run them on workers.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/idemix/claims.h"
#include "msp/idemix/issuer.h"
#include "pairing/curve.h"

namespace grapevine::msp::idemix {

// What Fabric says about a proof or a signature.
struct Verdict {
  enum class Kind : std::uint8_t {
    kValid,
    kBorrowed,   // Fabric accepts the proof, although it was made for another pseudonym.
    kUndecided,  // Fabric's verdict cannot be computed (docs/protocol/idemix.md#undecided-verdicts).
    kFalse,
    kMalformed,  // It is refused without any arithmetic.
  };

  // Only what is valid may be used in a request. The error is kInvalid for what is malformed, and otherwise kDenied.
  base::Result<void> InRequest() const;
  bool is_refused_by_fabric() const { return kind == Kind::kFalse || kind == Kind::kMalformed; }

  Kind kind = Kind::kMalformed;
  std::string reason{};  // empty if it is valid
};

// Returns the point N of Claims::pseudonym, which may be infinity. kInvalid if it has a wrong length.
base::Result<pairing::G1> ReadPseudonym(base::ByteView joined);

// Verifies that the holder of `pseudonym` has a credential of the issuer with the claimed OU and role.
Verdict VerifyProof(const Issuer& issuer, const Claims& claims, const pairing::G1& pseudonym);
// Verifies a NymSignature. The message is the concatenation of both parts.
Verdict VerifySignature(const Issuer& issuer, const pairing::G1& pseudonym, std::array<base::ByteView, 2> message,
                        base::ByteView signature);

}  // namespace grapevine::msp::idemix
