// The files of `grapevine state load`; tests/dev/state.test.js loads them into a network.
#include "dev/control/state_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace grapevine::tools {
namespace {

TEST(StateFileTest, ValuesKeepTheirDigitsAndOrderInEveryEncoding) {
  const std::string text =
      "{\"a\": {\"z\": [123456789012345678901234567890, 1.10, -0, 0, {}],\r\n \"keys\": [\"[\\n\", null]},\r\n"
      " \"b\": \"null\", \"c\": null, \"keys\": 1E+2}\r\n";
  std::string wide = "\xff\xfe";
  for (const char letter : text) wide += {letter, '\0'};
  const StateFileEntries expected = {
      {"", "a", R"({"z":[123456789012345678901234567890,1.10,-0,0,{}],"keys":["[\n",null]})"},
      {"", "b", "null"},
      {"", "c", ""},
      {"", "keys", "1E+2"}};
  for (const std::string& file : {text, "\xef\xbb\xbf" + text, wide})
    EXPECT_EQ(ParseStateFile(file, "").value().entries, expected);
}

TEST(StateFileTest, AnEntrysCollectionGoesBeforeTheOptionAndThatBeforeTheLists) {
  const std::string text = R"({"keys": [{"block": 1, "key": "a", "valueBase64": "/w=="},
      {"key": "a", "value": [1], "collection": "own"}], "collection": "listed", "channel": "c"})";
  EXPECT_EQ(ParseStateFile(text, "").value().entries, (StateFileEntries{{"listed", "a", "\xff"}, {"own", "a", "[1]"}}));
  EXPECT_EQ(ParseStateFile(text, "named").value().entries,
            (StateFileEntries{{"named", "a", "\xff"}, {"own", "a", "[1]"}}));
}

TEST(StateFileTest, TheOutputOfEachCommandGivesItsRowsAndWarnsOfWhatItLacks) {
  const std::string rows = R"([{"key": "a", "value": "{\"n\": 1.0}"}, {"key": "b", "valueBase64": "/w=="}])";
  const StateFileEntries both = {{"", "a", R"({"n": 1.0})"}, {"", "b", "\xff"}};
  const std::string query = R"({"documentsRead": 2, "keepsIndexes": true, "scan": true, "entries": )" + rows;
  const std::string get = R"({"chaincode": "cc", "channel": "c", "key": "a", "height": 9, )";
  const std::vector<std::tuple<std::string, StateFileEntries, std::string>> cases = {
      {query + "}", both, "only some fields"},
      {query + R"(, "bookmark": "x"})", both, "rows may be missing"},
      {R"({"keys": )" + rows + "}", both, ""},
      {R"({"next": "c", "keys": )" + rows + "}", both, "was cut"},
      {get + R"("exists": true, "block": 1, "value": "null", "collection": "p"})", {{"p", "a", "null"}}, ""},
      {get + R"("exists": true, "valueBase64": "/w==", "policy": "x"})", {{"", "a", "\xff"}}, "policy is not loaded"},
      {get + R"("exists": false, "history": [{"value": "old"}], "historyComplete": true})", {{"", "a", ""}}, ""},
      {R"({"entries": [1], "key": "k"})", {{"", "entries", "[1]"}, {"", "key", "k"}}, ""},
      {R"({"entries": [], "documentsRead": 0, "a": 1})",
       {{"", "entries", "[]"}, {"", "documentsRead", "0"}, {"", "a", "1"}},
       ""}};
  for (const auto& [text, entries, warning] : cases) {
    const auto file = ParseStateFile(text, "");
    ASSERT_TRUE(file) << text << file.error().message;
    EXPECT_EQ(file->entries, entries) << text;
    EXPECT_EQ(file->warning.empty(), warning.empty()) << text;
    EXPECT_THAT(file->warning, ::testing::HasSubstr(warning));
  }
}

TEST(StateFileTest, AnErrorNamesTheEntryOrTheLine) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "not valid JSON"},
      {"[]", "must be an object"},
      {"{\"a\": 1,\n}", "line 2"},
      {"a\tb\n", "with --json"},
      {R"({"written": 1, "deleted": 0, "block": 5, "id": "a"})", "report of `state load`"},
      {R"({"entries": [1], "documentsRead": 1})", "must be a list of objects"},
      {"{}{}", "line 1"},
      {"{\"a\":" + std::string(100'000, '['), "not valid JSON"},
      {std::string("{}\0{", 4), "zero bytes"},
      {R"({"a": 1, "a": 2})", "entry 2 ('a'): an earlier entry"},
      {R"({"a": ""})", "entry 1 ('a'): Fabric stores no empty value"},
      {R"({"\\0a\\0": 1})", "composite key"},
      {R"({"keys": ["a"]})", "entry 1 of"},
      {R"({"keys": [], "b": 1})", "'b' cannot stand beside"},
      {R"({"keys": [{"value": 1}]})", "needs a key"},
      {R"({"keys": [{"key": 1, "value": 1}]})", "'key' must be a string"},
      {R"({"keys": [{"key": "a"}]})", "needs either"},
      {R"({"keys": [{"colection": "c", "key": "a", "value": 1}]})", "('a'): 'colection' is none of"},
      {R"({"keys": [{"key": "a", "valueBase64": "?"}]})", "not base64"}};
  for (const auto& [text, problem] : cases) {
    const auto parsed = ParseStateFile(text, "");
    EXPECT_THAT(parsed ? "no error" : parsed.error().message, ::testing::HasSubstr(problem));
  }
}

}  // namespace
}  // namespace grapevine::tools
