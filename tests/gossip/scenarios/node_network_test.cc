// Tests the simulated network through the header that is installed.
#include "simulation/node_network.h"

#include <gtest/gtest.h>

namespace grapevine::simulation {
namespace {

using namespace std::chrono_literals;

TEST(InstalledNodeNetwork, ReplacesACrashedLeaderWhichThenCatchesUp) {
  NodeNetwork network(1, {.peers = {3, 2}});
  const auto has_all_blocks = [&] { return network.AllHave(network.chain_height()); };
  network.StartAll();
  network.Order(10);
  ASSERT_TRUE(network.RunUntil([&] { return has_all_blocks() && network.OneLeaderEach(); }, 60s));
  EXPECT_EQ(network.gossip(0).Peers().size(), 4U);

  const std::size_t leader = network.Leaders(0).at(0);
  network.Crash(leader, CrashKind::kMachine);
  network.Order(10);
  ASSERT_TRUE(network.RunUntil(has_all_blocks, 120s));
  EXPECT_EQ(network.height(leader), 0U);

  ASSERT_TRUE(network.Restart(leader));
  EXPECT_TRUE(network.RunUntil([&] { return network.height(leader) == 21; }, 120s));
}

TEST(InstalledNodeNetwork, UsesTheGivenRoles) {
  NodeNetwork network(1, {.peers = {2}, .election = {.use_leader_election = false, .org_leader = true}});
  network.StartAll();
  network.RunFor(60s);
  EXPECT_EQ(network.Leaders(0).size(), 2U);
}

}  // namespace
}  // namespace grapevine::simulation
