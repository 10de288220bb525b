// The optimal ate pairing e(Q, P) of the curve FP256BN, for Q in G2 and P in G1 (docs/protocol/idemix.md#the-pairing).
#pragma once

#include <span>
#include <vector>

#include "pairing/curve.h"
#include "pairing/tower.h"

namespace grapevine::pairing {

// The lines of Miller's loop for one Q. They do not depend on P, so a verifier computes them once for each key.
class MillerLines {
 public:
  // The line through T has the value `constant` - `slope` xP w^2 + yP w^3 at P.
  struct Line {
    Fp2 slope;
    Fp2 constant;  // slope xT - yT
  };

  // The default has the lines of infinity, which are none.
  MillerLines() = default;
  // Precondition: q.IsInSubgroup().
  explicit MillerLines(const G2& q);
  static const MillerLines& OfGenerator();

  const std::vector<Line>& lines() const { return lines_; }

 private:
  std::vector<Line> lines_;  // in the order in which the loop needs them
};

// The arguments of one pairing. The lines are borrowed.
struct PairingArguments {
  const MillerLines* q;
  G1 p;
};

// Returns the product of pairings, which share one loop and one final power. A pairing with infinity is 1.
Fp12 PairingProduct(std::span<const PairingArguments> pairings);

}  // namespace grapevine::pairing
