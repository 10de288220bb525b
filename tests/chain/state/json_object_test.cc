// JSON objects are told from other values as Go does it.
#include "state/json_object.h"

#include <gtest/gtest.h>

#include "state/couch_rules.h"

namespace grapevine::state {
namespace {

using Members = std::vector<std::string>;

TEST(JsonObject, NamesTheMembersOfTheOutermostObject) {
  const std::vector<std::pair<std::string, Members>> objects = {
      {R"({})", {}},
      {" \t\r\n{ } ", {}},
      {R"({"a":1,"b":{"c":[1,{"d":2}]},"a":null})", {"a", "b", "a"}},
      {R"({"\u005fx":true,"\"\\\/\b\f\n\r\t":false})", {"_x", "\"\\/\b\f\n\r\t"}},
      {R"({"\ud800":"\udead\u00e4"})", {"\ufffd"}},       // half a character
      {"{\"\xfe\x80\":\"\xff\x7f\"}", {"\ufffd\ufffd"}},  // not UTF-8
      {R"({"n":[0,-0,1.5,-1e-9999,0e99999999999999999999,1.7976931348623157e308]})", {"n"}},
      {R"({"n":0.)" + std::string(400, '0') + "1e400}", {"n"}},
      {R"({"\u00e4\u20ac\ud83d\ude00":"", "\ud800\u0041":""})",
       {"\u00e4\u20ac\U0001f600", "\ufffd" + std::string("A")}},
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

// Go 1.27's encoding/json/v2 has given these verdicts.
TEST(JsonObject, ReservedNamesMatterOnlyInAStrictObject) {
  const auto suits = [](const std::string& member) { return CheckCouchDb("k", R"({"_id":0,)" + member + "}"); };
  for (const char* const member : {R"("a":1,"A":2)", R"("x":{"a":1},"y":[{"a":2},{"a":2}],"a":3)",
                                   R"("a":"\ud83d\ude00","\uffff":"\ufffd\u0000")", "\"a\":\"\u00e4\U0001f600\""}) {
    EXPECT_FALSE(suits(member)) << member;
  }
  for (const char* const member :
       {R"("_id":1)", R"("a":1,"\u0061":2)", R"("x":[{"a":1,"b":{},"a":2}])", "\"\\ud83d\\ude00\":1,\"\U0001f600\":2",
        R"("a":"\ud800")", R"("\udc00":1)", R"("a":"\ud800\u0041")", R"("a":"\udc00\ud800")", "\"a\":\"\xe4\"",
        "\"a\":[\"\xed\xa0\x80\"]", "\"\xc0\x80\":1"}) {
    EXPECT_TRUE(suits(member)) << member;
  }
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
