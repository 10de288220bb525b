#include "pairing/curve.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <vector>

namespace grapevine::pairing {
namespace {

constexpr std::size_t kWindowBits = 4;

// A multiple of a point, prepared for a sliding window: the factor is the sum of digits[i] 2^i, where each digit is 0
// or odd. About every fifth one is not 0.
template <typename Field>
struct WindowedTerm {
  WindowedTerm(const Words& factor, const Point<Field>& point) {
    for (std::size_t bit = 0; bit < kNumberBits; bit += digits[bit] == 0 ? 1 : kWindowBits) {
      if (!HasBit(factor, bit)) continue;
      for (std::size_t i = 0; i < kWindowBits; ++i) {
        if (HasBit(factor, bit + i)) digits[bit] |= static_cast<std::uint8_t>(1U << i);
      }
    }
    const Point<Field> twice = point.Twice();
    odd_multiples[0] = point;
    for (std::size_t i = 1; i < odd_multiples.size(); ++i) odd_multiples[i] = odd_multiples[i - 1] + twice;
  }

  std::array<std::uint8_t, kNumberBits> digits{};
  std::array<Point<Field>, 1U << (kWindowBits - 1)> odd_multiples;  // These are 1, 3, 5, ... times the point.
};

// All terms share the doublings (Straus's method).
template <typename Field>
Point<Field> SumOfWindowed(const std::vector<WindowedTerm<Field>>& terms) {
  Point<Field> sum;
  for (std::size_t bit = kNumberBits; bit-- > 0;) {
    sum = sum.Twice();
    for (const WindowedTerm<Field>& term : terms) {
      if (term.digits[bit] != 0) sum = sum + term.odd_multiples[term.digits[bit] / 2];
    }
  }
  return sum;
}

template <typename Field>
Field Doubled(const Field& x) {
  return x + x;
}

}  // namespace

template <typename Field>
Point<Field> Point<Field>::Generator() {
  if constexpr (std::is_same_v<Field, Fp>) {
    return Point(Fp::Of(1), Fp::Of(2), Fp::One());
  } else {
    const auto number = [](const char* hex) { return Fp::Reduce(*base::FromHex(hex)); };
    return Point({number("fe0c3350b4c96c2028560f577c28913ace1c539a12bf843cd22616b689c09efb"),
                  number("4ea66057738ac054db5ae1c637d813b924dd78e287d03589d269ed34a37e6a2b")},
                 {number("702046e7c542a3b376770d75124e3e51efcb24758d615848e909b481bedc27ff"),
                  number("0554e3bcd388c29042eea649297eb29f8b4cbe80821a98b3e01281114aad049b")},
                 Fp2::One());
  }
}

template <typename Field>
std::optional<Point<Field>> Point<Field>::At(const Field& x, const Field& y) {
  Field constant;
  if constexpr (std::is_same_v<Field, Fp>) {
    constant = Fp::Of(3);
  } else {
    constant = {Fp::Of(3), Fp::Of(3)};  // 3 xi
  }
  if (Square(y) != Square(x) * x + constant) return std::nullopt;
  return Point(x, y, Field::One());
}

template <typename Field>
std::optional<Coordinates<Field>> Point<Field>::Affine() const {
  if (is_infinity()) return std::nullopt;
  const Field inverse = Inverse(z_);
  const Field squared = Square(inverse);
  return Coordinates<Field>{x_ * squared, y_ * squared * inverse};
}

// The tangent has the slope m / z3, with m = 3 x^2 and z3 = 2 y z. Infinity stays infinity, because z3 is 0 then.
template <typename Field>
Point<Field> Point<Field>::Twice() const {
  const Field xx = Square(x_);
  const Field m = Doubled(xx) + xx;
  const Field two_yy = Doubled(Square(y_));
  // These are the point's own x and y for the denominator z3.
  const Field x1 = Doubled(x_ * two_yy);
  const Field y1 = Doubled(Square(two_yy));
  const Field x3 = Square(m) - Doubled(x1);
  return Point(x3, m * (x1 - x3) - y1, Doubled(y_ * z_));
}

// The chord has the slope dy / z3, with z3 = z1 z2 dx.
template <typename Field>
Point<Field> Point<Field>::operator+(const Point& other) const {
  if (is_infinity()) return other;
  if (other.is_infinity()) return *this;
  // Both points are first brought to the denominator z1 z2.
  const Field zz1 = Square(z_);
  const Field zz2 = Square(other.z_);
  const Field x1 = x_ * zz2;
  const Field y1 = y_ * zz2 * other.z_;
  const Field dx = other.x_ * zz1 - x1;
  const Field dy = other.y_ * zz1 * z_ - y1;
  if (dx == Field()) return dy == Field() ? Twice() : Point();
  const Field dx2 = Square(dx);
  const Field dx3 = dx2 * dx;
  const Field scaled_x1 = x1 * dx2;
  const Field x3 = Square(dy) - dx3 - Doubled(scaled_x1);
  return Point(x3, dy * (scaled_x1 - x3) - y1 * dx3, z_ * other.z_ * dx);
}

template <typename Field>
Point<Field> Point<Field>::Sum(std::span<const Term> terms) {
  std::vector<WindowedTerm<Field>> windowed;
  windowed.reserve(terms.size());
  for (const Term& term : terms) windowed.emplace_back(term.factor.words(), term.point);
  return SumOfWindowed(windowed);
}

template <typename Field>
bool Point<Field>::IsInSubgroup() const {
  return SumOfWindowed<Field>({WindowedTerm<Field>(kR, *this)}).is_infinity();
}

template class Point<Fp>;
template class Point<Fp2>;

}  // namespace grapevine::pairing
