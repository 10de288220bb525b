// The laws of the fields, of the groups and of the pairing. Plain GMP integers are the reference where they can be.
#include "pairing/pairing.h"

#include <gmpxx.h>
#include <gtest/gtest.h>

#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "base/random.h"
#include "support/paths.h"
#include "support/seeds.h"
#include "support/whole_file.h"

namespace grapevine::pairing {
namespace {

using Integer = mpz_class;

Integer IntegerOf(base::ByteView bytes) { return Integer("0" + base::ToHex(bytes), 16); }
Integer IntegerOf(const Fp& a) { return IntegerOf(ToBytes(a)); }
std::string BytesOf(const Integer& number) {
  const std::string hex = number.get_str(16);
  return base::FromHex(std::string(hex.size() < 64 ? 64 - hex.size() : hex.size() % 2, '0') + hex).value();
}
Integer Modulo(const Integer& number, const Integer& modulus) { return (number % modulus + modulus) % modulus; }

template <typename Group>
Group Times(const Integer& factor, const Group& point) {
  const typename Group::Term term{Scalar::Reduce(BytesOf(factor)), point};
  return Group::Sum({&term, 1});
}

Fp12 Pairing(const G2& q, const G1& p) {
  const MillerLines lines(q);
  const PairingArguments arguments{&lines, p};
  return PairingProduct({&arguments, 1});
}

class PairingLaws : public ::testing::Test {
 protected:
  // Returns a number below 2^256. Many of its words are 0 or all ones, and some numbers are next to p or r, so that
  // every carry is taken.
  Integer AnyInteger() {
    if (random_.Chance(1, 4)) return (random_.Chance(1, 2) ? p_ : r_) + random_.Between(-2, 2);
    Words words{};
    for (std::uint64_t& word : words) word = random_.Chance(1, 3) ? 0 - random_.Below(2) : random_.Next();
    return IntegerOf(ToBytes(words));
  }
  Fp AnyFp() { return Fp::Reduce(BytesOf(AnyInteger())); }
  Fp2 AnyFp2() { return {AnyFp(), AnyFp()}; }
  Fp12 AnyFp12() { return {{AnyFp2(), AnyFp2(), AnyFp2()}, {AnyFp2(), AnyFp2(), AnyFp2()}}; }

  template <typename Check>
  void ForSeeds(std::size_t count, Check check) {
    for (const std::uint64_t seed : testing::Seeds(count)) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      random_ = base::Random(seed);
      check();
    }
  }

  // The reference for G1 adds by the school's formulas. Nothing is infinity.
  using PlainPoint = std::optional<std::pair<Integer, Integer>>;
  PlainPoint PlainSum(const PlainPoint& a, const PlainPoint& b) const {
    if (!a || !b) return a ? a : b;
    const auto& [x1, y1] = *a;
    const auto& [x2, y2] = *b;
    if (x1 == x2 && y1 != y2) return std::nullopt;
    Integer inverse = x1 == x2 ? Integer(2 * y1) : Integer(x2 - x1);
    mpz_invert(inverse.get_mpz_t(), inverse.get_mpz_t(), p_.get_mpz_t());
    const Integer slope = (x1 == x2 ? Integer(3 * x1 * x1) : Integer(y2 - y1)) * inverse;
    const Integer x3 = Modulo(slope * slope - x1 - x2, p_);
    return std::pair(x3, Modulo(slope * (x1 - x3) - y1, p_));
  }

  template <typename Group>
  void CheckGroupLaws() {
    const Integer m = AnyInteger();
    const Integer n = AnyInteger();
    const Group a = Times(m, Group::Generator());
    const Group b = Times(n, Group::Generator());
    const Group c = Times(AnyInteger(), Group::Generator());
    EXPECT_EQ((a + b).Affine(), Times(m + n, Group::Generator()).Affine());
    EXPECT_EQ(((a + b) + c).Affine(), (a + (c + b)).Affine());
    EXPECT_EQ(((a + b - b) + a).Affine(), a.Twice().Affine());  // These equal points have different denominators.
    EXPECT_TRUE(((a + b - b) - a).is_infinity());
    EXPECT_EQ((Group() + a + Group()).Affine(), a.Affine());
    const typename Group::Term terms[] = {{Scalar::Reduce(BytesOf(n)), a}, {Scalar::Reduce(BytesOf(m)), -b}};
    EXPECT_TRUE(Group::Sum(terms).is_infinity());
    EXPECT_TRUE(a.IsInSubgroup());
    if (const auto at = a.Affine()) {
      EXPECT_TRUE(Group::At(at->x, at->y));
      EXPECT_FALSE(Group::At(at->x, at->y + at->y));
    }
  }

