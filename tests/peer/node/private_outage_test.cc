// What queries, listeners and operators get while the holders of new private data are unreachable.
#include <gtest/gtest.h>

#include "node/private_data_node.h"

namespace grapevine::node {
namespace {

// With this margin, the peer waits for the values of the collection "brief" as for any others.
struct OutageNode : PrivateDataNode {
  explicit OutageNode(const std::string& name,
                      const privatestore::PrivateDataConfig& config = {.btl_pull_margin_blocks = 2})
      : PrivateDataNode(name, config) {}

  // Orders blocks that rewrite two keys, one each second, and returns their pushes.
  std::vector<wire::PrivateDataMessage> Rewrite(int count) {
    std::vector<wire::PrivateDataMessage> pushes;
    for (int i = 1; i <= count; ++i) {
      pushes.push_back(Order({{"a", std::to_string(i)}, {"b", std::to_string(i)}}));
      RunFor(1s);
    }
    return pushes;
  }
  Call Listen(std::uint64_t block) { return Deliver(services::kPrivateBlocks, block, own.users[1], /*count=*/2); }
  static bool IsUnavailable(const std::string& response) {
    return response == wire::FieldWriter().Integer(1, ::common::SERVICE_UNAVAILABLE).Take();
  }
  void AcceptLoss() {
    bool is_accepted = false;
    channel().private_data()->AcceptLoss({testing::kChaincode, collection}, height(),
                                         [&](const base::Result<void>& done) { is_accepted = done.has_value(); });
    ASSERT_TRUE(RunUntil([&] { return is_accepted; }));
  }
  std::uint64_t Metric(const std::string& name) {
    return static_cast<std::uint64_t>(host.metrics().Snapshot().at(name + "{channel=\"" + kChannel + "\"}"));
  }
};

TEST(PrivateOutage, TheBlocksOfValuesThatExpireDuringTheWaitAreShownTogether) {
  OutageNode node("brief");
  node.Write({{"a", "0"}, {"b", "0"}});
  const std::uint64_t whole = node.height();
  const auto pushes = node.Rewrite(7);
  for (const auto& push : pushes) {
    EXPECT_EQ(node.Ask({"range", "read:a"}), "2 rows, 0");
    EXPECT_EQ(node.Metric("grapevine_shown_height"), whole);
    node.Push(push);
  }
  EXPECT_EQ(node.Ask({"range", "read:a"}), "2 rows, 7");
  EXPECT_EQ(node.Metric("grapevine_shown_height"), node.height());
}

TEST(PrivateOutage, ArrivalsProlongTheWaitOfAGapByOneThresholdAtMost) {
  OutageNode node("brief");
  node.Write({{"a", "0"}});
  const auto pushes = node.Rewrite(5);
  for (const std::size_t arriving : {1U, 2U}) {
    node.RunFor(50s);
    EXPECT_EQ(node.Ask({"read:a"}), "0");
    node.Push(pushes[arriving]);
  }
  node.RunFor(20s);
  EXPECT_NE(node.Ask({"read:a"}), "0");
}

TEST(PrivateOutage, AWholeOrPartialPurgeLeavesAGap) {
  for (const bool is_partial : {false, true}) {
    OutageNode node(testing::kCollection);
    node.Write({{"a", "0"}, {"b", "0"}});
    const auto first = is_partial ? node.Order({{"a", "1"}, {"b", "1"}}) : node.Order({{"a", "1"}});
    const auto second = node.Order({{"b", "2"}});
    node.Purge("a");
    node.Push(first);
    node.RunFor(2s);
    EXPECT_EQ(node.Ask({"range", "read:a"}), "2 rows, 0");
    node.Push(second);
    EXPECT_EQ(node.Ask({"range", "read:b"}), "1 rows, 2");
  }
}

TEST(PrivateOutage, ARemovalDoesNotRestartTheTimeout) {
  OutageNode node(testing::kCollection);
  node.Order({{"a", "1"}});
  node.Order({{"b", "1"}});
  node.RunFor(50s);
  node.Purge("a");
  node.RunFor(11s);
  EXPECT_FALSE(node.channel().is_held_for_private_data());
}

TEST(PrivateOutage, AfterARestartAListInAGapFails) {
  OutageNode node("brief");
  const auto pushes = node.Rewrite(6);
  node.Rejoin();
  node.RunFor(2s);
  EXPECT_EQ(node.Ask({"range"}), "refused");
  for (const auto& push : pushes) node.Push(push);
  EXPECT_EQ(node.Ask({"range"}), "2 rows");
}

TEST(PrivateOutage, ALifetimeWithinTheMarginDelaysItsBlockBriefly) {
  OutageNode node("brief", {.btl_pull_margin_blocks = 3});
  node.Order({{"a", "1"}});
  const auto listener = node.Listen(node.height() - 1);
  node.RunFor(2s);
  EXPECT_TRUE(node.channel().is_held_for_private_data());
  node.RunFor(3s);
  EXPECT_FALSE(node.channel().is_held_for_private_data());
  EXPECT_FALSE(listener().messages.empty());
}

TEST(PrivateOutage, AnIncompleteCollectionIsRefusedAndNamedUntilItsLossIsAccepted) {
  OutageNode node(testing::kCollection);
  node.Write({{"a", "0"}, {"b", "0"}});
  node.Order({{"b", "1"}});
  node.RunFor(30s);
  EXPECT_EQ(node.Ask({"range"}), "2 rows") << "the state before the missing data is complete";
  EXPECT_EQ(node.channel().status().private_data_trouble, "");
  node.RunFor(31s);
  EXPECT_EQ(node.Ask({"range"}), "refused");
  EXPECT_EQ(node.Ask({"read:a", "in:brief", "range"}), "0, 0 rows");
  node.Rejoin();
  node.RunFor(600s);
  EXPECT_EQ(node.Ask({"range"}), "refused");
  EXPECT_TRUE(node.channel().status().private_data_trouble.contains(testing::kCollection));
  node.AcceptLoss();
  EXPECT_EQ(node.Ask({"range"}), "1 rows");
  node.RunFor(2 * IncompleteCollections::kCheckInterval);
  EXPECT_EQ(node.channel().status().private_data_trouble, "");
}

TEST(PrivateOutage, APeerThatAcceptsEveryLossOmitsTheKeyAndPassesTheBlock) {
  OutageNode node(testing::kCollection, {.incomplete_queries = "answer"});
  node.Write({{"a", "0"}, {"b", "0"}});
  node.Order({{"b", "1"}});
  const auto listener = node.Listen(node.height() - 1);
  node.RunFor(80s);
  EXPECT_EQ(node.Ask({"range"}), "1 rows");
  EXPECT_FALSE(OutageNode::IsUnavailable(listener().messages.at(0)));
  EXPECT_EQ(node.channel().status().private_data_trouble, "");
}

TEST(PrivateOutage, AListenersStreamEndsBeforeABlockThatLacksItsSet) {
  OutageNode node(testing::kCollection);
  const auto pushes = node.Rewrite(2);
  const std::uint64_t block = node.height() - 2;
  const auto first = node.Listen(block);
  node.RunFor(50s);
  EXPECT_TRUE(first().messages.empty());
  node.RunFor(20s);
  ASSERT_EQ(first().messages.size(), 1U);
  EXPECT_TRUE(OutageNode::IsUnavailable(first().messages[0]));
  node.Push(pushes.front());
  const auto second = node.Listen(block);
  node.RunFor(1s);
  EXPECT_TRUE(second().messages.at(0).contains(pushes.front().rwset.ToString()));
  EXPECT_TRUE(OutageNode::IsUnavailable(second().messages.at(1)));
  node.AcceptLoss();
  const auto third = node.Listen(block);
  node.RunFor(1s);
  EXPECT_FALSE(OutageNode::IsUnavailable(third().messages.at(1)));
}

TEST(PrivateOutage, AListenerGetsWhatExpiredWhileItWaitedButNothingPurged) {
  OutageNode node("brief");
  node.Rewrite(1);
  node.Write({{"c", "kept value"}, {"d", "purged value"}});
  const std::uint64_t block = node.height() - 2;
  const auto listener = node.Listen(block);
  const auto pushes = node.Rewrite(5);
  node.Purge("d");
  ASSERT_FALSE(node.IsStored("kept value"));
  for (const auto& push : pushes) node.Push(push);
  EXPECT_TRUE(listener().messages.at(1).contains("kept value"));
  EXPECT_FALSE(listener().messages.at(1).contains("purged value"));
  node.RunFor(11s);
  const auto later = node.Listen(block);
  node.RunFor(1s);
  EXPECT_FALSE(later().messages.at(1).contains("kept value"));
}

// A gateway asks a sibling after that status, but not after a chaincode's error.
TEST(PrivateOutage, AfterARestartAReadOfARemovedValueIsUnavailable) {
  OutageNode node(testing::kCollection);
  node.Write({{"a", "0"}});
  node.Order({{"b", "1"}});
  node.RunFor(1s);
  node.Purge("a");
  node.Rejoin();
  node.RunFor(2s);
  EXPECT_EQ(node.Ask({"read:a"}), "UNAVAILABLE");
}

TEST(PrivateOutage, ARangeIsAnsweredIfTheLackingKeyIsKnownToLieOutside) {
  OutageNode node(testing::kCollection);
  node.Write({{"a", "0"}, {"zebra", "0"}});
  node.Order({{"zebra", "1"}});
  node.RunFor(61s);
  EXPECT_EQ(node.Ask({"range", "read:zebra"}), "1 rows, error");
}

}  // namespace
}  // namespace grapevine::node
