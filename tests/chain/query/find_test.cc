// Whole queries: what is refused, where pages go on, which keys are looked at.
#include "query/find.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "query/pattern_dialect.h"

namespace grapevine::query {
namespace {

using ::testing::HasSubstr;

std::string RefusalOf(const std::string& query) {
  const auto find = Find::Parse(query, "");
  return find ? "none" : find.error().message;
}

TEST(Find, RefusesWhatCouchDbRefuses) {
  const auto refused = [](const std::string& error) { return "error handling CouchDB request. Error:" + error; };
  EXPECT_EQ(RefusalOf("selector"), "the query is not a JSON object: selector");
  EXPECT_EQ(RefusalOf(R"({"selector":{},"fields":"a"})"), "fields definition must be an array");
  for (const auto& [query, error] : std::vector<std::pair<std::string, std::string>>{
           {R"({})", "missing_required_key,  Status Code:400,  Reason:Missing required key: selector"},
           {R"({"selector":{},"order":1})",
            "invalid_key,  Status Code:400,  Reason:Invalid key order for this request."},
           {R"({"selector":[]})",
            "invalid_selector_json,  Status Code:400,  Reason:Selector must be a JSON object, not: []"},
           {R"({"selector":{"a":{"$foo":1}}})", "invalid_operator,  Status Code:400,  Reason:Invalid operator: $foo"},
           {R"({"selector":{},"sort":["a",{"b":"desc"}]})",
            "unsupported_mixed_sort,  Status Code:400,  Reason:Sorts currently only support a single direction for "
            "all fields."},
           {R"({"selector":{},"skip":-1})",
            "invalid_non_neg_integer,  Status Code:400,  Reason:-1 is not an integer greater than or equal to zero"}}) {
    EXPECT_EQ(RefusalOf(query), refused(error)) << query;
  }
  EXPECT_EQ(RefusalOf(R"({"selector":{},"limit":5,"use_index":["_design/a","b"],"execution_stats":true})"), "none");
}

TEST(Find, LooksAtTheKeysThatASelectorNames) {
  const auto keys = [](const std::string& selector) {
    const KeyRange range = Find::Parse(R"({"selector":)" + selector + "}", "")->keys();
    return range.is_empty ? "none" : range.first + " to " + range.last.value_or("the end");
  };
  EXPECT_EQ(keys(R"({"a":1})"), " to the end");
  EXPECT_EQ(keys(R"({"_id":"k","a":1})"), "k to k");
  EXPECT_EQ(keys(R"({"_id":{"$gt":null}})"), " to the end");
  EXPECT_EQ(keys(R"({"_id":{"$gte":"a","$lt":"c"},"$and":[{"_id":{"$gt":"b"}}]})"), "b to c");
  EXPECT_EQ(keys(R"({"$or":[{"_id":"a"},{"_id":"b"}]})"), " to the end");
  EXPECT_EQ(keys(R"({"_id":{"$beginsWith":"x"}})"), "x to x\uffff");
  EXPECT_EQ(keys(R"({"$and":[{"_id":"a"},{"_id":"b"}]})"), "none");
  EXPECT_EQ(keys(R"({"_id":{"$gt":"a","$lte":"a"}})"), "none");
  EXPECT_EQ(keys(R"({"$or":[]})"), "none");
}

// Made by Erlang 25 as CouchDB makes them.
TEST(Find, BookmarksAreThoseOfCouchDb) {
  const std::string by_key = "g1AAAAA8eJzLYWBgYMpgSmHgKy5JLCrJTq2MT8lPzkzJBYqzJRYXp5aYg2Q5YLJI4lkA-IIRbw";
  EXPECT_EQ(WriteBookmark({.values = {}, .id = "asset7"}), by_key);
  EXPECT_EQ(ReadBookmark(by_key)->id, "asset7");
  const std::string sorted = "g1AAAABBeJzLYWBgYMpgSmHgKy5JLCrJTq2MT8lPzkzJBYqzJRYXp5aYg2Q5YLI5IPUgSeaS_NxE1qwsAEY-EaM";
  const Place place{.values = {{std::string("tom")}, {Number{.value = 5, .is_integer = true}}}, .id = "asset7"};
  EXPECT_EQ(WriteBookmark(place), sorted);
  EXPECT_EQ(Write(Value{ReadBookmark(sorted)->values}), R"(["tom",5])");
  const auto all = ReadBookmark(
      "g1AAAACLeJzLYWBgYMpgSmHgKy5JLCrJTq2MT8lPzkzJBYozZoMkOGASOUAh7hQGlrzSnBwgVVJUmprCwJqWmFOc6mb_"
      "gwEMkv7___83CahVJ4-VgeFFmYd4HisjmM7KYAQikBmMGUxg0xPBHDAzKQsIAHniJHo");
  EXPECT_EQ(Write(Value{all->values}), R"([null,true,false,1.5,-3,300,100000000000,-100000000000,[],{},{"a":["b"]}])");
  EXPECT_EQ(Write(Value{ReadBookmark("g2wAAAACaAJkAA5zdGFydGtleV9kb2NpZG0AAAABa2gCZAAIc3RhcnRrZXlrAAMBAgNq")->values}),
            "[1,2,3]");
  for (const char* wrong : {"nil", "", "g2o", "g1AAAAAy", "g1D_____eJw"}) EXPECT_FALSE(ReadBookmark(wrong)) << wrong;
}

TEST(Find, BookmarksKeepEveryPlace) {
  for (const char* values : {R"({"v":[]})", R"({"v":[null,true,0,255,256,-1,1e20,-1.25]})",
                             R"({"v":[2147483647,-2147483648,1700000000123456789,-1700000000123456789]})",
                             R"({"v":["",{"a":{"b":[[]]}},"é\u0000",[1,2,3]]})"}) {
    const Value parsed = *ParseStored(values);
    const Place place{.values = *parsed.Find("v")->As<Value::Array>(), .id = "key"};
    const auto read = ReadBookmark(WriteBookmark(place));
    ASSERT_TRUE(read);
    EXPECT_TRUE(IsSame(Value{read->values}, Value{place.values})) << values;
  }
}

TEST(Find, RefusesQueriesThatWouldTakeTooMuchMemory) {
  std::string field = "a";
  for (int i = 0; i < 5000; ++i) field += ".a";
  std::string conditions = "1";
  for (int i = 0; i < 2000; ++i) conditions += ",1";
  EXPECT_THAT(RefusalOf(R"({"selector":{")" + field + R"(":{"$or":[)" + conditions + "]}}}"),
              HasSubstr("more than 16 MiB"));
  EXPECT_EQ(RefusalOf(R"({"selector":{"a":{"$or":[)" + conditions + "]}}}"), "none");
  std::string patterns = "1";
  for (int i = 0; i < 1000; ++i) patterns += R"(,{"$regex":"(?:ab){4000}"})";
  EXPECT_THAT(RefusalOf(R"({"selector":{"a":{"$or":[)" + patterns + "]}}}"), HasSubstr("more than 16 MiB"));
  EXPECT_THAT(RefusalOf(R"({"selector":{}})" + std::string(kMaxQueryBytes, ' ')), HasSubstr("may have 2097152"));
  std::string names = "\"a\"";
  for (int i = 0; i < 10'000; ++i) names += ",\"a\"";
  EXPECT_THAT(RefusalOf(R"({"selector":{},"fields":[)" + names + "]}"), HasSubstr("may name 10000"));
  EXPECT_THAT(RefusalOf(R"({"selector":{},"sort":[)" + names + "]}"), HasSubstr("may name 10000"));
}

TEST(Find, ReadsTheFirstValueOfTheText) {
  EXPECT_EQ(RefusalOf(R"( {"selector":{"a":"\"}}"}}}; {)"), "none");
  EXPECT_THAT(RefusalOf(R"(}{"selector":{}})"), HasSubstr("not a JSON object"));
}

TEST(Find, WithoutFallbackNeedsAnIndex) {
  const std::vector<Index> indexes = {{.design = "d", .name = "n", .columns = {"a"}}};
  const auto refusal = [&](const std::string& members) {
    const auto find = Find::Parse(R"({"allow_fallback":false,)" + members + "}", "", indexes);
    return find ? "none" : find.error().message;
  };
  EXPECT_EQ(refusal(R"("selector":{"a":1})"), "none");
  EXPECT_EQ(refusal(R"("selector":{"a":1},"use_index":"d/n","sort":["a"])"), "none");
  EXPECT_THAT(refusal(R"("selector":{"b":1})"), HasSubstr("You must specify an index"));
  EXPECT_THAT(refusal(R"("selector":{"a":1},"use_index":["d","m"])"), HasSubstr("_design/d, m specified by"));
  EXPECT_THAT(refusal(R"("selector":{"b":1},"sort":["b"])"), HasSubstr("no_usable_index"));
}

TEST(Find, RefusesWhatCouchDbCannotDoOnlyBesideAnIndex) {
  const std::vector<Index> indexes = {{.design = "d", .name = "n", .columns = {"other"}}};
  for (const std::string condition :
       {R"({"$in":[1,null]})", "[[1]]", R"({"$gt":{"a":1,"b":2}})", R"({"$elemMatch":{"$ne":[null]}})"}) {
    const std::string query = R"({"selector":{"a":)" + condition + "}}";
    EXPECT_TRUE(Find::Parse(query, "")) << query;
    EXPECT_FALSE(Find::Parse(query, "", indexes)) << query;
  }
  EXPECT_TRUE(Find::Parse(R"({"selector":{"a":{"$eq":{"b":null}},"c":null}})", "", indexes));
}

// PCRE 8, which is Erlang's, gives these answers.
TEST(Find, APatternMayHaveWhatOnlyTheOlderSyntaxTakes) {
  EXPECT_TRUE(Pattern::Compile(R"(^[\w-.]+@[[:alpha:]-.]+$)")->Matches("a-b.c@x-y.org"));
  EXPECT_FALSE(Pattern::Compile(R"(^[\w-.]+$)")->Matches("a,b"));
  EXPECT_TRUE(Pattern::Compile(R"(^\y\8[]\R]\Q\y\E\d-$)")->Matches("y8R\\y1-"));
  EXPECT_FALSE(Pattern::Compile(R"([a-\d])"));
}

// Later releases of PCRE2 read these patterns in another way, unless they are rewritten.
TEST(Find, APatternMeansTheSameWithEveryReleaseOfTheLibrary) {
  struct Case {
    std::string pattern;
    std::string matched;
    std::string other;
  };
  const Case cases[] = {{"^x{,2}$", "x{,2}", "xx"},
                        {"^x{1, 2}y{ 1}$", "x{1, 2}y{ 1}", "xy"},
                        {R"(^x{2}y{1,}\x{7b}[{]\Q{,\E\{$)", "xxy{{{,{", "x{2}y{{{,{"},
                        {"^(?#[)x{,2}$", "x{,2}", "x"},
                        {"(?x)^ # [\n x{,2}$", "x{,2}", "x"},
                        {"^(?x:a)#x{,2}$", "a#x{,2}", "a#x"},
                        {R"(^\xg$)", std::string("\0g", 2), "xg"},
                        {R"((?i)^a\p{Lu}$)", "AB", "Ab"},
                        {R"((?i)^[a\p{Lu}]+$)", "aB", "ab"},
                        {R"((?i)^[^a\p{Lu}]$)", "b", "B"},
                        {"(?<=a|bc)d", "bcd", "cd"}};
  for (const auto& [text, matched, other] : cases) {
    const auto pattern = Pattern::Compile(text);
    ASSERT_TRUE(pattern) << text << ": " << pattern.error().message;
    EXPECT_TRUE(pattern->Matches(matched)) << text;
    EXPECT_FALSE(pattern->Matches(other)) << text;
  }
  EXPECT_EQ(WithOlderMeaning(R"(x{,2}\x)").value(), R"(x\{,2}\x00)");
  for (const char* newer :
       {R"(\x{ 41})", R"((a)\g{ 1})", R"(\N{,2})", "(?r)a", "(?aD:a)", "(?[[a]])", "(a)(*scs:(1)a)"}) {
    EXPECT_THAT(Pattern::Compile(newer).error().message, HasSubstr("newer than PCRE2 10.42")) << newer;
  }
  EXPECT_FALSE(Pattern::Compile("(?<=ab?)c"));
  EXPECT_TRUE(Pattern::Compile("(?<" + std::string(32, 'n') + ">a)"));
  EXPECT_FALSE(Pattern::Compile("(?<" + std::string(33, 'n') + ">a)"));
}

TEST(Find, APatternThatTakesTooLongDoesNotMatch) {
  const auto pattern = Pattern::Compile("^(a+)+$");
  EXPECT_TRUE(pattern->Matches("aaaa"));
  EXPECT_FALSE(pattern->Matches(std::string(5000, 'a') + "b"));
  // From each place to the end, this would take an hour.
  EXPECT_FALSE(Pattern::Compile("a*[bc]")->Matches(std::string(4'000'000, 'a')));
}

TEST(Find, APatternMayPassLongTexts) {
  const std::string text(1'000'000, 'x');
  EXPECT_TRUE(Pattern::Compile(".*tom.*")->Matches("tom" + text));
  EXPECT_TRUE(Pattern::Compile("^.*t.*o.*m")->Matches(text + "tom"));
  std::string names = "tom";
  for (int i = 0; i < 2000; ++i) names += "|name" + std::to_string(i);
  EXPECT_TRUE(Pattern::Compile(names)->Matches(text + "name1999"));
  Effort effort(1'000'000);
  EXPECT_FALSE(Pattern::Compile(names)->Matches(std::string(1'000'000, 'n'), &effort));
  EXPECT_TRUE(effort.is_exhausted()) << "the steps of a long pattern count, too";
}

}  // namespace
}  // namespace grapevine::query