  const Integer u_ = -Integer(kMinusU);
  const Integer p_ = (((36 * u_ + 36) * u_ + 24) * u_ + 6) * u_ + 1;
  const Integer r_ = p_ - 6 * u_ * u_;
  base::Random random_{0};
};

TEST_F(PairingLaws, TheConstantsFollowFromU) {
  EXPECT_EQ(ToBytes(kP), BytesOf(p_));
  EXPECT_EQ(ToBytes(kR), BytesOf(r_));
  EXPECT_EQ(ToBytes(Fp::One()), BytesOf(1));
  EXPECT_TRUE(Fp::Parse(BytesOf(p_ - 1)));
  EXPECT_FALSE(Fp::Parse(BytesOf(p_)));
  EXPECT_EQ(Inverse(Fp12()), Fp12());
  EXPECT_EQ(Scalar::Reduce({}).words(), Words());
}

TEST_F(PairingLaws, FpComputesAsIntegersModuloP) {
  ForSeeds(1000, [&] {
    const Integer m = AnyInteger();
    const Integer n = AnyInteger();
    const Fp a = Fp::Reduce(BytesOf(m));
    const Fp b = Fp::Reduce(BytesOf(n));
    // Comparing elements also shows that each result is fully reduced.
    const auto element = [&](const Integer& number) { return Fp::Parse(BytesOf(Modulo(number, p_))).value(); };
    EXPECT_EQ(ToBytes(a), BytesOf(m % p_));
    EXPECT_EQ(a + b, element(m + n));
    EXPECT_EQ(a - b, element(m - n));
    EXPECT_EQ(a * b, element(m * n));
    EXPECT_EQ(Square(a), element(m * m));
    EXPECT_EQ(a * Inverse(a), a == Fp() ? Fp() : Fp::One());
    EXPECT_EQ(ToBytes(Scalar::Reduce(BytesOf(m * n)).words()), BytesOf(m * n % r_));
  });
}

TEST_F(PairingLaws, Fp12MultipliesAsPolynomialsInW) {
  ForSeeds(50, [&] {
    const auto coefficients = [](const Fp12& x) { return std::array{x.a.a, x.b.a, x.a.b, x.b.b, x.a.c, x.b.c}; };
    const Fp12 x = AnyFp12();
    const Fp12 y = AnyFp12();
    std::array<std::pair<Integer, Integer>, 6> expected;
    for (std::size_t j = 0; j < 6; ++j) {
      for (std::size_t k = 0; k < 6; ++k) {
        const Fp2 s = coefficients(x)[j];
        const Fp2 t = coefficients(y)[k];
        const Integer a = IntegerOf(s.a) * IntegerOf(t.a) - IntegerOf(s.b) * IntegerOf(t.b);
        const Integer b = IntegerOf(s.a) * IntegerOf(t.b) + IntegerOf(s.b) * IntegerOf(t.a);
        const bool wraps = j + k >= 6;  // w^6 = 1 + i
        expected[(j + k) % 6].first += wraps ? Integer(a - b) : a;
        expected[(j + k) % 6].second += wraps ? Integer(a + b) : b;
      }
    }
    for (std::size_t k = 0; k < 6; ++k) {
      EXPECT_EQ(ToBytes(coefficients(x * y)[k]),
                BytesOf(Modulo(expected[k].first, p_)) + BytesOf(Modulo(expected[k].second, p_)));
    }
    const SparseFp12 line{AnyFp2(), AnyFp2(), AnyFp()};
    EXPECT_EQ(x * line, (x * Fp12{.a = {.a = line.w0, .b = line.w2}, .b = {.b = {.a = line.w3}}}));
    EXPECT_EQ(Square(x), x * x);
    EXPECT_EQ(x * Inverse(x), Fp12::One());
  });
}

TEST_F(PairingLaws, FrobeniusRaisesToP) {
  ForSeeds(5, [&] {
    const Fp12 x = AnyFp12();
    EXPECT_EQ(Frobenius(x), Power(x, kP));
    EXPECT_EQ(Frobenius(Frobenius(Frobenius(Frobenius(Frobenius(Frobenius(x)))))), Conjugate(x));
  });
}

TEST_F(PairingLaws, G1MultipliesAsPlainDoublingAndAdding) {
  ForSeeds(20, [&] {
    const Integer factor = AnyInteger();
    PlainPoint expected;
    for (const char bit : factor.get_str(2)) {
      expected = PlainSum(expected, expected);
      if (bit == '1') expected = PlainSum(expected, std::pair(Integer(1), Integer(2)));
    }
    const auto product = Times(factor, G1::Generator()).Affine();
    ASSERT_EQ(product.has_value(), expected.has_value());
    if (!product) return;
    EXPECT_EQ(ToBytes(product->x) + ToBytes(product->y), BytesOf(expected->first) + BytesOf(expected->second));
  });
}

TEST_F(PairingLaws, G1AndG2AreGroupsOfOrderR) {
  ForSeeds(10, [&] {
    CheckGroupLaws<G1>();
    CheckGroupLaws<G2>();
  });
}

TEST_F(PairingLaws, TheTwistHasPointsOutsideOfG2) {
  const auto read = [](const char* hex) { return Fp::Reduce(base::FromHex(hex).value()); };
  const auto point =
      G2::At({.a = Fp::Of(1)}, {read("c8931067e59cbf08d406b44ddde32960f67bcad8fe69bc5e469e9ba74ccc1225"),
                                read("a646cec84f20954d589dba3331ab71ba4321d1663c8aea6da59fb69d261559ca")});
  ASSERT_TRUE(point);
  EXPECT_FALSE(point->IsInSubgroup());
}

TEST_F(PairingLaws, ThePairingIsBilinear) {
  const Fp12 base = Pairing(G2::Generator(), G1::Generator());
  EXPECT_NE(base, Fp12::One());
  EXPECT_EQ(Power(base, kR), Fp12::One());
  EXPECT_EQ(Pairing(G2(), G1::Generator()), Fp12::One());
  EXPECT_EQ(Pairing(G2::Generator(), G1()), Fp12::One());
  ForSeeds(10, [&] {
    const Integer m = AnyInteger();
    const Integer n = AnyInteger();
    const MillerLines q(Times(m, G2::Generator()));
    const G1 p = Times(n, G1::Generator());
    const PairingArguments both[] = {{&q, p}, {&MillerLines::OfGenerator(), -Times(m, p)}};
    const Words exponent = Scalar::Reduce(BytesOf(m * n)).words();
    EXPECT_EQ(PairingProduct({both, 1}), exponent == Words() ? Fp12::One() : Power(base, exponent));
    EXPECT_EQ(PairingProduct(both), Fp12::One());
  });
}

TEST_F(PairingLaws, TheValuesAreFabrics) {
  const auto steps = nlohmann::json::parse(testing::WholeFile(testing::TestData() / "idemix" / "steps.json"));
  const auto twice = G2::Generator().Twice().Affine().value();
  EXPECT_EQ(base::ToHex(ToBytes(twice.x) + ToBytes(twice.y)), steps["g2_times_2"].get<std::string>());
  const Fp12 e = Pairing(G2::Generator(), G1::Generator());
  std::string bytes;
  for (const Fp2& coefficient : {e.a.a, e.b.b, e.b.a, e.a.c, e.a.b, e.b.c}) bytes += ToBytes(coefficient);
  EXPECT_EQ(base::ToHex(bytes), steps["pairing_g2_g1"].get<std::string>());
}

}  // namespace
}  // namespace grapevine::pairing
