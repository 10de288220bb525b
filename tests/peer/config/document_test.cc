// docs/reference/configuration.md shows the tables of the code.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <string>
#include <vector>

#include "base/access_table.h"
#include "config/keys.h"
#include "support/paths.h"

namespace grapevine::config {
namespace {

std::string TableRow(const ConfigKey& key) {
  const std::string value = FormatDefault(key);
  return fmt::format("| `{}` | {} | {} | {} | {} | {} |", key.name, KindOf(key), value.empty() ? "none" : value,
                     ToLetter(key.rule), key.component, key.meaning);
}

std::string TableRow(const ReplacedPart& part) { return fmt::format("| `{}` | {} |", part.name, part.rule); }

std::string TableRow(const NotApplicablePart& part) { return fmt::format("| `{}` | {} |", part.name, part.reason); }

TEST(ConfigDocumentTest, ShowsTheTablesOfTheCode) {
  std::ifstream document(testing::SourceFolder() / "docs/reference/configuration.md");
  ASSERT_TRUE(document) << "docs/reference/configuration.md is missing";
  std::vector<std::string> documented;
  for (std::string line; std::getline(document, line);) {
    if (line.starts_with("| `")) documented.push_back(line);
  }
  std::vector<std::string> expected;
  std::string text;
  for (const ConfigKey& key : ConfigKeys()) {
    expected.push_back(TableRow(key));
    text += TableRow(key) + "\n";
  }
  for (const NotApplicablePart& part : NotApplicableParts()) {
    expected.push_back(TableRow(part));
    text += TableRow(part) + "\n";
  }
  for (const ReplacedPart& part : ReplacedParts()) {
    expected.push_back(TableRow(part));
    text += TableRow(part) + "\n";
  }
  EXPECT_EQ(documented, expected) << "the table must be:\n" << text;
}

// Returns the cells that follow the path.
std::string AccessCells(const base::AccessRule& rule) {
  constexpr std::array kListeners = {"peer",           "chaincodes",   "admin socket", "operations",
                                     "`dev`'s socket", "`dev`'s page", "orderer",      "the orderer's admin port",
                                     "`explore`",      "`dev`'s CAs"};
  constexpr std::array kAudiences = {"anyone",
                                     "known identities",
                                     "own organisation",
                                     "own administrators",
                                     "policy",
                                     "the launched chaincode",
                                     "own user",
                                     "monitoring",
                                     "operators",
                                     "own page",
                                     "a client certificate, or the own machine",
                                     "registered identities"};
  const bool is_limited = rule.max_request_bytes != base::kMessageLimit;
  return fmt::format(" | {} | {}{}{} | {} |\n", kListeners.at(static_cast<std::size_t>(rule.listener)),
                     kAudiences.at(static_cast<std::size_t>(rule.audience)), rule.check.empty() ? "" : ": ", rule.check,
                     is_limited ? fmt::format("{} KiB", rule.max_request_bytes >> 10) : "message");
}

TEST(ConfigDocumentTest, ShowsTheTableOfAccessRules) {
  std::ifstream document(testing::SourceFolder() / "docs/reference/access.md");
  std::string documented;
  for (std::string line; std::getline(document, line);) {
    if (line.starts_with("| `/")) documented += line + "\n";
  }
  std::string expected;
  // Neighbours that differ only in their paths share a row.
  for (const base::AccessRule& rule : base::AccessRules()) {
    const std::string cells = AccessCells(rule);
    const bool is_like_last = expected.ends_with(cells);
    if (is_like_last) expected.resize(expected.size() - cells.size());
    expected += fmt::format("{} `{}`{}", is_like_last ? "," : "|", rule.path, cells);
  }
  EXPECT_TRUE(documented == expected) << "the table must be:\n" << expected;
}

}  // namespace
}  // namespace grapevine::config
