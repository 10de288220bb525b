// The groups of the curve FP256BN (docs/protocol/idemix.md#the-curve). G1 is y^2 = x^3 + 3 over Fp, and has the prime
// order r. G2 is the subgroup of that order on the twist y^2 = x^3 + 3 xi over Fp2.
#pragma once

#include <optional>
#include <span>

#include "pairing/field.h"
#include "pairing/tower.h"

namespace grapevine::pairing {

template <typename Field>
struct Coordinates {
  Field x;
  Field y;

  friend bool operator==(const Coordinates&, const Coordinates&) = default;
};

// A point of the curve over Fp, or of the twist over Fp2. The default is infinity. All operations are right for all
// points, also for equal and opposite ones.
template <typename Field>
class Point {
 public:
  struct Term {
    Scalar factor;
    Point point;
  };

  Point() = default;
  static Point Generator();
  // Returns nothing unless (x, y) is on the curve. A point of the twist may still be outside of G2.
  static std::optional<Point> At(const Field& x, const Field& y);
  // Adds multiples of points, which is much faster than multiplying each.
  static Point Sum(std::span<const Term> terms);

  bool is_infinity() const { return z_ == Field(); }
  // Returns nothing for infinity. It costs an inversion.
  std::optional<Coordinates<Field>> Affine() const;
  // Returns whether r times the point is infinity.
  bool IsInSubgroup() const;

  Point operator-() const { return Point(x_, -y_, z_); }
  Point operator+(const Point& other) const;
  Point operator-(const Point& other) const { return *this + -other; }
  Point Twice() const;

 private:
  Point(const Field& x, const Field& y, const Field& z) : x_(x), y_(y), z_(z) {}

  // These Jacobian coordinates stand for (x / z^2, y / z^3), so that sums need no inversion.
  Field x_{};
  Field y_{};
  Field z_{};
};

using G1 = Point<Fp>;
using G2 = Point<Fp2>;
extern template class Point<Fp>;
extern template class Point<Fp2>;

}  // namespace grapevine::pairing
