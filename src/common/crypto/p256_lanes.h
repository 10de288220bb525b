// Computes u G + v Q on P-256 for eight triples (u, v, Q) at once, with AVX-512 IFMA. Internal to the library.
//
// Any thread may call the functions. All but HasLanes require that HasLanes is true. Their time depends on their input,
// so they must never see a secret.
#pragma once

#include <array>
#include <cstddef>
#include <memory>

#include "crypto/p256_number.h"

namespace grapevine::crypto::p256 {

inline constexpr std::size_t kLanes = 8;

// Tells whether processor and operating system support the instructions.
bool HasLanes();

// A point's table, with which a multiple of it takes 32 additions and no doubling. It has 256 KiB.
struct Table {
  static constexpr std::size_t kWindows = 32;
  static constexpr std::size_t kEntries = 128;
  // points[kEntries i + j] is (2 j + 1) 256^i times the point, in Montgomery form.
  Point points[kWindows * kEntries];
};

// Precondition: the point is on the curve.
std::unique_ptr<const Table> MakeTable(const Point& point);

// The sum u G + v Q. Both factors are below n, and Q is on the curve.
struct Combination {
  Number u{};
  Number v{};
  const Point* q = nullptr;
  const Table* table = nullptr;  // belongs to Q; may be null
};

// A number modulo p. Both parts are below p.
struct Fraction {
  Number numerator;
  Number denominator;
};

// Returns the x coordinate of each sum. It is five times as fast if all eight have a table.
//
// A denominator of zero means that there is no answer: the sum or a point on the way to it is infinity, or two equal
// points were to be added. That happens only to factors and points that were chosen for it.
std::array<Fraction, kLanes> XOfSums(const std::array<Combination, kLanes>& sums);

}  // namespace grapevine::crypto::p256
