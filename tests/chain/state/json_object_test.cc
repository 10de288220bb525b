// JSON objects are told from other values as Go's encoding/json does it.
#include "state/json_object.h"

#include <gtest/gtest.h>

namespace grapevine::state {
namespace {

using Members = std::vector<std::string>;

TEST(JsonObject, NamesTheMembersOfTheOutermostObject) {
  const std::vector<std::pair<std::string, Members>> objects = {
      {R"({})", {}},
      {" \t\r\n{ } ", {}},
      {R"({"a":1,"b":{"c":[1,{"d":2}]},"a":null})", {"a", "b", "a"}},
      {R"({"\u005fx":true,"\"\\\/\b\f\n\r\t":false})", {"_x", "\"\\/\b\f\n\r\t"}},
      {R"({"\ud800":"\udead\u00e4"})", {"\xff"}},     // half a character
      {"{\"\xfe\x80\":\"\xff\x7f\"}", {"\xff\xff"}},  // not UTF-8
      {R"({"n":[0,-0,1.5,-1e-9999,0e99999999999999999999,1.7976931348623157e308]})", {"n"}},
      {R"({"n":0.)" + std::string(400, '0') + "1e400}", {"n"}},
      {R"({"a":[],"b":[[]],"c":{}})", {"a", "b", "c"}},
  };
  for (const auto& [text, members] : objects) {
    const auto found = JsonObjectMembers(text);
    ASSERT_TRUE(found) << text;
    EXPECT_EQ(*found, members) << text;
  }
}

TEST(JsonObject, NothingElseIsOne) {
  const std::vector<std::string> others = {
      "",
      " ",
      "null",
      "1",
      "[]",
      R"("a")",
      "{",
      "}",
      "{}}",
      "{} x",
      R"({"a"})",
      R"({"a":})",
      R"({"a":1,})",
      R"({,"a":1})",
      R"({a:1})",
      R"({"a":01})",
      R"({"a":1.})",
      R"({"a":.5})",
      R"({"a":+1})",
      R"({"a":-})",
      R"({"a":1e})",
      R"({"a":nul})",
      R"({"a":nulll})",
      R"({"a":"\x"})",
      R"({"a":"\u12g4"})",
      R"({"a":"\u-123"})",
      "{\"a\":\"\n\"}",
      R"({"a":[1,]})",
      R"({"a":[1})",
      R"({"a":{"b":1]})",
      R"({"a":'b'})",
      R"({"a":tru)",
      "\xef\xbb\xbf{}",
      // Well-formed, but too large for a double.
      R"({"a":1e309})",
      R"({"a":[-1.8e308]})",
      R"({"a":1e99999999999999999999})",
      R"({"a":0.1e310})",
      R"({"a":1)" + std::string(309, '0') + "}",
  };
  for (const std::string& text : others) EXPECT_FALSE(JsonObjectMembers(text)) << text;
}

TEST(JsonObject, ValuesNestTenThousandDeep) {
  const auto nested = [](std::size_t depth) {
    return R"({"a":)" + std::string(depth - 1, '[') + std::string(depth - 1, ']') + "}";
  };
  EXPECT_TRUE(JsonObjectMembers(nested(10'000)));
  EXPECT_FALSE(JsonObjectMembers(nested(10'001)));
}

}  // namespace
}  // namespace grapevine::state
