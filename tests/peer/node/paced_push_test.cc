// Backlogs and large blocks in organisations without state transfer (docs/protocol/mixed.md#pace).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "simulation/mixed_network.h"

namespace grapevine::node::paced {
namespace {

using namespace std::chrono_literals;
using simulation::CrashKind;
using simulation::MixedNetwork;
using simulation::MixedOptions;

constexpr const char* kName = MixedNetwork::kChannel;

// The first peer is the static leader. The last one's disk is slow.
MixedOptions Followers(const std::string& programs, base::Duration disk = 10ms) {
  return {.programs = programs,
          .leaders = MixedOptions::Leaders::kStatic,
          .adjust = [last = programs.size() - 1, disk](std::size_t i, simulation::NodePeerOptions& peer) {
            peer.channel.state.enabled = false;
            if (i == last) peer.host.costs.disk = disk;
          }};
}

bool CatchesUp(MixedNetwork& network, base::Duration limit) {
  return network.RunUntil([&] { return network.AllHave(network.chain_height()); }, limit);
}

std::uint64_t ProbesOf(MixedNetwork& network, std::size_t index) {
  return network.peer(index).host().metrics().CounterValue("gossip_statetransfer_answers", {{"channel", kName}});
}

TEST(PacedPush, FollowersOfBothProgramsSurviveAThousandBlocks) {
  for (const char* programs : {"gfgf", "gg"}) {
    MixedNetwork network(1, Followers(programs));
    ASSERT_TRUE(network.Settle());
    network.Order(1000);
    EXPECT_TRUE(CatchesUp(network, 15s)) << programs;
  }
}

TEST(PacedPush, ABacklogThatArrivesSlowlyIsPacedToo) {
  MixedNetwork network(1, Followers("gf", 1s));
  ASSERT_TRUE(network.Settle());
  network.network().SetLink(network.orderer_host(0), network.peer(0).host(), {.bytes_per_second = 400'000});
  network.SetOrdererReachable(0, false);
  network.Order(150, 5000);
  network.SetOrdererReachable(0, true);
  EXPECT_TRUE(CatchesUp(network, 3min));
}

TEST(PacedPush, SteadyTrafficAfterABacklogWaitsForNoFollower) {
  MixedNetwork network(1, Followers("gff", 300us));
  ASSERT_TRUE(network.Settle());
  network.Order(100);
  network.Measure(250, 200, 20ms);
  const std::uint64_t probes = ProbesOf(network, 1);
  EXPECT_GT(probes, 0U);
  network.peer(2).Crash(CrashKind::kMachine);
  EXPECT_LE(network.Measure(100, 200, 20ms).longest, 5ms);
  EXPECT_EQ(ProbesOf(network, 1), probes);
}

TEST(PacedPush, AFalseHeightSlowsNoOtherFollower) {
  for (const std::uint64_t claim : {std::uint64_t{1}, std::uint64_t{UINT64_MAX}}) {
    MixedNetwork network(1, Followers("gff", 300us));
    ASSERT_TRUE(network.Settle());
    network.peer(1).gossip().UpdateLedgerHeight(kName, 1, claim);
    network.peer(1).OnBlock([claim](simulation::NodePeer& liar, const std::string&, std::uint64_t number) {
      liar.gossip().UpdateLedgerHeight(kName, number + 1, claim);
    });
    network.RunFor(5s);
    network.Order(100);
    network.RunFor(300ms);
    EXPECT_EQ(network.height(2), network.chain_height()) << claim;
  }
}

TEST(PacedPush, AFollowerThatDiesIsGivenUp) {
  for (const bool dies_first : {true, false}) {
    MixedNetwork network(1, Followers("gff", 300us));
    ASSERT_TRUE(network.Settle());
    network.Order(100);
    if (!dies_first) network.RunFor(50ms);
    network.peer(1).Crash(CrashKind::kMachine);
    EXPECT_TRUE(CatchesUp(network, dies_first ? 3s : 9s));
  }
}

TEST(PacedPush, AFollowerThatCreepsHoldsOthersBackForTwoMinutesAtMost) {
  MixedNetwork network(1, Followers("gff", 1500ms));
  ASSERT_TRUE(network.Settle());
  network.Order(500);
  network.RunFor(110s);
  EXPECT_LT(network.height(1), network.chain_height());
  network.RunFor(15s);
  EXPECT_EQ(network.height(1), network.chain_height());
}

TEST(PacedPush, ALeaderThatRestartsContinuesWhereItsFollowersAre) {
  MixedNetwork network(1, Followers("gf", 100ms));
  ASSERT_TRUE(network.Settle());
  network.Order(150);
  network.RunFor(500ms);
  ASSERT_LT(network.height(1) + 50, network.height(0));
  network.peer(0).Crash(CrashKind::kProcess);
  network.Order(50);
  network.RunFor(5s);
  ASSERT_TRUE(network.peer(0).Restart());
  EXPECT_TRUE(CatchesUp(network, 1min));
}

TEST(PacedPush, ARescueIsFastAndNamesAFabricPeerUntilItRestarts) {
  MixedNetwork network(1, {.programs = "gff", .leaders = MixedOptions::Leaders::kAll, .rescue = true});
  ASSERT_TRUE(network.Settle());
  const Channel& rescuer = *network.peer(0).Find(kName);
  network.SetOrdererReachable(1, false);
  network.Order(200);
  ASSERT_TRUE(CatchesUp(network, 10s));
  network.SetOrdererReachable(1, true);
  network.RunFor(130s);
  EXPECT_THAT(rescuer.rescue_trouble(), ::testing::HasSubstr(": " + network.peer(1).endpoint() + ";"));
  network.peer(1).Crash(CrashKind::kProcess);
  ASSERT_TRUE(network.peer(1).Restart());
  EXPECT_TRUE(network.RunUntil([&] { return rescuer.rescue_trouble().empty(); }, 30s));
}

TEST(MixedAnnouncements, APeerGetsOneCopyOfALargeBlockFromOtherSponsors) {
  constexpr std::size_t kBytes = 1'100'000;
  for (const std::string programs : {"gggf", "gggggggggff", "fggggggggggf"}) {
    std::map<std::uint32_t, std::size_t> received;  // It has the sponsors' hosts.
    MixedNetwork network(1, Followers(programs, 300us));
    for (std::size_t i = 0; i < programs.size(); ++i) {
      if (programs[i] == 'g') received[network.peer(i).host().id()] = 0;
    }
    ASSERT_TRUE(network.Settle());
    network.network().Observe([&](const auto& from, const auto& to, const base::Bytes& message, bool) {
      if (received.contains(from.id()) && received.contains(to.id())) received[to.id()] += message.size();
    });
    for (int block = 0; block < 4; ++block) {
      EXPECT_LE(network.Measure(1, kBytes, 1s).longest, 150ms) << programs;
      for (auto& [host, bytes] : received) EXPECT_LE(std::exchange(bytes, 0), kBytes * 6 / 5) << programs;
    }
  }
}

// Ten models of Fabric miss 23 of these pushes.
TEST(MixedFabricLeader, OneSponsorEndsMostMissedPushes) {
  MixedNetwork network(1, {.programs = "fgffffffff", .leaders = MixedOptions::Leaders::kStatic});
  ASSERT_TRUE(network.Settle());
  EXPECT_LE(network.Measure(100, 200, 100ms).missed, 10U);
}

}  // namespace
}  // namespace grapevine::node::paced
