// All products use Karatsuba's identity, a d + b c = (a + b)(c + d) - a c - b d, which saves a multiplication.
#include "pairing/tower.h"

#include <array>

namespace grapevine::pairing {

// ---- Fp2

Fp2 operator+(const Fp2& x, const Fp2& y) { return {x.a + y.a, x.b + y.b}; }
Fp2 operator-(const Fp2& x, const Fp2& y) { return {x.a - y.a, x.b - y.b}; }
Fp2 operator-(const Fp2& x) { return {-x.a, -x.b}; }
Fp2 operator*(const Fp2& x, const Fp& factor) { return {x.a * factor, x.b * factor}; }
Fp2 Conjugate(const Fp2& x) { return {x.a, -x.b}; }
std::string ToBytes(const Fp2& x) { return ToBytes(x.a) + ToBytes(x.b); }

Fp2 operator*(const Fp2& x, const Fp2& y) {
  const Fp aa = x.a * y.a;
  const Fp bb = x.b * y.b;
  return {aa - bb, (x.a + x.b) * (y.a + y.b) - aa - bb};
}

// (a + b i)^2 = (a + b)(a - b) + 2 a b i.
Fp2 Square(const Fp2& x) {
  const Fp ab = x.a * x.b;
  return {(x.a + x.b) * (x.a - x.b), ab + ab};
}

// (a + b i)(a - b i) = a^2 + b^2, which is in Fp.
Fp2 Inverse(const Fp2& x) { return Conjugate(x) * Inverse(Square(x.a) + Square(x.b)); }

// ---- Fp6

namespace {

// (a + b i)(1 + i) = (a - b) + (a + b) i.
Fp2 TimesXi(const Fp2& x) { return {x.a - x.b, x.a + x.b}; }

Fp6 operator+(const Fp6& x, const Fp6& y) { return {x.a + y.a, x.b + y.b, x.c + y.c}; }
Fp6 operator-(const Fp6& x, const Fp6& y) { return {x.a - y.a, x.b - y.b, x.c - y.c}; }
Fp6 operator-(const Fp6& x) { return {-x.a, -x.b, -x.c}; }
Fp6 TimesV(const Fp6& x) { return {TimesXi(x.c), x.a, x.b}; }

// The terms with v^3 and v^4 become xi and xi v.
Fp6 operator*(const Fp6& x, const Fp6& y) {
  const Fp2 aa = x.a * y.a;
  const Fp2 bb = x.b * y.b;
  const Fp2 cc = x.c * y.c;
  const Fp2 ab_ba = (x.a + x.b) * (y.a + y.b) - aa - bb;
  const Fp2 ac_ca = (x.a + x.c) * (y.a + y.c) - aa - cc;
  const Fp2 bc_cb = (x.b + x.c) * (y.b + y.c) - bb - cc;
  return {aa + TimesXi(bc_cb), ab_ba + TimesXi(cc), ac_ca + bb};
}

// Returns x (a + b v), which is the product above without the third coefficient of y.
Fp6 TimesLinear(const Fp6& x, const Fp2& a, const Fp2& b) {
  const Fp2 aa = x.a * a;
  const Fp2 bb = x.b * b;
  return {aa + TimesXi(x.c * b), (x.a + x.b) * (a + b) - aa - bb, x.c * a + bb};
}

// The product of x and its adjoint has no terms with v or v^2, so only an element of Fp2 must be inverted.
Fp6 InverseInFp6(const Fp6& x) {
  const Fp6 adjoint{Square(x.a) - TimesXi(x.b * x.c), TimesXi(Square(x.c)) - x.a * x.b, Square(x.b) - x.a * x.c};
  const Fp2 factor = Inverse((x * adjoint).a);
  return {adjoint.a * factor, adjoint.b * factor, adjoint.c * factor};
}

}  // namespace

// ---- Fp12

Fp12 Conjugate(const Fp12& x) { return {x.a, -x.b}; }

Fp12 operator*(const Fp12& x, const Fp12& y) {
  const Fp6 aa = x.a * y.a;
  const Fp6 bb = x.b * y.b;
  return {aa + TimesV(bb), (x.a + x.b) * (y.a + y.b) - aa - bb};
}

// This is the product above with y.a = w0 + w2 v and y.b = w3 v.
Fp12 operator*(const Fp12& x, const SparseFp12& y) {
  const Fp6 aa = TimesLinear(x.a, y.w0, y.w2);
  const Fp6 bb = TimesV({x.b.a * y.w3, x.b.b * y.w3, x.b.c * y.w3});
  return {aa + TimesV(bb), TimesLinear(x.a + x.b, y.w0, y.w2 + Fp2{.a = y.w3}) - aa - bb};
}

// (a + b w)^2 = a^2 + b^2 v + 2 a b w, and a^2 + b^2 v = (a + b)(a + b v) - a b - a b v.
Fp12 Square(const Fp12& x) {
  const Fp6 ab = x.a * x.b;
  return {(x.a + x.b) * (x.a + TimesV(x.b)) - ab - TimesV(ab), ab + ab};
}

// (a + b w)(a - b w) = a^2 - b^2 v, which is in Fp6.
Fp12 Inverse(const Fp12& x) {
  const Fp6 factor = InverseInFp6(x.a * x.a - TimesV(x.b * x.b));
  return {x.a * factor, -x.b * factor};
}

const Fp2& FrobeniusFactor(std::size_t k) {
  static const std::array<Fp2, 6> kFactors = [] {
    constexpr Words kSixthOfPMinusOne = {0x7886dcf9f2788803, 0xd77a10ff2dc401c0, 0x367ba86527bd9b6f,
                                         0x2aaaaaaaaaaa2822};
    const Fp2 first = Power(TimesXi(Fp2::One()), kSixthOfPMinusOne);
    std::array<Fp2, 6> factors = {Fp2::One()};
    for (std::size_t i = 1; i < factors.size(); ++i) factors[i] = factors[i - 1] * first;
    return factors;
  }();
  return kFactors[k];
}

// (c w^k)^p = c^p w^k (w^6)^(k (p - 1) / 6).
Fp12 Frobenius(const Fp12& x) {
  const auto term = [](const Fp2& coefficient, std::size_t k) { return Conjugate(coefficient) * FrobeniusFactor(k); };
  return {{term(x.a.a, 0), term(x.a.b, 2), term(x.a.c, 4)}, {term(x.b.a, 1), term(x.b.b, 3), term(x.b.c, 5)}};
}

}  // namespace grapevine::pairing
