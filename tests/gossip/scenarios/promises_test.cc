// Promises about whole nodes that are easily broken and belong to no other scenario.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "simulation/adversary.h"
#include "simulation/gossip_network.h"
#include "support/seeds.h"

namespace grapevine::scenarios {
namespace {

using namespace std::chrono_literals;
using simulation::Adversary;
using simulation::GossipNetwork;

constexpr std::size_t kSeeds = 3;

// A node has one generator, which its one executor uses: with the same seed every nonce and every choice is the same,
// and with another one it is not.
TEST(Promises, OneSeedIsOneRun) {
  const auto trace = [](std::uint64_t seed) {
    GossipNetwork network(seed, {.peers = {5, 3}});
    network.StartAll();
    network.RunFor(15s);
    network.PublishAt(0);
    network.RunFor(15s);
    return network.scheduler().trace_hash();
  };
  for (const std::uint64_t seed : testing::Seeds(kSeeds)) {
    EXPECT_EQ(trace(seed), trace(seed)) << "seed " << seed;
    EXPECT_NE(trace(seed), trace(seed + 1000)) << "seed " << seed;
  }
}

// Given a peer in two channels that sends its state infos to a node in none of them, that node passes both on to a
// third, which is in both. (By lot: on the ring a node only passes on to those whose parent it is.)
TEST(Promises, StateInfosOfSeveralUnknownChannelsAreRelayed) {
  for (const std::uint64_t seed : testing::Seeds(kSeeds)) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    simulation::GossipNetworkOptions options{.peers = {2}, .channel = ""};
    options.gossip.router.push = spreading::PushKind::kRandom;
    GossipNetwork network(seed, options);
    channel::JoinMessage join;
    join.organizations = {"Org1MSP"};
    for (const std::string channel : {"apples", "pears"}) {
      network.authority().SetReaders(channel, {"Org1MSP"});
      network.peer(1).Join(channel, join);
    }
    Adversary member(network.world(), network.authority(), "member", network.authority().Issue("Org1MSP", "member"));
    network.StartAll();
    network.RunFor(10s);
    const auto now =
        static_cast<std::uint64_t>(member.host().environment().executor.WallNow().time_since_epoch().count());
    wire::AliveMessage alive = member.Alive(now, 1);
    alive.identity = member.identity();
    member.Send(network.peer(0), member.Signed(wire::NewMessage(alive)));
    network.RunFor(5s);
    ASSERT_EQ(network.peer(1).gossip().Peers().size(), 2U);
    for (const std::string channel : {"apples", "pears"}) {
      member.Send(network.peer(0), member.Signed(wire::NewMessage(member.StateInfo(channel, now, 1, 1))));
    }
    network.RunFor(5s);
    EXPECT_EQ(network.peer(1).gossip().PeersOfChannel("apples").size(), 1U);
    EXPECT_EQ(network.peer(1).gossip().PeersOfChannel("pears").size(), 1U);
  }
}

// Given a peer that was restarted with a clock an hour behind, when its ledger grows, then the others see its height:
// what it said of itself before does not outrank what it says now.
TEST(Promises, TheHeightOfAPeerWhoseClockWentBackIsSeen) {
  for (const std::uint64_t seed : testing::Seeds(kSeeds)) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    GossipNetwork network(seed, {.peers = {4}});
    network.StartAll();
    ASSERT_TRUE(network.RunUntil([&] { return network.ViewsComplete() && network.ChannelViewsComplete(); }, 60s));
    network.PublishAt(0);
    network.RunFor(10s);
    network.peer(3).Crash(simulation::CrashKind::kProcess);
    network.peer(3).host().executor().SetWallOffset(-1h);
    network.peer(3).Restart(/*with_disk=*/true);
    network.PublishAt(0);
    const auto seen_everywhere = [&] {
      for (std::size_t i = 0; i < 3; ++i) {
        const auto* seen = network.peer(i)
                               .gossip()
                               .FindChannel(network.channel())
                               ->state_infos()
                               .Find(network.peer(3).gossip().Self().pki_id);
        if (seen == nullptr || seen->properties.ledger_height != network.chain_height()) return false;
      }
      return true;
    };
    EXPECT_TRUE(network.RunUntil(seen_everywhere, 30s));
  }
}

// Given nodes that exchange views all the time and validate every identity anew ten times a second, when one is revoked
// then it is gone at once, and the others never miss one another.
TEST(Promises, IdentitiesArePurgedWhileViewsAreExchanged) {
  for (const std::uint64_t seed : testing::Seeds(kSeeds)) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    simulation::GossipNetworkOptions options;
    options.peers = {4};
    options.gossip.membership.sync_interval = 50ms;
    GossipNetwork network(seed, options);
    network.StartAll();
    ASSERT_TRUE(network.RunUntil([&] { return network.ViewsComplete(); }, 30s));
    for (int round = 0; round < 100; ++round) {
      if (round == 20) network.authority().Revoke(network.peer(3).identity());
      for (std::size_t i = 0; i < 3; ++i) network.peer(i).gossip().SuspectPeers([] {});
      network.RunFor(100ms);
      for (std::size_t i = 0; i < 3; ++i) {
        std::set<std::size_t> expected = {0, 1, 2};
        if (round < 20) expected.insert(3);
        expected.erase(i);
        EXPECT_EQ(network.AliveAt(i), expected) << "peer " << i << " in round " << round;
      }
    }
  }
}

}  // namespace
}  // namespace grapevine::scenarios
