// Selectors match what they match in CouchDB: tests/data/rich_queries has what it said.
#include "query/selector.h"

#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "support/paths.h"

namespace grapevine::query {
namespace {

// CouchDB cannot evaluate $nor in a condition on elements, and takes that condition for false. Grapevine refuses it.
bool HasNorOnElements(const nlohmann::json& text, bool is_on_elements = false) {
  if (!text.is_structured()) return false;
  for (const auto& [name, value] : text.items()) {
    if (is_on_elements && name == "$nor") return true;
    if (HasNorOnElements(value, is_on_elements || (name.starts_with('$') && name.ends_with("Match")))) return true;
  }
  return false;
}

// One character for each document: 1 matches, 0 does not, x fails.
std::string AnswerTo(const std::string& selector, const std::vector<Value>& documents) {
  static const Collator collator;
  const auto parsed = Selector::Parse(*ParseAsked(selector));
  if (!parsed) return "refused";
  std::string answer;
  for (const Value& document : documents) {
    const auto matches = parsed->Matches(document, collator);
    answer += !matches ? 'x' : *matches ? '1' : '0';
  }
  return answer;
}

TEST(Selector, MatchesAsInCouchDb) {
  std::ifstream file(grapevine::testing::TestData() / "rich_queries/selectors.json");
  const auto recorded = nlohmann::json::parse(file);
  std::vector<Value> documents;
  for (const auto& document : recorded.at("documents")) documents.push_back(*ParseStored(document.dump()));
  ASSERT_GT(recorded.at("queries").size(), 500U);
  for (const auto& query : recorded.at("queries")) {
    const std::string selector = query.at("selector").dump();
    const std::string expected =
        HasNorOnElements(query.at("selector")) ? "refused" : query.at("answer").get<std::string>();
    EXPECT_EQ(AnswerTo(selector, documents), expected) << selector;
  }
}

}  // namespace
}  // namespace grapevine::query
