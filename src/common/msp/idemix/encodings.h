// The points and numbers in Idemix's messages, and how they are hashed (docs/protocol/idemix.md#encodings). Each value
// has one encoding, and the readers return nothing for any other. Pure functions.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "msp/idemix/messages.h"
#include "pairing/curve.h"

namespace grapevine::msp::idemix {

// These read a point of the group other than infinity. Each coordinate has 32 bytes, and is below p.
std::optional<pairing::G1> G1At(base::ByteView x, base::ByteView y);
std::optional<pairing::G1> ReadG1(const std::optional<DecodedMessage>& point);
std::optional<pairing::G2> ReadG2(const std::optional<DecodedMessage>& point);
// Reads 32 bytes that are below r.
std::optional<pairing::Scalar> ReadScalar(base::ByteView number);

// These return what stands for a point in a hash. Infinity is written as (0, 1).
std::string HashedForm(const pairing::G1& point);
std::string HashedForm(const pairing::G2& point);

// Returns H of the joined parts, as 32 bytes: their SHA-256, modulo r.
std::string HashModuloR(std::initializer_list<base::ByteView> parts);

}  // namespace grapevine::msp::idemix
