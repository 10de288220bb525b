// Whole peers whose elected leader reaches no orderer, because it is cut off or because the orderers are down.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "simulation/peer_network.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class CutOffLeaderTest : public ::testing::Test {
 protected:
  void Start(simulation::PeerNetworkOptions options) {
    orderers_ = options.orderers;
    net_.emplace(1, std::move(options));
    net_->StartAll();
    net_->RunFor(30s);
    leader_ = net_->Leaders(0).at(0);
  }
  // A closed path loses all packets.
  void SetPath(std::size_t peer, std::size_t orderer, bool is_open) {
    net_->network().SetPath(net_->peer(peer).host(), net_->orderer_host(orderer), is_open);
    net_->network().SetPath(net_->orderer_host(orderer), net_->peer(peer).host(), is_open);
  }
  void SetPaths(std::size_t peer, bool is_open) {
    for (std::size_t orderer = 0; orderer < orderers_; ++orderer) SetPath(peer, orderer, is_open);
  }
  void SetOutage(bool is_down, bool is_silent) {
    for (std::size_t peer = 0; peer < net_->size(); ++peer) {
      if (is_silent) SetPaths(peer, !is_down);
      for (std::size_t orderer = 0; !is_silent && orderer < orderers_; ++orderer) {
        net_->orderer_host(orderer).SetListening(!is_down);
        if (is_down) net_->network().ResetConnections(net_->peer(peer).host(), net_->orderer_host(orderer));
      }
    }
  }
  bool AllGetANewBlockWithin(base::Duration limit) {
    net_->Order();
    return net_->RunUntil([&] { return net_->AllHave(net_->chain_height()); }, limit);
  }
  bool KeepsItsLeaderFor(base::Duration time) {
    return !net_->RunUntil([&] { return net_->Leaders(0) != std::vector{leader_}; }, time);
  }

  std::optional<simulation::PeerNetwork> net_;
  std::size_t orderers_ = 0;
  std::size_t leader_ = 0;
};

TEST_F(CutOffLeaderTest, FollowersWaitAtMostTwentySecondsInABusyOrAnIdleChannel) {
  for (const auto& [orderers, consensus] : {std::pair(1U, "etcdraft"), {3U, "etcdraft"}, {4U, "BFT"}}) {
    for (const base::Duration idle : {0s, 101s}) {
      SCOPED_TRACE(fmt::format("{} orderers, idle for {} s", orderers, idle / 1s));
      Start({.orderers = orderers, .consensus_type = consensus});
      ASSERT_TRUE(AllGetANewBlockWithin(10s));
      net_->RunFor(idle);
      SetPaths(leader_, false);
      net_->Order();
      EXPECT_TRUE(net_->RunUntil(
          [&] {
            return net_->height((leader_ + 1) % 3) == net_->chain_height() ||
                   net_->height((leader_ + 2) % 3) == net_->chain_height();
          },
          20s));
      ASSERT_THAT(net_->Leaders(0), ::testing::ElementsAre(::testing::Ne(leader_)));
      SetPaths(std::exchange(leader_, net_->Leaders(0).at(0)), true);
      EXPECT_TRUE(KeepsItsLeaderFor(20s));
      EXPECT_TRUE(net_->AllHave(net_->chain_height()));
    }
  }
}

TEST_F(CutOffLeaderTest, OnlyAFollowerThatGetsBlocksFromAnOrdererTakesOver) {
  for (const std::size_t good : {1U, 2U}) {
    Start({});
    SetPaths(leader_, false);
    SetPaths((leader_ + 3 - good) % 3, false);
    EXPECT_TRUE(AllGetANewBlockWithin(20s));
    EXPECT_THAT(net_->Leaders(0), ::testing::ElementsAre((leader_ + good) % 3));
  }
  Start({});
  SetPaths(leader_, false);
  net_->orderer(0).Behave({.status = delivery::DeliverStatus::kForbidden});
  EXPECT_TRUE(KeepsItsLeaderFor(30s));
}

TEST_F(CutOffLeaderTest, ALeaderThatReachesOneOrdererStays) {
  Start({.orderers = 3});
  for (std::size_t good = 0; good < 3; ++good) {
    for (std::size_t orderer = 0; orderer < 3; ++orderer) SetPath(leader_, orderer, orderer == good);
    EXPECT_TRUE(KeepsItsLeaderFor(22s)) << good;
    EXPECT_TRUE(AllGetANewBlockWithin(15s)) << good;
  }
}

// The offer to all followers comes only after 30 s. The outages end at different moments of the peers' attempts.
TEST_F(CutOffLeaderTest, AShortOutageOfTheOrderersChangesNoLeader) {
  for (const bool is_silent : {false, true}) {
    Start({.orderers = 2});
    for (base::Duration outage = 4s; outage < 21s; outage += 1700ms) {
      SCOPED_TRACE(fmt::format("silent: {}, for {} ms", is_silent, outage / 1ms));
      SetOutage(true, is_silent);
      ASSERT_TRUE(KeepsItsLeaderFor(outage));
      SetOutage(false, is_silent);
      net_->Order();
      ASSERT_TRUE(KeepsItsLeaderFor(20s));
      ASSERT_TRUE(net_->AllHave(net_->chain_height()));
    }
  }
}

TEST_F(CutOffLeaderTest, FabricsFollowersStillGetTheLaterOffer) {
  Start({.peers = {1},
         .adjust = [](std::size_t index, simulation::NodePeerOptions& peer) { peer.is_fabric = index > 0; }});
  const std::size_t fabric = net_->AddPeer(0);
  net_->Start(fabric);
  net_->RunFor(1min);
  ASSERT_FALSE(net_->peer(fabric).Leads("mychannel"));
  net_->network().SetDialable(net_->peer(leader_).host(), net_->orderer_host(0), false);
  net_->network().ResetConnections(net_->peer(leader_).host(), net_->orderer_host(0));
  net_->RunFor(1s);  // A block could still overtake the reset.
  EXPECT_TRUE(AllGetANewBlockWithin(70s));
  EXPECT_TRUE(net_->peer(fabric).Leads("mychannel"));
}

}  // namespace
}  // namespace grapevine::node
