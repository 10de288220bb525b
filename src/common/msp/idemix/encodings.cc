#include "msp/idemix/encodings.h"

#include "crypto/hash.h"

namespace grapevine::msp::idemix {
namespace {

using pairing::Fp;
using pairing::Fp2;

std::optional<Fp> ReadCoordinate(base::ByteView number) {
  return number.size() == pairing::kNumberBytes ? Fp::Parse(number) : std::nullopt;
}

template <typename Field>
std::string CoordinateBytes(const pairing::Point<Field>& point) {
  const auto at = point.Affine().value_or(pairing::Coordinates<Field>{Field(), Field::One()});
  return ToBytes(at.x) + ToBytes(at.y);
}

}  // namespace

std::optional<pairing::G1> G1At(base::ByteView x, base::ByteView y) {
  const auto first = ReadCoordinate(x);
  const auto second = ReadCoordinate(y);
  return first && second ? pairing::G1::At(*first, *second) : std::nullopt;
}

std::optional<pairing::G1> ReadG1(const std::optional<DecodedMessage>& point) {
  return point ? G1At(point->Bytes(1), point->Bytes(2)) : std::nullopt;
}

std::optional<pairing::G2> ReadG2(const std::optional<DecodedMessage>& point) {
  if (!point) return std::nullopt;
  const auto xa = ReadCoordinate(point->Bytes(1));
  const auto xb = ReadCoordinate(point->Bytes(2));
  const auto ya = ReadCoordinate(point->Bytes(3));
  const auto yb = ReadCoordinate(point->Bytes(4));
  if (!xa || !xb || !ya || !yb) return std::nullopt;
  const auto on_twist = pairing::G2::At(Fp2{*xa, *xb}, Fp2{*ya, *yb});
  if (!on_twist) return std::nullopt;
  // Every usual proof has the generator as its epoch's key, which saves the expensive test.
  const bool is_generator = (*on_twist - pairing::G2::Generator()).is_infinity();
  return is_generator || on_twist->IsInSubgroup() ? on_twist : std::nullopt;
}

std::optional<pairing::Scalar> ReadScalar(base::ByteView number) {
  if (number.size() != pairing::kNumberBytes) return std::nullopt;
  const auto scalar = pairing::Scalar::Reduce(number);
  return pairing::ToBytes(scalar.words()) == number ? std::optional(scalar) : std::nullopt;
}

std::string HashedForm(const pairing::G1& point) { return '\x04' + CoordinateBytes(point); }
std::string HashedForm(const pairing::G2& point) { return CoordinateBytes(point); }

std::string HashModuloR(std::initializer_list<base::ByteView> parts) {
  return pairing::ToBytes(pairing::Scalar::Reduce(crypto::Sha256(parts).view()).words());
}

}  // namespace grapevine::msp::idemix
