// A KeyLog must hold what a std::map would.
#include "endorsement/key_log.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "base/random.h"
#include "support/seeds.h"

namespace grapevine::endorsement {
namespace {

TEST(KeyLogTest, HasTheLastContentOfEachKeyInOrderAndSoHasItsCopy) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(3)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    auto log = std::make_unique<KeyLog>();
    std::map<std::string, std::string> expected;
    for (int i = 0; i < 300; ++i) {
      const std::string key(random.Below(4), static_cast<char>(random.Below(8) * 32));  // also empty, and above 127
      const std::string content(random.Below(i % 50 == 0 ? 100'000 : 20), static_cast<char>(i));
      log->Set(key, content);
      expected[key] = content;
    }
    const KeyLog copy = *log;
    log.reset();
    const auto sorted = copy.Sorted();
    ASSERT_EQ(sorted.size(), expected.size());
    auto entry = sorted.begin();
    for (const auto& [key, content] : expected) {
      EXPECT_EQ(entry->key, key);
      EXPECT_TRUE((entry++)->content == content);
    }
  }
}

TEST(KeyLogTest, AKeyThatIsWrittenAgainAndAgainTakesBoundedMemory) {
  KeyLog log;
  log.Set("other", "kept");
  for (int i = 0; i < 100; ++i) log.Set("key", std::string(100'000, static_cast<char>(i)));
  EXPECT_LT(log.bytes(), std::size_t{2} << 20);
  const auto sorted = log.Sorted();
  ASSERT_EQ(sorted.size(), 2U);
  EXPECT_TRUE(sorted[0].content == std::string(100'000, 99));
  EXPECT_EQ(sorted[1].content, "kept");
}

}  // namespace
}  // namespace grapevine::endorsement
