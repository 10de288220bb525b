// A network in which nothing happens for a day. That outlasts the hour after which unused identities are forgotten.
#include <gtest/gtest.h>

#include "simulation/peer_network.h"
#include "support/seeds.h"

namespace grapevine {
namespace {

using namespace std::chrono_literals;
using simulation::PeerNetwork;
using simulation::PeerNetworkOptions;

TEST(IdleScenario, ADayChangesNothing) {
  PeerNetwork network(1, PeerNetworkOptions{.peers = {2, 1}});
  network.StartAll();
  network.Order();
  network.RunFor(10min);
  ASSERT_TRUE(network.OneLeaderEach());
  ASSERT_TRUE(network.AllHave(2));
  const auto leaders = network.Leaders(0);
  const std::size_t pending = network.world().scheduler().pending();
  const std::size_t requests = network.orderer(0).requests().size();
  std::vector<std::size_t> metrics;
  for (std::size_t i = 0; i < network.size(); ++i) {
    metrics.push_back(network.peer(i).host().metrics().Snapshot().size());
  }

  network.RunFor(testing::Quick() ? 2h : 24h);
  EXPECT_EQ(network.Leaders(0), leaders);
  EXPECT_EQ(network.orderer(0).requests().size(), requests) << "the streams of the first minutes";
  EXPECT_LE(network.world().scheduler().pending(), pending + 10);
  for (std::size_t i = 0; i < network.size(); ++i) {
    simulation::NodePeer& peer = network.peer(i);
    EXPECT_EQ(peer.gossip().PeersOfChannel(PeerNetwork::kChannel).size(), 2U);
    EXPECT_EQ(peer.host().metrics().CounterValue("gossip_membership_deaths"), 0U);
    EXPECT_EQ(peer.host().metrics().Snapshot().size(), metrics[i]);
    EXPECT_TRUE(peer.Find(PeerNetwork::kChannel)->is_supplied());
  }
  network.Order();
  EXPECT_TRUE(network.RunUntil([&] { return network.AllHave(3); }, 1s));
}

}  // namespace
}  // namespace grapevine
