// The order of stored indexes.
#include "query/sort_key.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "query/random_json.h"
#include "support/seeds.h"

namespace grapevine::query {
namespace {

TEST(SortKeys, CompareAsTheirValuesDoUnlessBothAreCut) {
  const Collator collator;
  for (const std::uint64_t seed : grapevine::testing::Seeds(5)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    std::vector<Value> rows;
    std::vector<std::string> keys;
    for (int i = 0; i < 150; ++i) {
      std::string text = R"({"row":[)" + testing::RandomJsonValue(random);
      text += "," + testing::RandomJsonValue(random) + "]}";
      rows.push_back(*(i % 2 == 0 ? ParseStored(text) : ParseAsked(text)).value().Find("row"));
      keys.push_back(SortKeyOf(*rows.back().As<Value::Array>(), collator));
      ASSERT_LE(keys.back().size(), kMaxSortKeyBytes);
    }
    for (std::size_t a = 0; a < rows.size(); ++a) {
      for (std::size_t b = 0; b < a; ++b) {
        if (keys[a] == keys[b] && IsCut(keys[a])) continue;
        ASSERT_TRUE((keys[a] <=> keys[b]) == (collator.Compare(rows[a], rows[b]) <=> 0))
            << Write(rows[a]) << " and " << Write(rows[b]);
        ASSERT_EQ(keys[a].starts_with(keys[b]), keys[a] == keys[b]) << Write(rows[a]) << " and " << Write(rows[b]);
      }
    }
  }
}

TEST(SortKeys, AreFollowedByTheLeastBytesThatDoNotBeginWithThem) {
  EXPECT_EQ(AfterSortKey("ab"), "ac");
  EXPECT_EQ(AfterSortKey("a\x7f\xff\xff"), "a\x80");
  EXPECT_EQ(AfterSortKey(""), "\xff");
}

}  // namespace
}  // namespace grapevine::query
