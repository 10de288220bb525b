// A key-level policy restarts the lifetime of a private value.
#include <gtest/gtest.h>

#include "node/private_data_node.h"

namespace grapevine::node {
namespace {

TEST(PrivateLifetime, AValueLivesAsLongAsItsHashAlsoAcrossRestartsAndRebuilds) {
  PrivateDataNode node("brief");
  node.Write({{"brief", "first"}, {"longer", "second"}, {"longest", "third"}});
  node.AddBlocks(2);
  node.Write({}, {"longer", "longest"});
  node.AddBlocks(1);
  EXPECT_EQ(node.Ask({"read:brief", "read:longer", "range"}), "none, second, 2 rows");
  EXPECT_FALSE(node.IsStored("first"));
  node.Rejoin();
  node.AddBlocks(1);
  node.Write({}, {"longest"});
  node.Rejoin(/*rebuilds_to=*/2);
  node.AddBlocks(3);
  node.ReleaseValidation();
  node.RunFor(1s);
  EXPECT_EQ(node.Ask({"read:longer", "read:longest", "range"}), "none, third, 1 rows");
  EXPECT_FALSE(node.IsStored("second"));
  node.AddBlocks(1);
  EXPECT_EQ(node.Ask({"read:longest", "range"}), "none, 0 rows");
  EXPECT_FALSE(node.IsStored("third"));
}

TEST(PrivateLifetime, TheValueStaysWithoutThePolicysSetAndCanBePurged) {
  PrivateDataNode node("brief", 0s);
  node.Write({{"key", "secret"}});
  node.AddBlocks(2);
  node.Order({}, {"key"});
  node.AddBlocks(1);
  EXPECT_EQ(node.Ask({"read:key"}), "secret");
  node.Purge("key");
  EXPECT_FALSE(node.IsStored("secret"));
}

TEST(PrivateLifetime, WritingTheSameValueAgainKeepsNoExpiredSet) {
  for (const bool arrives : {true, false}) {
    PrivateDataNode node("brief");
    node.Write({{"key", "secret"}});
    const privatestore::SetPlace first{node.height() - 1, 0, testing::kChaincode, "brief"};
    const auto again = node.Order({{"key", "secret"}});
    if (arrives) node.Push(again);
    node.AddBlocks(3);
    EXPECT_EQ(node.channel().private_data()->reader().Read(first).value(), std::nullopt);
  }
}

}  // namespace
}  // namespace grapevine::node
