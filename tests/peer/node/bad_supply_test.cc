// Whole peers whose supply of blocks is bad: what they do, and what they tell the operator.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "simulation/peer_network.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class BadSupplyTest : public ::testing::Test {
 protected:
  void Start(simulation::PeerNetworkOptions options = {}) {
    net_.emplace(1, std::move(options));
    net_->StartAll();
    net_->RunFor(30s);
  }
  void StartStaticLeaders() {
    ChannelSettings config;
    config.election.org_leader = true;
    config.state.enabled = false;
    config.deliver.block_gossip_enabled = false;
    Start({.peers = {2}, .channel = config});
  }
  void SetReachesOrderer(std::size_t peer, bool reaches) {
    net_->network().SetDialable(net_->peer(peer).host(), net_->orderer_host(0), reaches);
    net_->network().ResetConnections(net_->peer(peer).host(), net_->orderer_host(0));
  }
  void Throttle(std::size_t peer) {
    net_->network().SetLink(net_->orderer_host(0), net_->peer(peer).host(), {.bytes_per_second = 10'500});
  }
  bool AllCatchUpWithin(base::Duration limit) {
    return net_->RunUntil([&] { return net_->AllHave(net_->chain_height()); }, limit);
  }
  SupplyStatus SupplyOf(std::size_t peer) { return net_->peer(peer).Find("mychannel")->status().supply; }
  std::int64_t GaugeOf(std::size_t peer, const std::string& name) {
    return net_->peer(peer).host().metrics().GetGauge(name, "", {{"channel", "mychannel"}}).value();
  }

  std::optional<simulation::PeerNetwork> net_;
};

TEST_F(BadSupplyTest, TheLeadershipGoesToTheOnlyPeerWithOrderers) {
  for (std::size_t good = 0; good < 3; ++good) {
    Start();
    SetReachesOrderer((good + 1) % 3, false);
    SetReachesOrderer((good + 2) % 3, false);
    net_->Order();
    EXPECT_TRUE(AllCatchUpWithin(100s));
    EXPECT_THAT(net_->Leaders(0), ::testing::ElementsAre(good));
  }
}

TEST_F(BadSupplyTest, AnOutageOfAllOrderersNeverLeavesThePeersWithoutALeader) {
  Start();
  for (std::size_t peer = 0; peer < 3; ++peer) SetReachesOrderer(peer, false);
  net_->Order();
  EXPECT_FALSE(net_->RunUntil([&] { return net_->Leaders(0).empty(); }, 5min));
  SetReachesOrderer((net_->Leaders(0).at(0) + 1) % 3, true);
  EXPECT_TRUE(AllCatchUpWithin(150s));
}

TEST_F(BadSupplyTest, ALeaderThatIsTooSlowHandsOver) {
  Start();
  const std::size_t slow = net_->Leaders(0).at(0);
  Throttle(slow);
  for (int i = 0; i < 60; ++i) {
    net_->Order(1, 20'000);
    net_->RunFor(1s);
  }
  EXPECT_TRUE(AllCatchUpWithin(10s));
  EXPECT_THAT(net_->Leaders(0), ::testing::ElementsAre(::testing::Ne(slow)));
}

TEST_F(BadSupplyTest, ALeaderWithASlowProcessorHandsOverForGood) {
  Start();
  const std::size_t slow = net_->Leaders(0).at(0);
  net_->peer(slow).host().SetReadInterval(1200ms);
  for (int second = 0; second < 500; ++second) {
    net_->Order();
    net_->RunFor(1s);
    ASSERT_LE(net_->chain_height() - net_->height((slow + 1) % 3), second < 240 ? 40U : 0U) << second;
  }
}

// In the first case only the leader can notice it, and in the second only its followers.
TEST_F(BadSupplyTest, OneLateBlockReplacesALeaderForGood) {
  for (const bool is_download_slow : {true, false}) {
    SCOPED_TRACE(is_download_slow);
    Start();
    const std::size_t slow = net_->Leaders(0).at(0);
    const std::uint64_t rate = is_download_slow ? 10'000 : 20'000;
    net_->network().AddSite({&net_->peer(slow).host()}, {.download = is_download_slow ? rate : 100 * rate,
                                                         .upload = is_download_slow ? 100 * rate : rate});
    for (int i = 0; i < 3; ++i) {
      net_->Order(1, 250'000);
      net_->RunFor(1s);
      if (i > 0) {
        EXPECT_EQ(net_->height((slow + 1) % 3), net_->chain_height());
      }
      net_->RunFor(2min);
      EXPECT_THAT(net_->Leaders(0), ::testing::ElementsAre(::testing::Ne(slow)));
    }
  }
}

TEST_F(BadSupplyTest, AFollowerBehindASlowLineDoesNotTakeOver) {
  for (const std::size_t peers : {2U, 3U}) {
    Start({.peers = {peers}});
    const std::size_t leader = net_->Leaders(0).at(0);
    net_->network().AddSite({&net_->peer((leader + 1) % peers).host()}, {.download = 20'000, .upload = 20'000});
    net_->Order(1, 1'000'000);
    EXPECT_FALSE(net_->RunUntil([&] { return net_->Leaders(0) != std::vector{leader}; }, 90s)) << peers;
    EXPECT_TRUE(net_->AllHave(net_->chain_height()));
  }
}

TEST_F(BadSupplyTest, APushIsAnsweredThoughItsReceiverLosesATrial) {
  ChannelSettings config;
  config.election.org_leader = true;
  config.state.enabled = true;
  config.deliver.block_gossip_enabled = false;
  Start({.peers = {3}, .channel = config});
  SetReachesOrderer(2, false);
  net_->network().AddSite({&net_->peer(2).host()}, {.download = 20'000, .upload = 20'000, .latency = 20ms});
  comm::Comm& comm = net_->peer(2).gossip().comm();
  net_->Order(1, 2'000'000);
  ASSERT_TRUE(net_->RunUntil([&] { return comm.Arrivals().size() == 2; }, 1min));
  const wire::PkiId challenger = std::ranges::max(comm.Arrivals(), {}, &comm::Arrival::since).peer;
  net_->RunFor(2s);
  std::vector<comm::AckResult> results;
  const base::Handle push =
      comm.SendWithAck(wire::NewMessage(wire::PrivateDataMessage{.tx_id = "tx"}, "mychannel"), 3s, 1,
                       {net_->peer(2).gossip().membership().Find(challenger)->remote()},
                       [&](std::vector<comm::AckResult> answers) { results = std::move(answers); });
  ASSERT_TRUE(net_->RunUntil([&] { return !results.empty(); }, 10s));
  ASSERT_FALSE(results[0].outcome);
  EXPECT_THAT(results[0].outcome.error().message, ::testing::HasSubstr("set is empty")) << "the receiver's own words";
  EXPECT_EQ(comm.Arrivals().size(), 1U);
}

TEST_F(BadSupplyTest, APeerThatIsCutOffSaysSoAndDialsOften) {
  StartStaticLeaders();
  SetReachesOrderer(1, false);
  net_->RunFor(10min);
  EXPECT_EQ(SupplyOf(1).trouble, "") << "no block is missing";
  net_->Order(3);
  net_->RunFor(45s);
  EXPECT_THAT(SupplyOf(1).trouble,
              ::testing::ContainsRegex("height 1 of 4 for .* s; no orderer delivers.*cannot connect"));
  EXPECT_EQ(GaugeOf(1, "grapevine_supply_stalled"), 1);
  EXPECT_EQ(GaugeOf(1, "grapevine_supply_blocks_behind"), 3);
  SetReachesOrderer(1, true);
  EXPECT_TRUE(AllCatchUpWithin(15s));
  net_->RunFor(2s);
  EXPECT_EQ(SupplyOf(1).trouble, "");
  EXPECT_EQ(GaugeOf(1, "grapevine_supply_stalled"), 0);
}

TEST_F(BadSupplyTest, ARefusalByAllOrderersNamesTheirMaintenanceFirst) {
  StartStaticLeaders();
  net_->orderer(0).Behave({.status = delivery::DeliverStatus::kForbidden});
  net_->network().ResetConnections(net_->peer(0).host(), net_->orderer_host(0));
  net_->RunFor(2s);
  EXPECT_THAT(net_->peer(0).Find("mychannel")->status().obstacle,
              ::testing::ContainsRegex("FORBIDDEN.*maintenance.*certificate"));
}

TEST_F(BadSupplyTest, TheTroubleNamesTheOrdererAndItsRate) {
  StartStaticLeaders();
  Throttle(1);
  net_->Order(1, 600'000);
  net_->RunFor(45s);
  EXPECT_THAT(SupplyOf(1).trouble, ::testing::HasSubstr(net_->orderer_host(0).endpoint() + " sends 10 kB/s"));
}

TEST_F(BadSupplyTest, AFollowerNamesThePeerThatSends) {
  Start({.peers = {2}});
  const std::size_t leader = net_->Leaders(0).at(0);
  net_->network().SetLink(net_->peer(leader).host(), net_->peer(1 - leader).host(), {.bytes_per_second = 20'000});
  net_->peer(leader).gossip().UpdateLedgerHeight("mychannel", 2);
  net_->RunFor(6s);
  net_->Order(1, 600'000);
  net_->RunFor(15s);
  EXPECT_EQ(SupplyOf(1 - leader).source, net_->peer(leader).endpoint());
  EXPECT_THAT(net_->Leaders(0), ::testing::ElementsAre(leader));
}

// The leader needs three minutes for the large block. Between the small ones, its declarations get through.
TEST_F(BadSupplyTest, AnOrdererWinsAgainstALeaderThatTrickles) {
  for (const std::size_t blocks : {1U, 50U}) {
    Start({.peers = {2}});
    const std::size_t leader = net_->Leaders(0).at(0);
    net_->network().SetLink(net_->peer(leader).host(), net_->peer(1 - leader).host(), {.bytes_per_second = 6000});
    for (std::size_t i = 0; i < blocks; ++i) {
      net_->Order(1, 1'000'000 / blocks);
      net_->RunFor(1s);
    }
    EXPECT_TRUE(AllCatchUpWithin(45s)) << blocks;
    net_->RunFor(15s);
    EXPECT_THAT(net_->Leaders(0), ::testing::Contains(1 - leader));
    EXPECT_TRUE(net_->RunUntil([&] { return net_->Leaders(0).size() == 1; }, 10min));
  }
}

// One of five peers leads from behind a line that carries a block in 2 s.
class LeaderAtASiteTest : public BadSupplyTest {
 protected:
  void SetUp() override {
    Start({.peers = {5}});
    leader_ = net_->Leaders(0).at(0);
    simulation::Host& host = net_->peer(leader_).host();
    net_->network().AddSite({&host}, {.download = 100'000, .upload = 100'000, .latency = 20ms});
    for (std::size_t i = 1; i < 5; ++i) net_->network().ResetConnections(host, Follower(i));
    net_->RunFor(20s);
  }
  simulation::Host& Follower(std::size_t i) { return net_->peer((leader_ + i) % 5).host(); }

  std::size_t leader_ = 0;
};

TEST_F(LeaderAtASiteTest, OneCopyLeavesTheSite) {
  const std::uint64_t before = net_->network().line_bytes();
  net_->Order(5, 200'000);
  EXPECT_TRUE(AllCatchUpWithin(15s));
  net_->RunFor(5s);
  EXPECT_LT(net_->network().line_bytes() - before, 2'400'000U);
}

TEST_F(LeaderAtASiteTest, AForwarderThatReadsSlowlyIsNotWaitedFor) {
  for (std::size_t i = 1; i < 5; ++i) {
    net_->network().SetLink(net_->peer(leader_).host(), Follower(i), {.bytes_per_second = 1000});
    net_->Order(1, 100'000);
    EXPECT_TRUE(AllCatchUpWithin(15s));
    net_->network().SetLink(net_->peer(leader_).host(), Follower(i), {});
  }
}

}  // namespace
}  // namespace grapevine::node
