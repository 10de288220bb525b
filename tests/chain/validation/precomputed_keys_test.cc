// Who shares precomputed keys, and how many there are.
#include "validation/precomputed_keys.h"

#include <gtest/gtest.h>

#include <vector>

#include "testnet/ec_key.h"

namespace grapevine::validation {
namespace {

crypto::PublicKey Key(std::uint64_t number) {
  return crypto::PublicKey::FromSpkiDer(testnet::EcKey::Derive(number, "key").SpkiDer()).value();
}

TEST(PrecomputedKeys, EqualKeysAreSharedWhileSomebodyHoldsThem) {
  const crypto::PublicKey key = Key(1);
  auto first = Precompute(key);
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(*first, key);
  EXPECT_EQ(Precompute(Key(1)), first);
  const std::weak_ptr<const crypto::PublicKey> seen = first;
  first.reset();
  EXPECT_TRUE(seen.expired());
}

TEST(PrecomputedKeys, ThereIsALimit) {
  std::vector<std::shared_ptr<const crypto::PublicKey>> held;
  for (std::size_t i = 0; i < kMaxPrecomputedKeys; ++i) {
    held.push_back(Precompute(Key(i)));
    ASSERT_NE(held.back(), nullptr) << i;
  }
  EXPECT_EQ(Precompute(Key(kMaxPrecomputedKeys)), nullptr);
  held.pop_back();
  EXPECT_NE(Precompute(Key(kMaxPrecomputedKeys)), nullptr);
}

TEST(PrecomputedKeys, ClientsLeaveSomeToValidation) {
  std::vector<std::shared_ptr<const crypto::PublicKey>> held;
  while (auto key = PrecomputeForClient(Key(held.size()))) held.push_back(std::move(key));
  EXPECT_FALSE(held.empty());
  EXPECT_NE(Precompute(Key(held.size())), nullptr);
}

}  // namespace
}  // namespace grapevine::validation
