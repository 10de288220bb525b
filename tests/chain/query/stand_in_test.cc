// The choice among the indexes that could stand in for one that is being built.
#include "query/stand_in.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

namespace grapevine::query {
namespace {

// `entries` has the size of the query's range in each stored index. Returns the column of the choice, or "scan".
std::string StandInFor(const std::vector<std::string>& chosen, const std::map<std::string, std::size_t>& entries,
                       std::size_t max_rows = 20) {
  const Index index{.design = "new", .name = "new", .columns = chosen};
  const auto find = Find::Parse(R"({"selector":{"kind":"asset","owner":"tom","size":{"$gt":0}}})", "", {&index, 1});
  std::vector<std::vector<std::string>> stored;
  for (const auto& [column, unused] : entries) stored.push_back({column});
  const auto count = [&](const IndexRange& range, std::size_t max) {
    return std::min(max, entries.at(range.columns[0]));
  };
  const auto plan = ChooseStandIn(find.value(), stored, max_rows, count).value();
  return plan ? plan->range.columns[0] : "scan";
}

TEST(StandInChoice, IsTheNarrowRangeOrElseTheOneInOrder) {
  EXPECT_EQ(StandInFor({"kind", "owner"}, {{"colour", 0}, {"kind", 1'000'000}, {"owner", 5000}}), "owner");
  EXPECT_EQ(StandInFor({"kind", "size"}, {{"kind", 50}, {"size", 1'000'000}}), "kind");
  EXPECT_EQ(StandInFor({"kind", "size"}, {{"kind", 1'000'000}, {"size", 1'000'000}}), "size");
}

TEST(StandInChoice, IsAWideRangeInAnotherOrderOnlyIfAScanWouldReadEverything) {
  EXPECT_EQ(StandInFor({"kind", "size"}, {{"kind", 20'000}}), "kind");
  EXPECT_EQ(StandInFor({"kind"}, {{"size", 20'000}}, 100'000), "size");
  EXPECT_EQ(StandInFor({"kind"}, {{"size", 20'000}}), "scan");
}

}  // namespace
}  // namespace grapevine::query
