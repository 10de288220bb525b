// All lanes take the same steps, so the formulas know no special cases. Instead each special case (the sum of equal or
// of opposite points, any step from infinity) yields z = 0, and z stays 0 from then on because every step multiplies
// it. A result with z != 0 has therefore met none, and is right.
#include "crypto/p256_lanes.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <span>
#include <vector>

#include "crypto/p256_field.h"

namespace grapevine::crypto::p256 {

#if defined(__x86_64__) || defined(GRAPEVINE_EMULATED_LANES)

namespace {

// All coordinates are carried and below 2 p. Comments give bounds in multiples of p.
struct Affine {
  Element x;
  Element y;
};
// The point is (x / z^2, y / z^3).
struct Jacobian {
  Element x;
  Element y;
  Element z;
};

// Adds q to t: "madd-2004-hmv" of the Explicit-Formulas Database.
GRAPEVINE_IFMA void AddPoint(Jacobian& t, const Affine& q) {
  const Element zz = Square(t.z);                                        // < 1.25
  const Element h = Carry(Multiply(q.x, zz) + TimesPrime(2) - t.x);      // < 1.16 + 2
  const Element minus_y = Carry(TimesPrime(2) - t.y);                    // <= 2
  const Element r = Carry(Multiply(q.y, Multiply(t.z, zz)) + minus_y);   // < 1.15 + 2
  const Element hh = Square(h);                                          // < 1.63
  const Element hhh = Multiply(h, hh);                                   // < 1.33
  const Element v = Multiply(t.x, hh);                                   // < 1.21
  t.z = Multiply(t.z, h);                                                // < 1.40
  t.x = Shrink(Carry(Square(r) + TimesPrime(4) - hhh - v - v));          // subtracts < 3.75
  t.y = SumOfProducts(r, Carry(v + TimesPrime(2) - t.x), minus_y, hhh);  // < (3.15 * 3.21 + 2 * 1.33) / 16 + 1 < 1.8
}

// Doubles t: "dbl-2004-hmv", for curves with a = -3.
GRAPEVINE_IFMA void DoublePoint(Jacobian& t) {
  const Element zz = Square(t.z);                                                       // < 1.25
  const Element sum = t.x + zz;                                                         // < 3.25
  const Element m = Multiply(Carry(t.x + TimesPrime(2) - zz), Carry(sum + sum + sum));  // < 4 * 9.75 / 16 + 1 < 3.44
  const Element yy = Square(t.y);                                                       // < 1.25
  const Element yy4 = Carry(yy + yy + yy + yy);                                         // < 5
  const Element minus_yy2 = Carry(TimesPrime(3) - yy - yy);                             // <= 3
  const Element s = Multiply(t.x, yy4);                                                 // < 1.63
  t.z = Multiply(Carry(t.y + t.y), t.z);                                                // < 1.5
  t.x = Shrink(Carry(Square(m) + TimesPrime(4) - s - s));                               // subtracts < 3.26
  t.y = Shrink(SumOfProducts(m, Carry(s + TimesPrime(2) - t.x), yy4, minus_yy2));       // < 2.72 before it shrinks
}

// Loads one point into each lane. A point is one register, so this is faster than the processor's gather instructions.
GRAPEVINE_IFMA_INLINE Affine LoadPoints(const std::array<const Point*, kLanes>& points) {
  Lanes rows[kLanes];
#pragma GCC unroll 8
  for (std::size_t lane = 0; lane < kLanes; ++lane) std::memcpy(&rows[lane], points[lane], sizeof(Point));
  Transpose(rows);
  return {FromWords(rows), FromWords(rows + 4)};
}

GRAPEVINE_IFMA Affine LoadPoints(const std::array<Point, kLanes>& points) {
  std::array<const Point*, kLanes> places{};
  for (std::size_t lane = 0; lane < kLanes; ++lane) places[lane] = &points[lane];
  return LoadPoints(places);
}

// Returns the point of each lane, with coordinates below p.
GRAPEVINE_IFMA std::array<Point, kLanes> StorePoints(const Affine& q) {
  Lanes rows[kLanes];
  ToWords(Canonical(q.x), rows);
  ToWords(Canonical(q.y), rows + 4);
  Transpose(rows);
  std::array<Point, kLanes> points;
  std::memcpy(points.data(), rows, sizeof points);
  return points;
}

Number TimesR(const Number& number) { return Product(number, kMontgomeryOne, kPrime); }
Point InMontgomeryForm(const Point& point) { return {TimesR(point.x), TimesR(point.y)}; }

// Precondition: no lane is zero modulo p. The inverse of a R is 1 / (a R), and its Montgomery form R^2 times that.
GRAPEVINE_IFMA Element InvertLanes(const Element& a) {
  std::array<Point, kLanes> stored = StorePoints({a, a});
  std::array<Number, kLanes> numbers{};
  for (std::size_t lane = 0; lane < kLanes; ++lane) numbers[lane] = stored[lane].x;
  InvertAll(numbers, kPrime);
  for (std::size_t lane = 0; lane < kLanes; ++lane) stored[lane].x = TimesR(TimesR(numbers[lane]));
  return LoadPoints(stored).x;
}

// Converts points, none of them infinity, with one inversion (Montgomery's trick). All values stay below 1.25.
GRAPEVINE_IFMA std::vector<Affine> ToAffine(std::span<const Jacobian> points) {
  std::vector<Affine> converted(points.size());
  Element product = One();
  for (std::size_t i = 0; i < points.size(); ++i) {
    converted[i].x = product;  // holds the product of all z before i until the second loop
    product = Multiply(product, points[i].z);
  }
  Element inverse = InvertLanes(product);  // inverts the product of all z up to i
  for (std::size_t i = points.size(); i-- > 0;) {
    const Element by_z = Multiply(inverse, converted[i].x);
    const Element by_zz = Square(by_z);
    inverse = Multiply(inverse, points[i].z);
    converted[i] = {Multiply(points[i].x, by_zz), Multiply(points[i].y, Multiply(by_zz, by_z))};
  }
  return converted;
}

// Writes 1, 3, 5, ... times each lane's point into that lane's row. The order of the point is n, so there is no special
// case.
GRAPEVINE_IFMA void WriteOddMultiples(const Jacobian& point, std::size_t count,
                                      const std::array<Point*, kLanes>& rows) {
  Jacobian twice = point;
  DoublePoint(twice);
  const Affine step = ToAffine({&twice, 1}).front();
  std::vector<Jacobian> multiples(count, point);
  for (std::size_t i = 1; i < count; ++i) {
    multiples[i] = multiples[i - 1];
    AddPoint(multiples[i], step);
  }
  const std::vector<Affine> converted = ToAffine(multiples);
  for (std::size_t i = 0; i < count; ++i) {
    const std::array<Point, kLanes> stored = StorePoints(converted[i]);
    for (std::size_t lane = 0; lane < kLanes; ++lane) rows[lane][i] = stored[lane];
  }
}

GRAPEVINE_IFMA_INLINE Jacobian ToJacobian(const Affine& q) { return {q.x, q.y, One()}; }

// Eight windows are computed at a time, one in each lane.
GRAPEVINE_IFMA void FillTable(const Point& point, Table& table) {
  std::array<Point, kLanes> everywhere{};
  everywhere.fill(InMontgomeryForm(point));
  Jacobian power = ToJacobian(LoadPoints(everywhere));  // 256^window times the point, in all lanes
  for (std::size_t first = 0; first < Table::kWindows; first += kLanes) {
    Jacobian powers = power;
    std::array<Point*, kLanes> rows{};
    for (std::size_t lane = 0; lane < kLanes; ++lane) {
      Lanes here{};
      here[lane] = 1;
      powers = {Select(here, power.x, powers.x), Select(here, power.y, powers.y), Select(here, power.z, powers.z)};
      rows[lane] = &table.points[(first + lane) * Table::kEntries];
      for (int bit = 0; bit < 8; ++bit) DoublePoint(power);
    }
    WriteOddMultiples(powers, Table::kEntries, rows);
  }
}

// A factor as digits that are all odd, so that no lane ever has to add nothing.
//
// An odd k < 2^256 is the sum of (2 b_i - 1) 2^i, where b_i are the 256 bits of (k - 1) / 2 + 2^255. Therefore w of
// these bits with the value b stand for the digit 2 b + 1 - 2^w. An even k is replaced by -(n - k).
class OddDigits {
 public:
  OddDigits() = default;
  explicit OddDigits(const Number& factor) : negated_(factor[0] % 2 == 0) {
    const Number k = negated_ ? Difference(kOrder, factor) : factor;
    for (std::size_t i = 0; i < 4; ++i) bits_[i] = k[i] >> 1 | (i == 3 ? 1 : k[i + 1]) << 63;
  }

