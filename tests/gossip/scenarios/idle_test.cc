// A network in which nothing happens for a year. What is periodic is rare here, so that it takes no time.
#include <gtest/gtest.h>

#include "simulation/peer_network.h"
#include "support/seeds.h"

namespace grapevine {
namespace {

using namespace std::chrono_literals;
using simulation::PeerNetwork;
using simulation::PeerNetworkOptions;

constexpr int kRarer = 2000;
constexpr base::Duration kMonth = std::chrono::hours(24 * 30);

PeerNetworkOptions IdleOptions() {
  PeerNetworkOptions options{.peers = {2, 1}};
  options.host.wall_offset = -14 * kMonth;  // certificates are valid all the time
  channel::GossipConfig& gossip = options.gossip;
  node::ChannelSettings& channel = options.channel;
  for (base::Duration* interval :
       {&gossip.membership.alive_interval, &gossip.membership.alive_expiration, &gossip.membership.reconnect_interval,
        &gossip.membership.publish_cert_period, &gossip.membership.sync_interval,
        &gossip.channel.publish_state_info_interval, &gossip.channel.request_state_info_interval,
        &gossip.channel.leader_alive_threshold, &gossip.channel.pull.pull_interval,
        &gossip.identity_exchange.pull.pull_interval, &gossip.identities.usage_threshold,
        &gossip.comm.alive_expiration_timeout, &channel.election.leader_alive_threshold, &channel.state.check_interval,
        &channel.supply.interval, &channel.supply.cut_off_after}) {
    *interval *= kRarer;
  }
  return options;
}

TEST(IdleScenario, AYearChangesNothing) {
  PeerNetwork network(1, IdleOptions());
  network.StartAll();
  network.Order();
  network.RunFor(kMonth);
  ASSERT_TRUE(network.OneLeaderEach());
  ASSERT_TRUE(network.AllHave(2));
  const auto leaders = network.Leaders(0);
  const std::size_t pending = network.world().scheduler().pending();
  const std::size_t requests = network.orderer(0).requests().size();
  std::vector<std::size_t> metrics;
  for (std::size_t i = 0; i < network.size(); ++i) {
    metrics.push_back(network.peer(i).host().metrics().Snapshot().size());
  }

  network.RunFor((testing::Quick() ? 1 : 12) * kMonth);
  EXPECT_EQ(network.Leaders(0), leaders);
  EXPECT_EQ(network.orderer(0).requests().size(), requests) << "the streams of the first month";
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
