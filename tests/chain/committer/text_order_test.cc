#include "committer/text_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/base64.h"
#include "base/random.h"
#include "support/seeds.h"

namespace grapevine::committer {
namespace {

// Has one namespace, and notes the most keys that one scan has given.
class KeysOnly final : public state::StateReader {
 public:
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView, base::ByteView) const override { return {}; }
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t) const override { return {}; }
  base::Result<void> Scan(base::ByteView, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView, const state::StoredValue&)>& visit) const override {
    std::size_t count = 0;
    for (auto key = keys.lower_bound(std::string(start)); key != keys.end() && (end.empty() || *key < end); ++key) {
      longest_scan = std::max(longest_scan, ++count);
      if (!visit(*key, {.version = {}, .value = *key, .metadata = {}})) break;
    }
    return {};
  }

  std::set<std::string> keys;
  mutable std::size_t longest_scan = 0;
};

// Short keys, and bytes at the ends of the ranges, are where the two orders differ most.
std::string KeyAtBounds(base::Random& random) {
  constexpr unsigned char kBounds[] = {0x00, 0x01, 0xcf, 0xd0, 0xf8, 0xfc, 0xff};
  std::string key(random.Chance(1, 2) ? 32 : random.Below(5), '\0');
  for (char& byte : key) byte = static_cast<char>(random.Chance(2, 3) ? kBounds[random.Below(7)] : random.Below(256));
  return key;
}

TEST(TextOrderTest, GivesAllKeysAsIfTheyWereSortedAtOnce) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(10)) {
    SCOPED_TRACE(::testing::Message() << "GRAPEVINE_SEED=" << seed);
    base::Random random(seed);
    KeysOnly state;
    while (state.keys.size() < 300) state.keys.insert(KeyAtBounds(random));
    std::vector<std::string> expected;
    for (const std::string& key : state.keys) expected.push_back(base::EncodeBase64(key));
    std::ranges::sort(expected);

    const std::size_t max_sorted = 1 + random.Below(20);
    std::vector<std::string> visited;
    const auto visit = [&](base::ByteView key, const state::StoredValue& value) {
      EXPECT_EQ(key, value.value);
      visited.push_back(base::EncodeBase64(key));
      return base::Result<void>();
    };
    ASSERT_TRUE(ScanInTextOrder(state, "name", visit, max_sorted));
    EXPECT_EQ(visited, expected);
    EXPECT_LE(state.longest_scan, max_sorted + 6) << "only keys that are shorter than a prefix are read in addition";
  }
}

}  // namespace
}  // namespace grapevine::committer
