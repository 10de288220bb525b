// An invocation sees one state, whatever private data is removed while it runs.
#include <gtest/gtest.h>

#include "node/private_data_node.h"

namespace grapevine::node {
namespace {

TEST(PrivateRemoval, ARunningInvocationKeepsValuesThatLeaveTheStoreAtOnce) {
  for (const bool is_purge : {true, false}) {
    PrivateDataNode node("brief");
    node.Write({{"key", "secret"}, {"other", "value"}});
    const auto running = node.Begin({"read:key", "range", "pause", "read:key", "range"});
    is_purge ? node.Purge("key") : node.AddBlocks(4);
    EXPECT_FALSE(node.IsStored("secret"));
    EXPECT_EQ(node.Ask({"read:key", "range"}), is_purge ? "none, 1 rows" : "none, 0 rows");
    ASSERT_EQ(node.ResultOf(running), "waits");
    node.RunFor(1s);
    EXPECT_EQ(node.ResultOf(running), "secret, 2 rows, secret, 2 rows");
  }
}

}  // namespace
}  // namespace grapevine::node
