// The two prime fields of the curve FP256BN (docs/protocol/idemix.md#the-curve): coordinates are numbers modulo p, and
// scalars are numbers modulo r.
//
// The whole library consists of values and pure functions, so any thread may use it. It only verifies: its time depends
// on its input, so it must never see a secret.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace grapevine::pairing {

// A number of 256 bits. The least significant word comes first.
using Words = std::array<std::uint64_t, 4>;
inline constexpr std::size_t kNumberBytes = 32;
inline constexpr std::size_t kNumberBits = 256;

// The curve's parameter u is negative. It gives p = 36u^4 + 36u^3 + 24u^2 + 6u + 1, and r = p - 6u^2.
inline constexpr std::uint64_t kMinusU = 0x6882f5c030b0a801;
inline constexpr Words kP = {0xd3292ddbaed33013, 0x0cdc65fb12980a82, 0x46e5f25eee71a49f, 0xfffffffffffcf0cd};
inline constexpr Words kR = {0xf62d536cd10b500d, 0x0cdc65fb1299921a, 0x46e5f25eee71a49e, 0xfffffffffffcf0cd};

// Returns 32 bytes, the most significant one first.
std::string ToBytes(const Words& number);
// Bits beyond the 256 are zero.
inline bool HasBit(const Words& number, std::size_t bit) {
  return bit < kNumberBits && (number[bit / 64] >> bit % 64 & 1) != 0;
}
// Returns the number of bits without the leading zeros.
std::size_t BitLength(const Words& number);

// A number modulo r, by which points are multiplied. The default is 0.
class Scalar {
 public:
  Scalar() = default;
  explicit Scalar(std::uint64_t number) : words_{number} {}
  // Reduces a big-endian number of any length.
  static Scalar Reduce(base::ByteView bytes);

  // The result is below r.
  const Words& words() const { return words_; }

 private:
  Words words_{};
};

// A number modulo p. The default is 0.
class Fp {
 public:
  Fp() = default;
  static Fp Of(std::uint64_t number);
  static Fp One();
  // Reduces a big-endian number of any length.
  static Fp Reduce(base::ByteView bytes);
  // Reads 32 big-endian bytes. Returns nothing if the number is not below p.
  static std::optional<Fp> Parse(base::ByteView bytes);

  friend std::string ToBytes(const Fp& a);
  friend bool operator==(const Fp&, const Fp&) = default;
  friend Fp operator+(const Fp& a, const Fp& b);
  friend Fp operator-(const Fp& a, const Fp& b);
  friend Fp operator*(const Fp& a, const Fp& b);
  friend Fp Square(const Fp& a);
  // The inverse of 0 is 0, here and in all extensions.
  friend Fp Inverse(const Fp& a);

 private:
  explicit Fp(const Words& montgomery) : montgomery_(montgomery) {}
  static Fp FromWords(const Words& number);
  Words ToWords() const;

  Words montgomery_{};  // This is the number times 2^256, modulo p.
};

inline Fp operator-(const Fp& a) { return Fp() - a; }

// Raises an element of Fp or of an extension. Precondition: the exponent is not 0.
template <typename Field>
Field Power(const Field& x, const Words& exponent) {
  Field power = x;
  for (std::size_t bit = BitLength(exponent) - 1; bit-- > 0;) {
    power = Square(power);
    if (HasBit(exponent, bit)) power = power * x;
  }
  return power;
}

}  // namespace grapevine::pairing
