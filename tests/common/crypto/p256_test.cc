// Every way to verify a P-256 signature gives OpenSSL's verdict. CTest runs these tests with the processor's lanes if
// it has them, without lanes, and with emulated lanes (tests/common/crypto/emulated).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "base/random.h"
#include "crypto/p256_cases.h"
#include "crypto/precomputed_key.h"
#include "crypto/verify_batch.h"
#include "support/seeds.h"

namespace grapevine::crypto::testing {
namespace {

using Cases = std::vector<SignatureCase>;

class P256Test : public ::testing::Test {
 protected:
  Big RandomFactor() {
    std::string bytes(40, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_.Next());
    return Big::FromBytes(bytes).Reduced();
  }
  CaseKeyPtr RandomKey() { return CaseKey::Of(Combine(RandomFactor())); }
  SignatureCase RandomCase(const CaseKeyPtr& key) { return CaseOfFactors(key, RandomFactor(), RandomFactor()); }
  // The last addition of a sum meets its own operand if v Q and the lower windows of u G add up to the highest window.
  SignatureCase CaseWithDoubling() {
    const Big top = Big::PowerOfTwo(248);
    const Big u = top + 12345;  // its highest digit is 1
    const Big v = RandomFactor();
    return CaseOfFactors(CaseKey::Of(Combine((top + top - u).Over(v))), u, v);
  }

  Big WithFlippedBit(const Big& number) {
    std::string bytes = number.ToBytes(32);
    char& byte = bytes[random_.Below(32)];
    byte = static_cast<char>(byte ^ 1 << random_.Below(8));
    return Big::FromBytes(bytes);
  }

  // Compares the cases in a random order and in batches of all sizes, and returns the counts of all batches.
  Comparison Compare(Cases cases) {
    random_.Shuffle(cases);
    Comparison all;
    for (std::span<const SignatureCase> rest = cases; !rest.empty();) {
      const std::size_t size = std::min<std::size_t>(rest.size(), 1 + random_.Below(random_.Chance(1, 2) ? 9 : 70));
      const Comparison batch = CompareWithOpenSsl(rest.first(size));
      EXPECT_THAT(batch.differences, ::testing::IsEmpty());
      all.valid += batch.valid;
      all.left_open += batch.left_open;
      rest = rest.subspan(size);
    }
    return all;
  }

