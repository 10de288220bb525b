// What must be gone, or done anew, after a channel was reconfigured, stopped or left.
#include <gtest/gtest.h>

#include "msp/block.h"
#include "simulation/peer_network.h"
#include "simulation/simulated_block.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using simulation::PeerNetwork;

// One organisation whose peers all pull from the ordering service themselves.
class ChannelChangeTest : public ::testing::Test {
 protected:
  explicit ChannelChangeTest(const simulation::PeerNetworkOptions& options = Options()) : network_(1, options) {}
  static simulation::PeerNetworkOptions Options() {
    simulation::PeerNetworkOptions options{.peers = {2}, .orderers = 2};
    options.channel.election = {.org_leader = true};
    return options;
  }

  using Apply = std::function<base::Result<AppliedConfiguration>(const base::Bytes&)>;

  // Peer 0 knows orderer 0 only, and `apply` says what a configuration block means to it.
  void Start(Apply apply) {
    network_.Start(1);
    StartFirst(std::move(apply));
    ASSERT_TRUE(network_.RunUntil([&] { return Deliveries() == 2; }, 60s));
  }
  void StartFirst(Apply apply) {
    ASSERT_TRUE(first().Start());
    auto configuration = network_.configuration();
    configuration.orderers = SourcesOf(0);
    ASSERT_TRUE(first().Join({.name = PeerNetwork::kChannel,
                              .genesis = network_.chain().block(0),
                              .configuration = configuration,
                              .apply = std::move(apply)}));
  }
  // Its configuration block names orderer 1.
  Apply MovesToTheOtherOrderer() {
    return [this](const base::Bytes&) -> base::Result<AppliedConfiguration> {
      auto changed = network_.configuration();
      changed.join.sequence = 1;
      changed.orderers = SourcesOf(1);
      return changed;
    };
  }
  std::size_t Deliveries() { return network_.orderer(0).streams() + network_.orderer(1).streams(); }
  delivery::OrdererSources SourcesOf(std::size_t orderer) {
    delivery::OrdererSources sources{.addresses = {}, .organizations = {}, .consensus_type = "etcdraft"};
    sources.organizations["OrdererOrg"].addresses = {network_.orderer_host(orderer).endpoint()};
    return sources;
  }
  void OfferConfigurationBlock() {
    const auto orderer = network_.authority().Issue("OrdererMSP", "another");
    const auto genesis = msp::ParseBlock(network_.chain().block(0))->header.Hash().ToString();
    const auto block = simulation::MakeBlock(network_.authority(), orderer, PeerNetwork::kChannel, 1, genesis,
                                             {simulation::ConfigTransaction(PeerNetwork::kChannel, "changed")});
    first()
        .Find(PeerNetwork::kChannel)
        ->blocks()
        .Offer(1, block, ledger::BlockOrigin::kStateTransfer, [](const base::Result<void>&) {})
        .Detach();
  }
  simulation::NodePeer& first() { return network_.peer(0); }
  std::int64_t Gauge(const std::string& name) {
    return first().host().metrics().GetGauge(name, "", {{"channel", PeerNetwork::kChannel}}).value();
  }
  bool SecondSeesFirst() { return !network_.peer(1).gossip().PeersOfChannel(PeerNetwork::kChannel).empty(); }

  PeerNetwork network_;
};

TEST_F(ChannelChangeTest, ARunningDeliveryGoesOverToTheNewOrderers) {
  Start(MovesToTheOtherOrderer());
  network_.peer(1).Stop();  // it may be at either orderer
  const std::size_t before = network_.orderer(1).requests().size();
  OfferConfigurationBlock();
  EXPECT_TRUE(network_.RunUntil([&] { return network_.orderer(1).requests().size() > before; }, 60s));
}

class LaterLeadershipTest : public ChannelChangeTest {
 protected:
  LaterLeadershipTest() : ChannelChangeTest(Options()) {}
  static simulation::PeerNetworkOptions Options() {
    simulation::PeerNetworkOptions options{.peers = {1}, .orderers = 2};
    options.channel.deliver.reconnect_total_time_threshold = 10s;
    return options;
  }
  bool Leads() { return first().Find(PeerNetwork::kChannel)->status().leader; }
};

// An elected leader gives up when no orderer delivers, and is elected again.
TEST_F(LaterLeadershipTest, KnowsTheNewOrderers) {
  StartFirst(MovesToTheOtherOrderer());
  simulation::ModelOrderer& orderer = network_.orderer(1);
  ASSERT_TRUE(network_.RunUntil([&] { return network_.orderer(0).streams() == 1; }, 60s));
  OfferConfigurationBlock();
  // It does not have the node's chain.
  ASSERT_TRUE(network_.RunUntil([&] { return !orderer.requests().empty(); }, 60s));
  const std::size_t asked_before = network_.orderer(0).requests().size();
  ASSERT_TRUE(network_.RunUntil([&] { return !Leads(); }, 60s));
  network_.RunFor(10s);
  const std::size_t requests = orderer.requests().size();
  ASSERT_TRUE(network_.RunUntil([&] { return Leads(); }, 2min));
  EXPECT_TRUE(network_.RunUntil([&] { return orderer.requests().size() > requests; }, 5s));
  EXPECT_EQ(network_.orderer(0).requests().size(), asked_before);
}

TEST_F(ChannelChangeTest, AConfigurationThatCannotBeAppliedEndsTheChannel) {
  Start([](const base::Bytes&) { return base::Fail(base::ErrorCode::kInvalid, "not understood"); });
  ASSERT_TRUE(network_.RunUntil([&] { return SecondSeesFirst(); }, 60s));
  OfferConfigurationBlock();
  ASSERT_TRUE(network_.RunUntil([&] { return first().Find(PeerNetwork::kChannel) == nullptr; }, 10s));
  EXPECT_EQ(first().height(PeerNetwork::kChannel), 2U) << "an upgraded program goes on from here";
  EXPECT_TRUE(network_.RunUntil([&] { return !SecondSeesFirst(); }, 60s));
  EXPECT_EQ(Deliveries(), 1U);
  EXPECT_TRUE(network_.RunUntil([&] { return first().gossip().FindChannel(PeerNetwork::kChannel) == nullptr; }, 60s));
}

// An alarm about a channel that the peer is not in would never end.
TEST_F(ChannelChangeTest, NothingIsCountedForAChannelThatWasLeft) {
  Start({});
  ASSERT_TRUE(network_.RunUntil([&] { return SecondSeesFirst(); }, 60s));
  first().disk().SetCapacity(0);
  network_.Order(30);
  first()
      .Find(PeerNetwork::kChannel)
      ->blocks()
      .Offer(100, network_.chain().block(30), ledger::BlockOrigin::kStateTransfer, [](const base::Result<void>&) {})
      .Detach();
  network_.RunFor(20s);
  const std::vector<std::string> gauges = {"grapevine_ledger_trouble", "gossip_payload_buffer_size",
                                           "grapevine_deliver_connected", "gossip_membership_total_peers_known",
                                           "gossip_leader_election_leader"};
  for (const std::string& name : gauges) EXPECT_GT(Gauge(name), 0) << name;
  first().Leave(PeerNetwork::kChannel);
  network_.RunFor(60s);
  for (const std::string& name : gauges) EXPECT_EQ(Gauge(name), 0) << name;
}

}  // namespace
}  // namespace grapevine::node
