// The status names the keys that can strand a Fabric sibling.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/judging_peer.h"

namespace grapevine::app {
namespace {

class SiblingWarningsTest : public JudgingPeer {
 protected:
  // Returns the status of a static leader beside one sibling.
  std::string StatusBesideSibling(bool pushes, bool is_fabric) {
    auto own = world_.Options(0, 0, "peer");
    own.configuration.election.org_leader = true;
    own.configuration.deliver.block_gossip_enabled = pushes;
    peer_ = world_.Start(std::move(own));
    admin_ = AdminService::Listen(world_.manual_time, *peer_, Socket(), "1.2.3").value();
    auto other = world_.Options(0, 1, "sibling");
    other.configuration.gossip.bootstrap = {peer_->endpoint()};
    other.hooks.node_config = [is_fabric](node::NodeConfig& config) { config.gossip.models_fabric = is_fabric; };
    const auto sibling = world_.Start(std::move(other));
    EXPECT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    EXPECT_TRUE(world_.Join(*sibling, world_.blocks.genesis()));
    EXPECT_TRUE(world_.AdvanceUntil([&] { return !peer_->node()->gossip().PeersOfChannel("mychannel").empty(); }));
    return Run({"node", "status"}).out;
  }
};

TEST_F(SiblingWarningsTest, ALeaderThatPushesNamesTheFabricPeerAndTheKey) {
  EXPECT_THAT(StatusBesideSibling(/*pushes=*/true, /*is_fabric=*/true),
              ::testing::ContainsRegex("Fabric's 127.0.0.1:[0-9]+: peer.deliveryclient.blockGossipEnabled = true"));
}

TEST_F(SiblingWarningsTest, ALeaderThatDoesNotPushHasNone) {
  EXPECT_FALSE(StatusBesideSibling(/*pushes=*/false, /*is_fabric=*/true).contains("strand"));
}

TEST_F(SiblingWarningsTest, GrapevinesPeersCauseNone) {
  EXPECT_FALSE(StatusBesideSibling(/*pushes=*/true, /*is_fabric=*/false).contains("strand"));
}

}  // namespace
}  // namespace grapevine::app
