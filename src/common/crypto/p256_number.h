// Numbers of 256 bits and the constants of the curve P-256 (NIST SP 800-186, section 3.2.1.3). Internal to the library.
//
// The functions are pure. Their time depends on their input, so they must never see a secret.
#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "base/bytes.h"

namespace grapevine::crypto::p256 {

// The least significant word comes first.
using Number = std::array<std::uint64_t, 4>;

// A point fills one cache line.
struct alignas(64) Point {
  Number x;
  Number y;
};

// The curve is y^2 = x^3 - 3 x + b modulo the prime p = 2^256 - 2^224 + 2^192 + 2^96 - 1. The number of its points is
// the prime n < p, so every point but infinity has the order n.
inline constexpr Number kPrime = {0xffffffffffffffff, 0x00000000ffffffff, 0x0000000000000000, 0xffffffff00000001};
inline constexpr Number kOrder = {0xf3b9cac2fc632551, 0xbce6faada7179e84, 0xffffffffffffffff, 0xffffffff00000000};
inline constexpr Point kGenerator = {{0xf4a13945d898c296, 0x77037d812deb33a0, 0xf8bce6e563a440f2, 0x6b17d1f2e12c4247},
                                     {0xcbb6406837bf51f5, 0x2bce33576b315ece, 0x8ee7eb4a7c0f9e16, 0x4fe342e2fe1a7f9b}};

// Precondition: there are at most 32 bytes.
Number FromBigEndian(base::ByteView bytes);

bool IsLess(const Number& a, const Number& b);
// Sum and difference are taken modulo 2^256.
Number Sum(const Number& a, const Number& b);
Number Difference(const Number& a, const Number& b);
// The modulus is kPrime or kOrder. The result is below it; the factors need not be.
Number Product(const Number& a, const Number& b, const Number& modulus);
// Replaces each number by its inverse, for one inversion and three products each (Montgomery's trick). Precondition:
// none is a multiple of the modulus.
void InvertAll(std::span<Number> numbers, const Number& modulus);

}  // namespace grapevine::crypto::p256
