// Blocks wait longer while the holders of their private data go on endorsing behind a partition.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/private_data_node.h"

namespace grapevine::node {
namespace {

// The node reaches no other peer. The threshold is 20 s.
struct PartitionedNode : PrivateDataNode {
  explicit PartitionedNode(const std::string& name = testing::kCollection)
      : PrivateDataNode(name, {.pull_retry_threshold = 20s, .btl_pull_margin_blocks = 2}) {
    Write({{"a", "0"}});
    RunFor(15s);  // The channel is listed by then.
  }

  // Orders a private write every 5 s, and returns their pushes. The endorsers take turns, so that each fourth block has
  // none of the node's organisation.
  std::vector<wire::PrivateDataMessage> GoOn(base::Duration time) {
    std::vector<wire::PrivateDataMessage> pushes;
    for (; time > 0s; time -= 5s) {
      const base::SteadyTime next = host.executor().Now() + 5s;
      while (height() % 4 != 1) Store(blocks.Invoke({PublicWrite()}));
      pushes.push_back(Order({{"a", std::to_string(height())}}));
      RunFor(next - host.executor().Now());
    }
    return pushes;
  }
  std::uint64_t shown() { return channel().committer()->shown().height; }
  // Returns whether only the blocks of one threshold wait.
  bool WaitsAsUsual() { return shown() + 20 >= height(); }

  static constexpr std::uint64_t kWhole = 5;  // The first missing set is in this block.
};

TEST(ProlongedWaitNode, QueriesGetTheLastWholeStateUntilThePartitionEnds) {
  for (const char* collection : {testing::kCollection, "brief"}) {
    PartitionedNode node(collection);
    const auto pushes = node.GoOn(100s);
    EXPECT_EQ(node.Ask({"range", "read:a"}), "1 rows, 0") << collection;
    EXPECT_THAT(node.channel().status().awaited_private_data,
                ::testing::ContainsRegex("endorsed by .*; the wait ends in 1[56] s, or in up to 10[01] s if"));
    for (const auto& push : pushes) node.Push(push);
    EXPECT_EQ(node.shown(), node.height());
    EXPECT_EQ(node.Ask({"range"}), "1 rows");
  }
}

TEST(ProlongedWaitNode, TheLastBlockOfADeadHolderWaitsOneThreshold) {
  PartitionedNode node;
  node.GoOn(30s);
  for (int i = 0; i < 13; ++i) {
    node.AddBlocks(1);
    node.RunFor(900ms);
  }
  EXPECT_EQ(node.shown(), node.kWhole);
  node.RunFor(3s);
  EXPECT_EQ(node.shown(), node.height());
}

TEST(ProlongedWaitNode, AfterTenThresholdsTheIncompleteCollectionProlongsNoWait) {
  for (const char* collection : {testing::kCollection, "brief"}) {
    PartitionedNode node(collection);
    node.GoOn(195s);
    EXPECT_EQ(node.shown(), node.kWhole) << collection;
    node.GoOn(10s);
    EXPECT_TRUE(node.WaitsAsUsual()) << collection;
    EXPECT_EQ(node.Ask({"range"}), "refused");
    node.GoOn(60s);
    EXPECT_TRUE(node.WaitsAsUsual()) << collection;
  }
}

TEST(ProlongedWaitNode, AcceptingTheLossEndsTheWait) {
  PartitionedNode node;
  node.GoOn(50s);
  const privatestore::CollectionName name(testing::kChaincode, node.collection);
  ASSERT_TRUE(node.channel().private_data()->IsProlongedBy(name));
  bool is_accepted = false;
  node.channel().private_data()->AcceptLoss(name, node.height(),
                                            [&](const base::Result<void>& done) { is_accepted = done.has_value(); });
  node.RunFor(1s);
  EXPECT_TRUE(is_accepted);
  EXPECT_EQ(node.shown(), node.height());
  EXPECT_EQ(node.Ask({"range"}), "0 rows");
}

TEST(ProlongedWaitNode, AStateThatHasLostItsValuesInARestartIsNotKept) {
  PartitionedNode node("brief");
  node.GoOn(30s);
  node.Rejoin();
  node.GoOn(40s);
  EXPECT_TRUE(node.WaitsAsUsual());
}

}  // namespace
}  // namespace grapevine::node
