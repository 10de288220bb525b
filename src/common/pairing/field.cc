#include "pairing/field.h"

#include <gmp.h>

#include <algorithm>
#include <type_traits>

namespace grapevine::pairing {
namespace {

static_assert(std::is_same_v<mp_limb_t, Words::value_type>, "GMP must count in words of 64 bits");
constexpr mp_size_t kWordCount = 4;

// Montgomery's form needs 2^256 and 2^512 modulo p, and -1/p modulo 2^64.
constexpr Words kRadix = {0x2cd6d224512ccfed, 0xf3239a04ed67f57d, 0xb91a0da1118e5b60, 0x0000000000030f32};
constexpr Words kRadixSquared = {0xfac8c6101092b98f, 0xdb90d49cd7f91154, 0x4f325fc732bf3141, 0x4de578ea0e56a005};
constexpr std::uint64_t kMinusInverseOfP = 0xad6c964e0537e5e5;
static_assert(kP[0] * kMinusInverseOfP + 1 == 0);

// Takes a GMP integer below 2^256, and frees it.
Words TakeWords(mpz_t number) {
  Words words{};
  std::copy_n(mpz_limbs_read(number), mpz_size(number), words.begin());
  mpz_clear(number);
  return words;
}

Words Remainder(base::ByteView bytes, const Words& modulus) {
  mpz_t number;
  mpz_t divisor;
  mpz_init(number);
  mpz_import(number, bytes.size(), /*order=*/1, /*size=*/1, /*endian=*/1, /*nails=*/0, bytes.data());
  mpz_mod(number, number, mpz_roinit_n(divisor, modulus.data(), kWordCount));
  return TakeWords(number);
}

// Adds two numbers whose sum is below 2p. Since p has all 256 bits, the sum may carry beyond its four words.
Words SumModuloP(const mp_limb_t* a, const mp_limb_t* b) {
  Words sum;
  const bool carries = mpn_add_n(sum.data(), a, b, kWordCount) != 0;
  if (carries || mpn_cmp(sum.data(), kP.data(), kWordCount) >= 0) {
    mpn_sub_n(sum.data(), sum.data(), kP.data(), kWordCount);
  }
  return sum;
}

// Returns product / 2^256 modulo p (Montgomery's reduction), and overwrites the eight words of the product. Each step
// adds the multiple of p that makes the lowest word 0. That word then keeps the step's carry until the end.
Words DivideByRadix(mp_limb_t* product) {
  for (mp_size_t i = 0; i < kWordCount; ++i) {
    product[i] = mpn_addmul_1(product + i, kP.data(), kWordCount, product[i] * kMinusInverseOfP);
  }
  return SumModuloP(product + kWordCount, product);
}

}  // namespace

std::string ToBytes(const Words& number) {
  std::string bytes(kNumberBytes, '\0');
  for (std::size_t i = 0; i < kNumberBytes; ++i) {
    bytes[kNumberBytes - 1 - i] = static_cast<char>(number[i / 8] >> 8 * (i % 8));
  }
  return bytes;
}

std::size_t BitLength(const Words& number) {
  std::size_t length = kNumberBits;
  while (length > 0 && !HasBit(number, length - 1)) --length;
  return length;
}

Scalar Scalar::Reduce(base::ByteView bytes) {
  Scalar scalar;
  scalar.words_ = Remainder(bytes, kR);
  return scalar;
}

Fp Fp::FromWords(const Words& number) { return Fp(number) * Fp(kRadixSquared); }
Words Fp::ToWords() const { return (*this * Fp(Words{1})).montgomery_; }

Fp Fp::Of(std::uint64_t number) { return FromWords({number}); }
Fp Fp::One() { return Fp(kRadix); }
Fp Fp::Reduce(base::ByteView bytes) { return FromWords(Remainder(bytes, kP)); }

std::optional<Fp> Fp::Parse(base::ByteView bytes) {
  const Words reduced = Remainder(bytes, kP);
  if (ToBytes(reduced) != bytes) return std::nullopt;
  return FromWords(reduced);
}

std::string ToBytes(const Fp& a) { return ToBytes(a.ToWords()); }

Fp operator+(const Fp& a, const Fp& b) { return Fp(SumModuloP(a.montgomery_.data(), b.montgomery_.data())); }

Fp operator-(const Fp& a, const Fp& b) {
  Words difference;
  const bool borrows = mpn_sub_n(difference.data(), a.montgomery_.data(), b.montgomery_.data(), kWordCount) != 0;
  if (borrows) mpn_add_n(difference.data(), difference.data(), kP.data(), kWordCount);
  return Fp(difference);
}

Fp operator*(const Fp& a, const Fp& b) {
  mp_limb_t product[2 * kWordCount];
  mpn_mul_n(product, a.montgomery_.data(), b.montgomery_.data(), kWordCount);
  return Fp(DivideByRadix(product));
}

Fp Square(const Fp& a) {
  mp_limb_t product[2 * kWordCount];
  mpn_sqr(product, a.montgomery_.data(), kWordCount);
  return Fp(DivideByRadix(product));
}

Fp Inverse(const Fp& a) {
  if (a == Fp()) return a;
  const Words words = a.ToWords();
  mpz_t number;
  mpz_t prime;
  mpz_t inverse;
  mpz_init(inverse);
  mpz_invert(inverse, mpz_roinit_n(number, words.data(), kWordCount), mpz_roinit_n(prime, kP.data(), kWordCount));
  return Fp::FromWords(TakeWords(inverse));
}

}  // namespace grapevine::pairing
