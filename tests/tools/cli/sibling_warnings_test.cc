// The status names the keys that can strand a Fabric sibling.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/stalled_siblings.h"
#include "cli/validating_peer.h"

namespace grapevine::tools {
namespace {

class SiblingWarningsTest : public ValidatingPeer {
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
    other.configuration.state.enabled = false;
    sibling_ = world_.Start(std::move(other));
    EXPECT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    EXPECT_TRUE(world_.Join(*sibling_, world_.blocks.genesis()));
    EXPECT_TRUE(world_.AdvanceUntil([&] { return !peer_->node()->gossip().PeersOfChannel("mychannel").empty(); }));
    return Run({"node", "status"}).out;
  }

  std::unique_ptr<runtime::RealPeer> sibling_;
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

TEST_F(SiblingWarningsTest, AFollowerWithoutBlocksIsNamedWithTheKeyUntilItHasThem) {
  StatusBesideSibling(/*pushes=*/false, /*is_fabric=*/true);
  test::WarningsKept log;
  StalledSiblings stalled(world_.manual_time, *peer_, base::Logger(&log, "test"));
  admin_->ShowStalled(stalled);
  const std::string block = world_.blocks.Next();
  world_.Offer(*peer_, 1, block);
  EXPECT_TRUE(world_.AdvanceUntil([&] { return !log.lines.empty(); }));
  const auto names_key = ::testing::ContainsRegex("stays at height 1.*peer.deliveryclient.blockGossipEnabled");
  EXPECT_THAT(Run({"node", "status"}).out, names_key);
  world_.Offer(*sibling_, 1, block);
  EXPECT_TRUE(world_.AdvanceUntil([&] { return stalled.Warnings("mychannel").empty(); }));
  EXPECT_THAT(log.lines, ::testing::ElementsAre(names_key));
  admin_.reset();
}

}  // namespace
}  // namespace grapevine::tools
