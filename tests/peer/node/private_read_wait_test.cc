// A chaincode's read waits if it may need a late private value, and no other read does.
#include <gtest/gtest.h>

#include "node/private_data_node.h"

namespace grapevine::node {
namespace {

TEST(PrivateReadWait, OnlyReadsThatMayNeedTheLateValueWaitForIt) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"old", "1"}});
  const auto other = node.Order({{"other", "2"}});
  const auto late = node.Order({{"late", "3"}});
  const auto key = node.Begin({"read:old", "read:late"});
  const auto range = node.Begin({"range"});
  EXPECT_EQ(node.Ask({"read:old", "read:absent", "in:brief", "range"}), "1, none, 0 rows");
  node.Order({{"newer", "4"}});
  node.RunFor(4s);
  EXPECT_EQ(node.ResultOf(key), "waits");
  node.Push(late);
  EXPECT_EQ(node.ResultOf(key), "1, 3");
  EXPECT_EQ(node.ResultOf(range), "waits");
  node.Push(other);
  EXPECT_EQ(node.ResultOf(range), "3 rows");
}

TEST(PrivateReadWait, AKeyWithANewPolicyWaitsForTheEarlierSetWithItsValue) {
  PrivateDataNode node(testing::kCollection);
  const auto late = node.Order({{"key", "value"}});
  node.Write({}, {"key"});
  const auto read = node.Begin({"read:key"});
  node.Push(late);
  EXPECT_EQ(node.ResultOf(read), "value");
}

TEST(PrivateReadWait, AValueThatNoPeerHasDelaysReadsOnceAndBriefly) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"old", "1"}});
  node.RunFor(10s);  // The peer has had time to find the channel's members.
  node.Order({{"lost", "2"}});
  const auto read = node.Begin({"range", "read:lost"});
  node.RunFor(1s);
  EXPECT_EQ(node.ResultOf(read), "1 rows, error");
  EXPECT_EQ(node.Ask({"range", "read:lost"}), "1 rows, error");
}

TEST(PrivateReadWait, ReadsWaitAfterARestartUntilTheThreshold) {
  PrivateDataNode node(testing::kCollection, 5s);
  node.Order({{"lost", "1"}});
  node.Rejoin();
  const auto read = node.Begin({"read:lost", "range"});
  node.RunFor(4s);
  EXPECT_EQ(node.ResultOf(read), "waits");
  node.RunFor(2s);
  EXPECT_EQ(node.ResultOf(read), "error, 0 rows");
}

TEST(PrivateReadWait, TheWaitEndsWhenTheLateValueExpires) {
  PrivateDataNode node("brief");
  node.Order({{"lost", "1"}});
  node.AddBlocks(4);
  EXPECT_EQ(node.Ask({"range"}), "0 rows");
}

TEST(PrivateReadWait, AFailingStoreRefusesOnlyTheReadsThatNeedNewBlocks) {
  PrivateDataNode node(testing::kCollection);
  node.Write({{"old", "1"}});
  node.private_disk.SetReadOnly(true);
  node.Order({{"new", "2"}});
  EXPECT_EQ(node.Ask({"read:old"}), "1");
  const auto read = node.Begin({"read:new"});
  node.RunFor(2s);
  EXPECT_EQ(node.ResultOf(read), "UNAVAILABLE");
}

}  // namespace
}  // namespace grapevine::node
