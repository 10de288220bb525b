// JSON values as a Fabric peer writes them to CouchDB and reads them again: tests/data/rich_queries has what Go says.
#include "query/value.h"

#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "query/document.h"
#include "support/paths.h"

namespace grapevine::query {
namespace {

TEST(Value, IsReadAsGoWritesIt) {
  std::ifstream file(grapevine::testing::TestData() / "rich_queries/values.json");
  const auto recorded = nlohmann::json::parse(file);
  ASSERT_GT(recorded.size(), 10U);
  for (const auto& value : recorded) {
    const auto written = value.at("written").get<std::string>();
    EXPECT_EQ(Rewrite(written), value.at("read").get<std::string>()) << written;
    EXPECT_EQ(Rewrite(Rewrite(written)), value.at("read").get<std::string>()) << "the second time";
  }
}

TEST(Value, IsNoDocumentUnlessItIsAStrictObject) {
  for (const std::string text : {"{\"n\":1, \"a\":\"x\xff\xc3\"}", "{\"n\":1, \"\xed\xa0\x80\":1}",
                                 R"({"n":1, "a":["\ud800"]})", R"({"n":1, "a":{"b":1,"\u0062":2}})"}) {
    EXPECT_EQ(Rewrite(text), text);
    EXPECT_EQ(Document("key", text).content.Find("n"), nullptr) << text;
  }
}

TEST(Value, AQueryNeedNotBeAStrictObject) {
  EXPECT_EQ(Write(ParseAsked("{\"a\":1,\"a\":\"x\xff\\ud800\"}").value()), "{\"a\":\"x\ufffd\ufffd\"}");
}

TEST(Value, IsEscapedBetweenPlainText) {
  EXPECT_EQ(Write(Value{std::string("a\"b\\\n<c>&\x01 \u2028\u20ac\u2029 end")}),
            "\"a\\\"b\\\\\\n\\u003cc\\u003e\\u0026\\u0001 \u2028\u20ac\u2029 end\"");
}

TEST(Value, LosesTheSmallestNumbersAsInCouchDb) {
  EXPECT_EQ(Rewrite(R"({"a":[4.9e-324,1e-310,2.2e-308,-0.0]})"), R"({"a":[0.0,1e-310,2.2e-308,0]})");
}

TEST(Value, IsNoJsonIfItIsNestedTooDeep) {
  const auto nested = [](std::size_t depth) {
    return R"({"b":0,"a":)" + std::string(depth - 1, '[') + std::string(depth - 1, ']') + "}";
  };
  EXPECT_TRUE(ParseStored(nested(kMaxDepth)));
  EXPECT_FALSE(ParseStored(nested(kMaxDepth + 1)));
  EXPECT_EQ(Rewrite(nested(5000)), nested(5000));
}

}  // namespace
}  // namespace grapevine::query
