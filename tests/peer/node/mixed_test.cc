// Organisations with Grapevine's peers and models of Fabric's (docs/protocol/mixed.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "channel/marks.h"
#include "simulation/mixed_network.h"

namespace grapevine::node::mixed {
namespace {

using namespace std::chrono_literals;
using simulation::CrashKind;
using simulation::MixedFigures;
using simulation::MixedNetwork;
using simulation::NodePeerOptions;
using enum simulation::MixedOptions::Leaders;

constexpr const char* kName = MixedNetwork::kChannel;

void ClaimRoles(simulation::NodePeer& peer, std::uint8_t roles) {
  peer.gossip().FindChannel(kName)->state_infos().SetRole(roles, true);
}

// Ten real peers of Fabric 3.1.5 missed 27 of 900 deliveries.
TEST(MixedModel, MissesAboutAsManyBlocksAsRealPeers) {
  MixedNetwork network(1, {.programs = "ffffffffff", .leaders = kStatic});
  ASSERT_TRUE(network.Settle());
  EXPECT_NEAR(static_cast<double>(network.Measure(100, 200, 200ms).missed), 27.0, 27.0 / 2);
  EXPECT_TRUE(network.AllHave(network.chain_height()));
}

TEST(MixedPush, ReachesEveryPeerInEveryMix) {
  for (const char* programs : {"gfffffffff", "fgfgfgfgfg", "fggggggggg", "ugguuuu"}) {
    SCOPED_TRACE(programs);
    MixedNetwork network(1, {.programs = programs});
    ASSERT_TRUE(network.Settle());
    const MixedFigures figures = network.Measure(40, 20'000, 100ms);
    EXPECT_EQ(figures.missed, 0U);
    EXPECT_LE(figures.p99, 50ms);
    EXPECT_LE(figures.copies, 4);
  }
}

// A sponsor cannot push a block that Fabric's push has not brought it.
TEST(MixedPush, ASingleFollowerPreventsMostOfFabricsMisses) {
  const auto count_misses = [](const char* programs) {
    MixedNetwork network(1, {.programs = programs});
    EXPECT_TRUE(network.Settle());
    return network.Measure(100, 200, 100ms).missed;
  };
  EXPECT_LT(2 * count_misses("fgffffffff"), count_misses("ffffffffff"));
}

TEST(MixedPush, ABlockOfAStaticFabricLeaderEntersTheTrees) {
  MixedNetwork network(1, {.programs = "ffgggggggg", .leaders = kStatic});
  ASSERT_TRUE(network.Settle());
  EXPECT_EQ(network.Measure(40, 200, 100ms).missed, 0U);
  EXPECT_EQ(network.orderer(0).streams(), 1U);
}

TEST(MixedPush, APeerThatOnlyClaimsToSponsorKeepsNoBlockFromOthers) {
  MixedNetwork network(1, {.programs = "guggffff", .leaders = kStatic});
  ASSERT_TRUE(network.Settle());
  ClaimRoles(network.peer(1), channel::kSponsorRole);
  network.RunFor(10s);
  network.peer(1).host().executor().Pause();
  for (int block = 0; block < 40; ++block) {
    network.Order(1);
    network.RunFor(100ms);
    for (std::size_t i = 2; i < network.size(); ++i) ASSERT_EQ(network.height(i), network.chain_height());
  }
}

// The uplink carries five copies of each block, and there are eleven Fabric peers.
TEST(MixedPush, DoesNotFloodAThinLink) {
  for (const base::Duration latency : {2ms, 50ms}) {
    MixedNetwork network(1, {.programs = "gfffffffffff", .leaders = kStatic});
    network.network().AddSite({&network.peer(0).host()}, {.upload = 250'000, .latency = latency});
    ASSERT_TRUE(network.Settle());
    network.Measure(12, 100'000, 2s);
    EXPECT_LE(network.PushedBy(0), 12U * 4);
    EXPECT_TRUE(network.AllHave(network.chain_height()));
  }
}

TEST(MixedPush, UsesAFarLinkThatIsWide) {
  MixedNetwork network(1, {.programs = "gffffffff", .leaders = kStatic});
  network.network().AddSite({&network.peer(0).host()}, {.upload = 100'000'000, .latency = 20ms, .queue = 10ms});
  ASSERT_TRUE(network.Settle());
  network.Measure(3, 100'000, 1s);
  network.Measure(3, 100'000, 1s);
  EXPECT_EQ(network.PushedBy(0), 3U * 8);
}

// Returns Fabric's peers and one of Grapevine's, whose PKI-ID is smaller than the leader's, or greater.
std::string MixWithStandby(bool is_smaller) {
  MixedNetwork network(1, {.programs = std::string(30, 'f')});
  std::size_t index = 1;
  while (index < network.size() && (network.peer(index).pki_id() < network.peer(0).pki_id()) != is_smaller) ++index;
  EXPECT_LT(index, network.size());
  return std::string(index, 'f') + "gf";
}

TEST(MixedStandby, TakesOverFromALeaderThatHasEndedAndPullsNothingBefore) {
  for (const std::string& programs : {MixWithStandby(/*is_smaller=*/true), std::string("gfg")}) {
    SCOPED_TRACE(programs);
    MixedNetwork network(1, {.programs = programs});
    ASSERT_TRUE(network.Settle());
    EXPECT_EQ(network.orderer(0).streams(), 1U);
    network.peer(0).Crash(CrashKind::kProcess);
    EXPECT_LE(network.Measure(30, 200, 1s).longest, 700ms);
    EXPECT_EQ(network.Leaders(0).size(), 1U);
    EXPECT_EQ(network.orderer(0).streams(), 1U);
  }
}

TEST(MixedStandby, LeavesAFabricLeaderThatWouldNotStepDownToTheElection) {
  MixedNetwork network(1, {.programs = MixWithStandby(/*is_smaller=*/false)});
  ASSERT_TRUE(network.Settle());
  network.peer(0).Crash(CrashKind::kProcess);
  EXPECT_FALSE(network.RunUntil([&] { return network.OneLeaderEach(); }, 3s));
  EXPECT_TRUE(network.RunUntil([&] { return network.OneLeaderEach(); }, 22s));
}

TEST(MixedElection, ASilentFabricLeaderThatWouldLeadOnGetsFabricsTime) {
  const std::string programs = MixWithStandby(/*is_smaller=*/false);
  MixedNetwork network(1, {.programs = programs});
  ASSERT_TRUE(network.Settle());
  network.peer(0).Crash(CrashKind::kMachine);
  EXPECT_FALSE(network.RunUntil([&] { return network.Pulls(programs.find('g')); }, 15s));
  EXPECT_TRUE(network.RunUntil([&] { return network.OneLeaderEach(); }, 12s));
}

TEST(MixedStandby, WithoutItBlocksPauseWhenTheLeaderEnds) {
  const auto off = [](std::size_t, NodePeerOptions& peer) { peer.channel.election.standby_delivery = false; };
  MixedNetwork network(1, {.programs = "ggf", .adjust = off});
  ASSERT_TRUE(network.Settle());
  EXPECT_FALSE(network.Pulls(1));
  network.peer(0).Crash(CrashKind::kProcess);
  EXPECT_GT(network.Measure(1).longest, 1s);
}

TEST(MixedStandby, ABrokenConnectionAloneDeposesNoLeader) {
  for (const bool is_dialable : {true, false}) {
    SCOPED_TRACE(is_dialable);
    MixedNetwork network(1, {.programs = "ggf"});
    simulation::Host& leader = network.peer(0).host();
    simulation::Host& standby = network.peer(1).host();
    ASSERT_TRUE(network.Settle());
    network.network().SetDialable(standby, leader, is_dialable);
    int takeovers = 0;
    for (int i = 0; i < 5; ++i) {
      const bool has_led = network.Pulls(1);
      network.network().ResetConnections(standby, leader);
      if (!has_led && network.RunUntil([&] { return network.Pulls(1); }, 2s)) ++takeovers;
      network.RunFor(20s);
    }
    // A new firewall looks like the leader's end, but only once.
    EXPECT_LE(takeovers, is_dialable ? 0 : 1);
  }
}

TEST(MixedStandby, TakesOverFromAStoppingLeader) {
  MixedNetwork network(1, {.programs = "gfg"});
  ASSERT_TRUE(network.Settle());
  network.peer(0).Drain([] {});
  EXPECT_LE(network.Measure(50, 200).longest, 200ms);
  EXPECT_FALSE(network.peer(0).running());
}

TEST(MixedStandby, ALeaderOfFabricsPeersStopsAtOnce) {
  MixedNetwork network(1, {.programs = "gff"});
  ASSERT_TRUE(network.Settle());
  network.peer(0).Drain([] {});
  EXPECT_TRUE(network.RunUntil([&] { return !network.peer(0).running(); }, 3s));
  EXPECT_TRUE(network.RunUntil([&] { return network.OneLeaderEach(); }, 25s));
}

TEST(MixedStandby, ALeaderThatHasResignedStopsPullingBeforeAFabricPeerStarts) {
  MixedNetwork network(1, {.programs = "gf"});
  ASSERT_TRUE(network.Settle());
  ASSERT_TRUE(network.peer(0).Find(kName)->Resign());
  ASSERT_TRUE(network.RunUntil([&] { return !network.Pulls(0); }, 21s));
  EXPECT_FALSE(network.RunUntil([&] { return network.Pulls(1); }, 4s));
  EXPECT_TRUE(network.RunUntil([&] { return network.Pulls(1); }, 2s));
}

TEST(MixedRescue, PeersWithoutOrderersGetBlocksFromTheirSiblings) {
  for (const char* programs : {"ffgff", "ggf"}) {
    SCOPED_TRACE(programs);
    MixedNetwork network(1, {.programs = programs, .leaders = kAll, .rescue = true});
    ASSERT_TRUE(network.Settle());
    EXPECT_EQ(network.Measure(30, 200).copies, 0);
    for (const std::size_t i : {0, 1}) network.SetOrdererReachable(i, false);
    EXPECT_LE(network.Measure(60, 200).longest, 15s);
  }
}

TEST(MixedRescue, LastsAsLongAsTheFault) {
  MixedNetwork network(1, {.programs = "fg", .leaders = kAll, .rescue = true});
  ASSERT_TRUE(network.Settle());
  network.SetOrdererReachable(0, false);
  EXPECT_LE(network.Measure(80, 200, 2s).longest, 15s);
  network.SetOrdererReachable(0, true);
  network.RunFor(2min);
  EXPECT_EQ(network.Measure(10, 200).copies, 0);
}

TEST(MixedRescue, NeedsTheSettingWhichTheStatusNames) {
  MixedNetwork network(1, {.programs = "gg", .leaders = kAll});
  ASSERT_TRUE(network.Settle());
  network.SetOrdererReachable(0, false);
  network.Measure(20, 200);
  EXPECT_EQ(network.height(0), 1U);
  EXPECT_THAT(network.peer(0).Find(kName)->status().supply.trouble, ::testing::HasSubstr("grapevine.gossip.rescue"));
}

// The sibling's false height makes the first peer fetch, but only the other organisation has the blocks.
TEST(MixedRescue, StaysWithinTheOrganization) {
  MixedNetwork network(1, {.programs = "gf", .leaders = kAll, .rescue = true, .foreign_peers = 1});
  ASSERT_TRUE(network.Settle());
  for (const std::size_t i : {0, 1}) network.SetOrdererReachable(i, false);
  network.peer(1).gossip().UpdateLedgerHeight(kName, 1, UINT64_MAX);
  EXPECT_EQ(network.Measure(5, 200).copies, 0);
  EXPECT_EQ(network.height(0), 1U);
  EXPECT_EQ(network.height(2), 6U);
}

TEST(MixedRescue, APeerThatHasLeftGetsNothing) {
  MixedNetwork network(1, {.programs = "gf", .leaders = kAll, .rescue = true});
  ASSERT_TRUE(network.Settle());
  network.peer(1).Leave(kName);
  EXPECT_EQ(network.Measure(5, 200).copies, 0);
}

TEST(MixedRescue, FalseHeightsAndRolesCostLittleAndStopNoRescue) {
  for (const int step : {0, 1}) {  // The false height stands still, or creeps.
    MixedNetwork network(1, {.programs = "gfff", .leaders = kAll, .rescue = true});
    ASSERT_TRUE(network.Settle());
    ClaimRoles(network.peer(3), channel::kRescueRole);
    network.peer(2).OnBlock([step](simulation::NodePeer& liar, const std::string&, std::uint64_t number) {
      liar.gossip().UpdateLedgerHeight(kName, number + 1, 1 + step * (number < 20 ? 0 : number / 4 - 4));
    });
    network.Measure(40, 200, 1s);
    network.SetOrdererReachable(1, false);
    network.Measure(80, 200, 1s);
    EXPECT_EQ(network.height(1), network.chain_height()) << step;
    EXPECT_LE(network.PushedBy(0), 3 * network.chain_height()) << step;
  }
}

}  // namespace
}  // namespace grapevine::node::mixed