  // The digit is 2 index + 1, or the opposite of that.
  struct Digit {
    std::size_t index;
    bool negative;
  };
  // Returns the digit with the weight 2^(width window). The width divides 64.
  Digit At(std::size_t window, std::size_t width) const {
    const std::size_t half = std::size_t{1} << (width - 1);
    const std::size_t b = bits_[window * width / 64] >> window * width % 64 & (2 * half - 1);
    const bool negative = b < half;
    // The index is half - 1 - b or b - half; written like this it needs no branch.
    return {b ^ (half - static_cast<std::size_t>(negative)), negative != negated_};
  }

 private:
  Number bits_{};
  bool negated_ = false;
};

// One term of the sum in each lane: a factor, and rows with odd multiples of a point.
struct Term {
  std::array<OddDigits, kLanes> factors;
  std::array<const Point*, kLanes> rows{};
};

// What the digits of one window have chosen from the rows.
struct Choice {
  std::array<const Point*, kLanes> points{};
  std::uint64_t negative = 0;  // has a bit for each lane
};

// A table has a row for each window; the processor fetches the points while it adds the previous ones.
GRAPEVINE_IFMA_INLINE Choice Choose(const Term& term, std::size_t window, std::size_t width, std::size_t row_offset) {
  Choice choice;
#pragma GCC unroll 8
  for (std::size_t lane = 0; lane < kLanes; ++lane) {
    const OddDigits::Digit digit = term.factors[lane].At(window, width);
    choice.points[lane] = term.rows[lane] + row_offset + digit.index;
    choice.negative |= static_cast<std::uint64_t>(digit.negative) << lane;
    __builtin_prefetch(choice.points[lane]);
  }
  return choice;
}

GRAPEVINE_IFMA Affine LoadChoice(const Choice& choice) {
  const Affine q = LoadPoints(choice.points);
  const Lanes negative = Lanes{1, 2, 4, 8, 16, 32, 64, 128} & choice.negative;
  return {q.x, Select(negative, Carry(TimesPrime(1) - q.y), q.y)};
}

// Adds the windows from `first` on of a term whose rows are those of tables.
GRAPEVINE_IFMA void AddFromTables(Jacobian& sum, const Term& term, std::size_t first) {
  Choice next = Choose(term, first, 8, first * Table::kEntries);
  for (std::size_t window = first + 1; window <= Table::kWindows; ++window) {
    const Affine q = LoadChoice(next);
    if (window < Table::kWindows) next = Choose(term, window, 8, window * Table::kEntries);
    AddPoint(sum, q);
  }
}

GRAPEVINE_IFMA Jacobian MultipleByTables(const std::array<Combination, kLanes>& sums) {
  Term term;
  for (std::size_t lane = 0; lane < kLanes; ++lane) {
    term.factors[lane] = OddDigits(sums[lane].v);
    term.rows[lane] = sums[lane].table->points;
  }
  Jacobian multiple = ToJacobian(LoadChoice(Choose(term, 0, 8, 0)));
  AddFromTables(multiple, term, 1);
  return multiple;
}

// Computes v Q by Horner's rule, four bits at a time.
GRAPEVINE_IFMA Jacobian MultipleByDoubling(const std::array<Combination, kLanes>& sums) {
  constexpr std::size_t kWidth = 4;
  constexpr std::size_t kOddMultiples = 8;
  Point odd_multiples[kLanes][kOddMultiples];
  std::array<Point*, kLanes> rows{};
  std::array<Point, kLanes> points{};
  Term term;
  for (std::size_t lane = 0; lane < kLanes; ++lane) {
    points[lane] = InMontgomeryForm(*sums[lane].q);
    term.factors[lane] = OddDigits(sums[lane].v);
    term.rows[lane] = rows[lane] = odd_multiples[lane];
  }
  WriteOddMultiples(ToJacobian(LoadPoints(points)), kOddMultiples, rows);
  std::size_t window = 256 / kWidth - 1;
  Jacobian multiple = ToJacobian(LoadChoice(Choose(term, window, kWidth, 0)));
  while (window-- > 0) {
    for (std::size_t bit = 0; bit < kWidth; ++bit) DoublePoint(multiple);
    AddPoint(multiple, LoadChoice(Choose(term, window, kWidth, 0)));
  }
  return multiple;
}

// Returns x and z^2 of each sum, in the places of x and y.
GRAPEVINE_IFMA std::array<Point, kLanes> ComputeSums(const std::array<Combination, kLanes>& sums,
                                                     const Table& generator, bool have_tables) {
  Jacobian sum = have_tables ? MultipleByTables(sums) : MultipleByDoubling(sums);
  Term term;
  for (std::size_t lane = 0; lane < kLanes; ++lane) {
    term.factors[lane] = OddDigits(sums[lane].u);
    term.rows[lane] = generator.points;
  }
  AddFromTables(sum, term, 0);
  return StorePoints({sum.x, Square(sum.z)});
}

}  // namespace

bool HasLanes() {
#ifdef GRAPEVINE_EMULATED_LANES
  return true;
#else
  __builtin_cpu_init();
  return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512ifma");
#endif
}

std::unique_ptr<const Table> MakeTable(const Point& point) {
  auto table = std::make_unique_for_overwrite<Table>();
  FillTable(point, *table);
  return table;
}

std::array<Fraction, kLanes> XOfSums(const std::array<Combination, kLanes>& sums) {
  // It is never destroyed, since workers may still verify while the process exits.
  static const Table* const kGeneratorTable = MakeTable(kGenerator).release();
  const bool have_tables = std::ranges::all_of(sums, [](const Combination& sum) { return sum.table != nullptr; });
  const std::array<Point, kLanes> results = ComputeSums(sums, *kGeneratorTable, have_tables);
  std::array<Fraction, kLanes> fractions{};
  // Both parts are in Montgomery form, whose factor R cancels.
  for (std::size_t lane = 0; lane < kLanes; ++lane) fractions[lane] = {results[lane].x, results[lane].y};
  return fractions;
}

#else

bool HasLanes() { return false; }
std::unique_ptr<const Table> MakeTable(const Point& /*point*/) { std::abort(); }
std::array<Fraction, kLanes> XOfSums(const std::array<Combination, kLanes>& /*sums*/) { std::abort(); }

#endif

}  // namespace grapevine::crypto::p256