  std::uint64_t seed_ = grapevine::testing::Seeds(1).front();
  ::testing::ScopedTrace trace_{__FILE__, __LINE__, "GRAPEVINE_SEED=" + std::to_string(seed_)};
  base::Random random_{seed_};
};

TEST_F(P256Test, OrdinarySignaturesAndSpoiltOnes) {
  const CaseKeyPtr keys[] = {RandomKey(), RandomKey(), RandomKey()};
  const std::size_t count = grapevine::testing::Quick() ? 40 : 400;
  Cases cases;
  for (std::size_t i = 0; i < count; ++i) {
    const SignatureCase good = RandomCase(keys[i % 3]);
    const SignatureCase spoilt[] = {{good.key, WithFlippedBit(good.r), good.s, good.digest},
                                    {good.key, good.r, WithFlippedBit(good.s), good.digest},
                                    {good.key, good.r, good.s, WithFlippedBit(good.digest)},
                                    {good.key, good.s, good.r, good.digest},
                                    {keys[(i + 1) % 3], good.r, good.s, good.digest}};
    cases.push_back(good);
    cases.push_back(spoilt[i % 5]);
  }
  const Comparison compared = Compare(cases);
  EXPECT_EQ(compared.valid, count);
  EXPECT_EQ(compared.left_open, 0U);
}

TEST_F(P256Test, NumbersAtTheEndsOfTheirRanges) {
  const Big& n = Big::Order();
  const Big& p = Big::Prime();
  const Big end = Big::PowerOfTwo(256);
  const Big half = (n - 1).Over(2);
  const CaseKeyPtr key = RandomKey();
  const Big edges[] = {0, 1, half, half + 1, n - 1, n, n + 1, p - 1, p, end - 1, end, end + 1};
  Cases cases;
  for (const Big& r : edges) {
    for (const Big& s : edges) {
      for (const Big& digest : {Big(0), n, end - 1}) cases.push_back({key, r, s, digest});
    }
  }
  // These are right modulo the order, or in their low 256 bits.
  const SignatureCase good = RandomCase(key);
  for (const Big& more : {n, end}) {
    cases.push_back({key, good.r + more, good.s, good.digest});
    cases.push_back({key, good.r, good.s + more, good.digest});
  }
  EXPECT_EQ(Compare(cases).valid, 0U);
}

TEST_F(P256Test, ValidSignaturesWithExtremeSAndDigest) {
  const Big& n = Big::Order();
  const Big half = (n - 1).Over(2);
  const Big r = RandomCase(RandomKey()).r;
  const CurvePoint sum = PointAt(r, true);
  ASSERT_NE(sum, nullptr);
  Cases cases;
  for (const Big& s : {Big(1), half, half + 1, n - 1}) {
    for (const Big& digest : {Big(0), Big(1), n - 1, n, n + 1, Big::PowerOfTwo(256) - 1}) {
      cases.push_back(CaseOfSum(sum, r, digest.Over(s), r.Over(s)));
      cases.back().digest = digest;
    }
  }
  EXPECT_EQ(Compare(cases).valid, cases.size());
}

// These keys and factors make points on the way equal, opposite or infinity.
TEST_F(P256Test, KeysThatAreSmallMultiplesOfTheGenerator) {
  const Big& n = Big::Order();
  std::vector<Big> small = {1, 2, 3, 15, 16, 17, 255, 256, 257, Big::PowerOfTwo(248), Big::PowerOfTwo(255)};
  for (const Big& number : std::vector(small)) small.push_back(n - number);
  const std::size_t tries = grapevine::testing::Quick() ? 1 : 8;
  Cases cases;
  std::size_t infinite = 0;
  for (const Big& secret : small) {
    const CaseKeyPtr key = CaseKey::Of(Combine(secret));
    for (std::size_t i = 0; i < tries; ++i) {
      const Big v = small[random_.Below(small.size())];
      const Big same = v.Times(secret);
      for (const Big& u : {Big(0), same, n - same, small[random_.Below(small.size())], RandomFactor()}) {
        const SignatureCase made = CaseOfFactors(key, u, v);
        infinite += u + same == n ? 1 : 0;
        cases.push_back(made);
        cases.push_back({key, made.r + 1, made.s, made.digest});
      }
    }
  }
  const Comparison compared = Compare(cases);
  EXPECT_EQ(compared.valid, cases.size() / 2 - infinite);
  if (p256::HasLanes()) {
    EXPECT_GE(compared.left_open, infinite);
  }
}

TEST_F(P256Test, AValidSignatureThatNeedsADoubling) {
  const SignatureCase made = CaseWithDoubling();
  EXPECT_EQ(Compare({made, made}).valid, 2U);
}

TEST_F(P256Test, TheLanesDecideOrdinarySignaturesAndLeaveADoublingToOpenSsl) {
  if (!p256::HasLanes()) GTEST_SKIP() << "the processor has no AVX-512 IFMA; crypto-emulated-lanes tests that code";
  const SignatureCase made = CaseWithDoubling();
  const Comparison compared = Compare({made, RandomCase(made.key), made, RandomCase(made.key)});
  EXPECT_EQ(compared.valid, 4U);
  EXPECT_EQ(compared.left_open, 2U);
}

TEST_F(P256Test, TheXOfTheSumIsTakenModuloTheOrderAndNothingElse) {
  const Big& n = Big::Order();
  const Big& p = Big::Prime();
  Cases cases;
  std::size_t valid = 0;
  const auto add = [&](const Big& x, const Big& r) {
    const CurvePoint sum = PointAt(x, random_.Chance(1, 2));
    if (sum == nullptr) return;
    cases.push_back(CaseOfSum(sum, r, RandomFactor(), RandomFactor()));
    valid += x.Reduced() == r ? 1 : 0;
  };
  for (std::uint64_t i = 1; i < 8; ++i) {
    add(i, i);
    add(n - i, n - i);
    add(n + i, i);
    add(p - i, p - i - n);
    add(i - 1, p - n + (i - 1));           // r + n is x only modulo p
    add(i, Big::PowerOfTwo(256) - n + i);  // r + n is x only modulo 2^256
  }
  ASSERT_GT(valid, 4U);
  ASSERT_GT(cases.size(), valid + 4);
  EXPECT_EQ(Compare(cases).valid, valid);
}

// Limbs that are all ones or all zeros provoke the longest carries.
TEST_F(P256Test, KeysAndFactorsWithExtremeLimbs) {
  const auto extreme = [&] {
    const auto power = [&] { return Big::PowerOfTwo(4 * static_cast<int>(random_.Below(64))); };
    return (Big::Order() + power() - power() - random_.Below(2)).Reduced();
  };
  // The lanes hold x 2^260 modulo p, so this turns a number into the x that they hold as that number.
  const auto held_as = [](const Big& number) {
    Big x;
    const std::shared_ptr<BN_CTX> scratch(BN_CTX_new(), BN_CTX_free);
    BN_mod_inverse(x.get(), Big::PowerOfTwo(260).get(), Big::Prime().get(), scratch.get());
    BN_mod_mul(x.get(), x.get(), number.get(), Big::Prime().get(), scratch.get());
    return x;
  };
  Cases cases;
  for (const Big& near : {Big(4), Big::PowerOfTwo(52), Big::PowerOfTwo(208), Big::PowerOfTwo(255), Big::Prime()}) {
    for (std::uint64_t i = 1; i <= 4; ++i) {
      for (const Big& x : {near - i, held_as(near - i)}) {
        const CurvePoint point = PointAt(x, random_.Chance(1, 2));
        if (point == nullptr) continue;
        const CaseKeyPtr key = CaseKey::Of(point);
        cases.push_back(RandomCase(key));
        if (const Big v = extreme(); v != 0) cases.push_back(CaseOfFactors(key, extreme(), v));
      }
    }
  }
  ASSERT_GT(cases.size(), 10U);
  EXPECT_EQ(Compare(cases).valid, cases.size());
}

TEST_F(P256Test, TheEnvironmentChoosesTheWay) {
#ifdef GRAPEVINE_EMULATED_LANES
  EXPECT_TRUE(VerifiesInLanes()) << "run this program with GRAPEVINE_IFMA=1";
#endif
  const char* const setting = std::getenv("GRAPEVINE_IFMA");
  if (setting != nullptr) {
    EXPECT_EQ(VerifiesInLanes(), p256::HasLanes() && std::string(setting) != "0");
  }
  const CaseKeyPtr key = RandomKey();
  ASSERT_NE(key->precomputed.precomputed(), nullptr);
  EXPECT_EQ(key->precomputed.precomputed()->table() != nullptr, VerifiesInLanes());
}

}  // namespace
}  // namespace grapevine::crypto::testing
