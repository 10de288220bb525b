#include "admin/private_data_report.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "simulation/simulated_disk.h"

namespace grapevine::tools {
namespace {

TEST(PrivateDataReportTest, SaysSinceWhenSetsAreMissing) {
  simulation::SimulatedDisk disk;
  const auto index = disk.OpenIndex("private_data").value();
  privatestore::CommittedStore store(*index, "mychannel");
  ASSERT_TRUE(store.Load());
  const std::vector<std::pair<std::uint64_t, int>> hours = {{7, 20}, {8, 10}, {9, 15}};
  for (const auto& [block, hour] : hours) {
    privatestore::MissingRecord record;
    record.tx_id = "tx";
    record.hash = "hash";
    record.since = base::WallTime(std::chrono::hours(24 * 20'000 + hour));
    ASSERT_TRUE(store.Miss({block, 1, "marbles", "prices"}, record));
  }
  ASSERT_TRUE(store.Write());
  PrivateDataFacts facts;
  facts.channel = "mychannel";
  facts.collections = store.uses();
  facts.store = store;
  const auto report = DescribePrivateData(facts);
  ASSERT_TRUE(report) << report.error().message;
  const nlohmann::json& collection = report->at("collections").at(0);
  EXPECT_EQ(collection["missing"], 3);
  EXPECT_EQ(collection["missingSince"], "2024-10-04T10:00:00Z");
  EXPECT_EQ(collection["missingSets"][0],
            (nlohmann::json{{"block", 9}, {"transaction", 1}, {"id", "tx"}, {"since", "2024-10-04T15:00:00Z"}}));
}

TEST(PrivateDataReportTest, SaysNothingOfTheComparisonBeforeTheFirstJobOfTheStore) {
  simulation::SimulatedDisk disk;
  const auto index = disk.OpenIndex("private_data").value();
  PrivateDataFacts facts;
  facts.store = privatestore::CommittedReader(*index, "mychannel");
  EXPECT_FALSE(DescribePrivateData(facts).value().contains("comparing"));
  facts.height = 1;
  EXPECT_EQ(DescribePrivateData(facts).value()["comparing"], false);
}

}  // namespace
}  // namespace grapevine::tools
