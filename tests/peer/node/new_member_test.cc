// A peer whose validation is behind gives old private data to a new member, unless that membership may have ended.
#include <gtest/gtest.h>

#include "node/private_data_node.h"
#include "privatedata/custody_peers.h"

namespace grapevine::node {
namespace {

TEST(NewCollectionMember, IsServedUntilAStoredBlockMayChangeTheCollection) {
  PrivateDataNode node("plain");
  const auto define = [&](std::uint64_t members) {
    testnet::Invocation definition =
        testnet::CommitDefinition(testing::kChaincode, {}, custody::CollectionsOf(members));
    definition.results = custody::DefinitionResults(members);
    node.Store(node.blocks.Invoke({definition}));
    node.RunFor(100ms);
  };
  define(0b01);
  wire::PrivateDataDigest digest = testing::DigestOf("", node.height(), 0);
  digest.collection = node.collection;
  node.Write({{"key", "value"}});
  const testnet::Organization& second = node.network.organizations()[1];
  ServingNode::OtherPeer& member = node.AddPeer(second, second.nodes[0]);
  const auto is_served = [&] {
    node.Send(member, wire::PrivateDataRequest{{digest}});
    node.RunFor(1s);
    return !std::exchange(member.sets, {}).empty();
  };
  EXPECT_FALSE(is_served());
  define(0b11);
  node.HoldValidation();
  node.AddBlocks(2);
  EXPECT_TRUE(is_served());
  define(0b01);
  EXPECT_FALSE(is_served());
  node.Rejoin(/*rebuilds_to=*/node.height() - 1);
  EXPECT_FALSE(is_served());
}

}  // namespace
}  // namespace grapevine::node
