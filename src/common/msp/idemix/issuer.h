// The public key of an Idemix issuer, which certifies the members of one organisation
// (docs/protocol/idemix.md#the-issuers-key). It is an immutable value, so any thread may use it.
#pragma once

#include <array>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "pairing/curve.h"
#include "pairing/pairing.h"

namespace grapevine::msp::idemix {

struct Issuer {
  // Decodes an IssuerPublicKey and checks its proof, which takes milliseconds. kInvalid with the reason.
  static base::Result<Issuer> Read(base::ByteView encoded);

  pairing::G1 h_secret;                     // Hs
  pairing::G1 h_random;                     // Hr
  std::array<pairing::G1, 4> h_attributes;  // H0 to H3
  pairing::MillerLines w;                   // W
  std::string hash;                         // K
  // This says why only releases before Fabric 3.1.6 load the key. It is empty if all do.
  std::string flaw;
};

}  // namespace grapevine::msp::idemix
