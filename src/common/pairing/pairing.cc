// The numbered steps are those of docs/protocol/idemix.md#the-pairing.
#include "pairing/pairing.h"

#include <cstddef>
#include <utility>

namespace grapevine::pairing {
namespace {

// This is |6u + 2|. Miller's loop goes through its bits, after the leading one.
constexpr Words kLoopCount = {0x7311c2812423f004, 0x2};

using TwistPoint = Coordinates<Fp2>;

// Step 1: returns the line through t and `other`, and replaces t by their sum. No sum is infinity for Q in G2.
MillerLines::Line AddAlongLine(TwistPoint& t, const TwistPoint& other) {
  const Fp2 slope =
      t.x == other.x ? Square(t.x) * Fp::Of(3) * Inverse(t.y + t.y) : (other.y - t.y) * Inverse(other.x - t.x);
  const Fp2 constant = slope * t.x - t.y;
  const Fp2 x = Square(slope) - t.x - other.x;
  t = {x, constant - slope * x};
  return {slope, constant};
}

// Returns pi(Q), which is the power p of the point that Q stands for.
TwistPoint FrobeniusOnTwist(const TwistPoint& q) {
  return {Conjugate(q.x) * Inverse(FrobeniusFactor(2)), Conjugate(q.y) * Inverse(FrobeniusFactor(3))};
}

// Step 4: raises to (p^6 - 1)(p^2 + 1)(p^3 + c2 p^2 + c1 p + c0).
Fp12 FinalPower(const Fp12& value) {
  const Fp12 first = Conjugate(value) * Inverse(value);
  const Fp12 f = Frobenius(Frobenius(first)) * first;
  // The conjugate of any power of f is its inverse, which makes negative exponents free.
  const auto power_u = [](const Fp12& x) { return Conjugate(Power(x, {kMinusU})); };
  const Fp12 f_6u = Power(power_u(f), {6});
  const Fp12 f_6uu = power_u(f_6u);
  const Fp12 f_36uuu = Power(power_u(f_6uu), {6});
  const Fp12 shared = f_36uuu * Power(f_6uu, {3}) * Square(f_6u);  // 36u^3 + 18u^2 + 12u
  const Fp12 f_c2 = f_6uu * f;                                     // c2 = 6u^2 + 1
  const Fp12 f_c1 = Conjugate(shared) * f;                         // c1 = -(36u^3 + 18u^2 + 12u - 1)
  const Fp12 f_c0 = Conjugate(shared * Square(f_c2) * f_6u);       // c0 = -(36u^3 + 30u^2 + 18u + 2)
  return Frobenius(Frobenius(Frobenius(f) * f_c2) * f_c1) * f_c0;
}

}  // namespace

MillerLines::MillerLines(const G2& q) {
  const auto start = q.Affine();
  if (!start) return;
  TwistPoint t = *start;
  // Step 2 doubles T for each bit, and adds Q if the bit is set.
  for (std::size_t bit = BitLength(kLoopCount) - 1; bit-- > 0;) {
    lines_.push_back(AddAlongLine(t, t));
    if (HasBit(kLoopCount, bit)) lines_.push_back(AddAlongLine(t, *start));
  }
  t.y = -t.y;
  // Step 3 adds pi(Q), and then -pi^2(Q).
  const TwistPoint pi = FrobeniusOnTwist(*start);
  const TwistPoint pi2 = FrobeniusOnTwist(pi);
  lines_.push_back(AddAlongLine(t, pi));
  lines_.push_back(AddAlongLine(t, {pi2.x, -pi2.y}));
}

const MillerLines& MillerLines::OfGenerator() {
  // It is never destroyed, because workers may outlive the static objects.
  static const auto* const kLines = new MillerLines(G2::Generator());
  return *kLines;
}

Fp12 PairingProduct(std::span<const PairingArguments> pairings) {
  std::vector<std::pair<const MillerLines*, Coordinates<Fp>>> finite;
  for (const PairingArguments& one : pairings) {
    const auto p = one.p.Affine();
    if (p && !one.q->lines().empty()) finite.emplace_back(one.q, *p);
  }
  Fp12 product = Fp12::One();
  std::size_t next = 0;
  const auto multiply_by_next_lines = [&] {
    for (const auto& [q, p] : finite) {
      const MillerLines::Line& line = q->lines()[next];
      product = product * SparseFp12{.w0 = line.constant, .w2 = -(line.slope * p.x), .w3 = p.y};
    }
    ++next;
  };
  // Steps 2 and 3 take the lines in the order in which MillerLines has made them.
  for (std::size_t bit = BitLength(kLoopCount) - 1; bit-- > 0;) {
    product = Square(product);
    multiply_by_next_lines();
    if (HasBit(kLoopCount, bit)) multiply_by_next_lines();
  }
  product = Conjugate(product);
  multiply_by_next_lines();
  multiply_by_next_lines();
  return FinalPower(product);
}

}  // namespace grapevine::pairing
