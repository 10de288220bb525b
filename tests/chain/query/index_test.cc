// Rows come in the order of the index that CouchDB would choose: tests/data/rich_queries has its choices.
#include "query/index.h"

#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "support/paths.h"

namespace grapevine::query {
namespace {

TEST(Index, IsChosenAsByCouchDb) {
  std::ifstream file(grapevine::testing::TestData() / "rich_queries/indexes.json");
  const auto recorded = nlohmann::json::parse(file);
  ASSERT_GT(recorded.size(), 100U);
  for (const auto& query : recorded) {
    std::vector<Index> indexes;
    for (const auto& index : query.at("indexes")) {
      indexes.push_back({.design = index[0], .name = index[1], .columns = index[2].get<std::vector<std::string>>()});
    }
    const auto selector = Selector::Parse(*ParseAsked(query.at("selector").dump()));
    const Index* chosen = ChooseIndex(indexes, *selector, {.sort = query.at("sort"), .use = query.at("use")});
    EXPECT_EQ(chosen == nullptr ? "" : chosen->name, query.at("chosen").get<std::string>()) << query;
  }
}

TEST(Index, IsReadFromAFileOfThePackage) {
  const auto index =
      ParseIndex(R"({"index":{"fields":["docType",{"data.size":"asc"}]},"ddoc":"d","name":"n","type":"json"})");
  ASSERT_TRUE(index);
  EXPECT_EQ(index->design, "d");
  EXPECT_EQ(index->name, "n");
  EXPECT_EQ(index->columns, (std::vector<std::string>{"docType", "data.size"}));
  for (const char* wrong :
       {"", "{}", R"({"index":{"fields":"a"}})", R"({"index":{"fields":[1]}})",
        R"({"index":{"fields":["a"]},"type":"text"})", R"({"index":{"fields":["a..b"]}})",
        R"({"index":{"fields":[{"a":"desc"},{"b":"asc"}]}})", R"({"index":{"fields":[{"a":"up"}]}})",
        R"({"index":{"fields":["a"]},"extra":1})", R"({"index":{"fields":["a"],"extra":1}})",
        R"({"index":{"fields":["a"]},"name":""})", R"({"index":{"fields":["a"]},"ddoc":5})",
        R"({"index":{"fields":["a"]},"w":0})", R"({"index":{"fields":["a"]},"partitioned":true})",
        R"({"index":{"fields":["a"],"partial_filter_selector":[]}})"}) {
    EXPECT_FALSE(ParseIndex(wrong)) << wrong;
  }
}

// A CouchDB 3 answered this definition with this name.
TEST(Index, HasTheNameThatCouchDbMakesUp) {
  const auto index = ParseIndex(R"({"index":{"fields":["title"]},"name":"title-json-index","type":"json"})");
  EXPECT_EQ(index->design, "5e0c1e3422759aefaa2aa14ed5a8323ba33f06e3");
  EXPECT_EQ(index->name, "title-json-index");
}

}  // namespace
}  // namespace grapevine::query
