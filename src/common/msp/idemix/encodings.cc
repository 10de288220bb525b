#include "msp/idemix/encodings.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "crypto/hash.h"

namespace grapevine::msp::idemix {
namespace {

using pairing::Fp;
using pairing::Fp2;
using pairing::kNumberBytes;

// Returns the first `count` fields of a point, joined.
std::optional<std::string> JoinCoordinates(const std::optional<DecodedMessage>& point, std::uint32_t count) {
  if (!point) return std::nullopt;
  std::string joined;
  for (std::uint32_t field = 1; field <= count; ++field) {
    const base::ByteView coordinate = point->Bytes(field);
    if (coordinate.size() != kNumberBytes) return std::nullopt;
    joined += coordinate;
  }
  return joined;
}

template <typename Field>
std::string CoordinateBytes(const pairing::Point<Field>& point) {
  const auto at = point.Affine().value_or(pairing::Coordinates<Field>{Field(), Field::One()});
  return ToBytes(at.x) + ToBytes(at.y);
}

base::ByteView WithoutLeadingZeros(base::ByteView number) {
  return number.substr(std::min(number.find_first_not_of('\0'), number.size()));
}

}  // namespace

pairing::G1 G1At(base::ByteView coordinates) {
  const auto x = Fp::Parse(coordinates.substr(0, kNumberBytes));
  const auto y = Fp::Parse(coordinates.substr(kNumberBytes));
  return x && y ? pairing::G1::At(*x, *y).value_or(pairing::G1()) : pairing::G1();
}

std::optional<pairing::G1> ReadG1(const std::optional<DecodedMessage>& point) {
  const auto joined = JoinCoordinates(point, 2);
  if (!joined) return std::nullopt;
  return G1At(*joined);
}

// Unlike those of G1, these coordinates are reduced.
std::optional<pairing::G2> ReadG2(const std::optional<DecodedMessage>& point) {
  const auto joined = JoinCoordinates(point, 4);
  if (!joined) return std::nullopt;
  const auto part = [&](std::size_t i) { return Fp::Reduce(joined->substr(i * kNumberBytes, kNumberBytes)); };
  return pairing::G2::At(Fp2{part(0), part(1)}, Fp2{part(2), part(3)}).value_or(pairing::G2());
}

std::string HashedForm(const pairing::G1& point) { return '\x04' + CoordinateBytes(point); }
std::string HashedForm(const pairing::G2& point) { return CoordinateBytes(point); }

// A nonce is reduced, except that r itself stays r.
std::string HashedNonce(base::ByteView nonce) {
  const bool is_r = IsSameNumber(nonce, pairing::ToBytes(pairing::kR));
  return pairing::ToBytes(is_r ? pairing::kR : pairing::Scalar::Reduce(nonce).words());
}

std::string HashModuloR(std::initializer_list<base::ByteView> parts) {
  return pairing::ToBytes(pairing::Scalar::Reduce(crypto::Sha256(parts).view()).words());
}

bool IsSameNumber(base::ByteView a, base::ByteView b) { return WithoutLeadingZeros(a) == WithoutLeadingZeros(b); }

}  // namespace grapevine::msp::idemix
