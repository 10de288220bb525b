// What Fabric makes of the points and numbers in Idemix's messages, and how it hashes them
// (docs/protocol/idemix.md#encodings). Its rules are lax, and a stricter verifier would fork the ledger. Pure
// functions.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "msp/idemix/messages.h"
#include "pairing/curve.h"

namespace grapevine::msp::idemix {

// Reads x and y from 64 bytes. A coordinate that is not below p, or a point off the curve, gives infinity.
pairing::G1 G1At(base::ByteView coordinates);
// These return nothing if the message is absent, or a coordinate has not exactly 32 bytes. A point off the curve or the
// twist gives infinity.
std::optional<pairing::G1> ReadG1(const std::optional<DecodedMessage>& point);
std::optional<pairing::G2> ReadG2(const std::optional<DecodedMessage>& point);

// These return what stands for a value in a hash. Infinity is written as the decoded one, (0, 1).
std::string HashedForm(const pairing::G1& point);
std::string HashedForm(const pairing::G2& point);
std::string HashedNonce(base::ByteView nonce);

// Returns H of the joined parts, as 32 bytes: their SHA-256, modulo r.
std::string HashModuloR(std::initializer_list<base::ByteView> parts);
// Compares big-endian numbers of any length, without reducing them.
bool IsSameNumber(base::ByteView a, base::ByteView b);

}  // namespace grapevine::msp::idemix
