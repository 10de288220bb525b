// The extensions of Fp (docs/protocol/idemix.md#the-curve), each built on the one before:
//
//   Fp2 = Fp[i] / (i^2 + 1),   Fp6 = Fp2[v] / (v^3 - xi) with xi = 1 + i,   Fp12 = Fp6[w] / (w^2 - v).
//
// So w^6 = xi. The default of each type is 0.
#pragma once

#include <cstddef>
#include <string>

#include "pairing/field.h"

namespace grapevine::pairing {

// This is a + b i.
struct Fp2 {
  Fp a{};
  Fp b{};

  static Fp2 One() { return {.a = Fp::One()}; }
  friend bool operator==(const Fp2&, const Fp2&) = default;
};

Fp2 operator+(const Fp2& x, const Fp2& y);
Fp2 operator-(const Fp2& x, const Fp2& y);
Fp2 operator-(const Fp2& x);
Fp2 operator*(const Fp2& x, const Fp2& y);
Fp2 operator*(const Fp2& x, const Fp& factor);
Fp2 Square(const Fp2& x);
Fp2 Inverse(const Fp2& x);
// Replaces i by -i, which raises to the power p.
Fp2 Conjugate(const Fp2& x);
// Returns the bytes of a, and then those of b.
std::string ToBytes(const Fp2& x);

// This is a + b v + c v^2.
struct Fp6 {
  Fp2 a{};
  Fp2 b{};
  Fp2 c{};

  friend bool operator==(const Fp6&, const Fp6&) = default;
};

// This is a + b w. So `a` has the coefficients of w^0, w^2 and w^4, and `b` those of w^1, w^3 and w^5.
struct Fp12 {
  Fp6 a{};
  Fp6 b{};

  static Fp12 One() { return {.a = {.a = Fp2::One()}}; }
  friend bool operator==(const Fp12&, const Fp12&) = default;
};

Fp12 operator*(const Fp12& x, const Fp12& y);
Fp12 Square(const Fp12& x);
Fp12 Inverse(const Fp12& x);
// Replaces w by -w, which raises to the power p^6.
Fp12 Conjugate(const Fp12& x);
// Raises to the power p.
Fp12 Frobenius(const Fp12& x);
// Returns xi^(k (p - 1) / 6), the factor by which the power p changes w^k. Precondition: k < 6.
const Fp2& FrobeniusFactor(std::size_t k);

// This element of Fp12 is w0 + w2 w^2 + w3 w^3. The values of lines have this form, which is cheaper to multiply by.
struct SparseFp12 {
  Fp2 w0;
  Fp2 w2;
  Fp w3;
};
Fp12 operator*(const Fp12& x, const SparseFp12& y);

}  // namespace grapevine::pairing
