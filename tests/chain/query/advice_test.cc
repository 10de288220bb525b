#include "query/advice.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace grapevine::query {
namespace {

TEST(QueryAdvice, TheSuggestedIndexServesTheQuery) {
  const std::map<std::string, std::vector<std::string>> columns = {
      {R"({"selector":{"a":{"$gt":1},"b":{"$lt":1},"z":2}})", {"z", "a"}},
      {R"({"selector":{"a":{"$gt":1},"z":2},"sort":[{"b":"desc"}]})", {"z", "b"}},
      {R"({"selector":{"a":1},"sort":["a"]})", {"a"}},
      {R"({"selector":{"a":{"b\\.c":1},"\"":2}})", {"\"", "a.b\\.c"}}};
  for (const auto& [text, expected] : columns) {
    const auto index = ParseIndex(SuggestIndex(Find::Parse(text, "").value()));
    ASSERT_TRUE(index) << text;
    EXPECT_EQ(index->columns, expected);
    EXPECT_TRUE(Find::Parse(text, "", {&*index, 1}).value().index_range()) << text;
  }
}

TEST(QueryAdvice, NoIndexIsSuggestedIfNoneHelps) {
  for (const char* text :
       {R"({"selector":{}})", R"({"selector":{"a":{"$regex":"x"}}})", R"({"selector":{"$or":[{"a":1},{"b":1}]}})"}) {
    EXPECT_EQ(SuggestIndex(Find::Parse(text, "").value()), "") << text;
  }
}

TEST(QueryAdvice, AMistakeHasItsPath) {
  const std::map<std::string, std::string> paths = {
      {R"({"selector":{"a":1,"$or":[{"b":1},{"c":{"$gtt":1}}]}})", "selector.$or[1].c.$gtt"},
      {R"({"selector":{"a":{"$elemMatch":{"$in":5}}}})", "selector.a.$elemMatch.$in"},
      {R"({"selector":5})", "selector"},
      {R"({"selector":{},"skip":-1})", ""}};
  for (const auto& [text, path] : paths) {
    const auto find = Find::Parse(text, "");
    ASSERT_FALSE(find) << text;
    EXPECT_EQ(LocateMistake(text, find.error().message), path);
  }
}

}  // namespace
}  // namespace grapevine::query
