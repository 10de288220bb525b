// Members that are away harm neither the members that stay nor the network.
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <vector>

#include "scenarios/few_seeds.h"
#include "simulation/gossip_network.h"

namespace grapevine::scenarios {
namespace {

using namespace std::chrono_literals;
using simulation::CrashKind;

// Every second peer restarts, and so does every bootstrap and anchor peer.
TEST(AbsenceScenario, NoOtherMemberIsPresumedDeadWhenHalfOfFortyPeersRestart) {
  const std::size_t peers_each = testing::Quick() ? 2 : 10;
  simulation::GossipNetwork network(FewSeeds().front(), {.peers = std::vector<std::size_t>(4, peers_each)});
  network.StartAll();
  ASSERT_TRUE(network.RunUntil([&] { return network.ViewsComplete(); }, 2min));
  simulation::WorkCosts busy;  // A start of many peers loads their machines.
  busy.sign = busy.verify = busy.identity = 20ms;
  for (std::size_t i = 0; i < network.size(); ++i) network.peer(i).host().SetCosts(busy);
  std::set<wire::PkiId> staying;
  for (std::size_t i = 1; i < network.size(); i += 2) staying.insert(network.peer(i).pki_id());
  std::set<wire::PkiId> presumed_dead;
  std::vector<base::Handle> watches;
  const auto watch = [&](simulation::GossipPeer& peer) {
    watches.push_back(peer.gossip().membership().OnChange([&] {
      for (const auto& member : peer.gossip().membership().DeadMembers()) {
        if (staying.contains(member.peer.pki_id)) presumed_dead.insert(member.peer.pki_id);
      }
    }));
  };
  for (std::size_t i = 0; i < network.size(); ++i) {
    i % 2 == 0 ? network.peer(i).Crash(CrashKind::kProcess) : watch(network.peer(i));
  }
  network.RunFor(5s);
  for (std::size_t i = 0; i < network.size(); i += 2) {
    network.peer(i).Restart();
    watch(network.peer(i));
  }
  network.RunFor(35s);  // This outlasts the expiration of an alive message.
  EXPECT_EQ(presumed_dead.size(), 0U);
  EXPECT_TRUE(network.ViewsComplete());
}

// The bounds count the attempts to connect of all four other peers. A refused dial makes several.
TEST(AbsenceScenario, ADeadMemberIsDialledRarely) {
  constexpr std::size_t kAnchorPeer = 0;
  constexpr std::size_t kPlainPeer = 2;
  for (const std::size_t dead : {kAnchorPeer, kPlainPeer}) {
    for (const CrashKind crash : {CrashKind::kProcess, CrashKind::kMachine}) {
      const bool refuses = crash == CrashKind::kProcess;
      SCOPED_TRACE(::testing::Message() << "peer " << dead << (refuses ? " refuses" : " is silent"));
      simulation::GossipNetwork network(FewSeeds().front(), {.peers = {3, 2}});
      network.StartAll();
      ASSERT_TRUE(network.RunUntil([&] { return network.ViewsComplete(); }, 1min));
      network.RunFor(20s);
      const auto attempts_in = [&, address = network.peer(dead).host().endpoint()](base::Duration time) {
        const std::uint64_t before = network.network().ConnectionAttempts(address);
        network.RunFor(time);
        return network.network().ConnectionAttempts(address) - before;
      };
      network.peer(dead).Crash(crash);
      EXPECT_LE(attempts_in(1min), refuses ? 116U : 54U);
      EXPECT_LE(attempts_in(4min), 140U);
    }
  }
}

}  // namespace
}  // namespace grapevine::scenarios
