// Private data of endorsed transactions finds the channel to which it belongs.
#include "node/applications/private_set_distributor.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "endorsement/collections.h"
#include "endorsement/endorser.h"
#include "node/settings/config_channel.h"
#include "simulation/peer_network.h"
#include "support/private_sets.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using simulation::PeerNetwork;

class PrivateSetDistributorTest : public ::testing::Test {
 protected:
  void SetUp() override {
    network_.StartAll();
    ASSERT_TRUE(
        network_.RunUntil([&] { return network_.peer(0).gossip().PeersOfChannel(kChannel).size() == 1; }, 120s));
  }

  privatedata::PrivateData& data(std::size_t peer) { return *network_.peer(peer).Find(kChannel)->private_data(); }

  // What is written to the organisation's own collection.
  base::Handle Begin(const std::string& channel, const std::string& tx_id) {
    protos::CollectionConfigPackage package;
    *package.add_config()->mutable_static_collection_config() = endorsement::ImplicitCollection(
        "Org1MSP", "Org1MSP", ToEndorserConfig(config::Configuration{}).implicit_collections);
    outcome_.reset();
    return distributor_.Distribute(channel, tx_id, 1,
                                   {{.chaincode = "marbles",
                                     .collection = "_implicit_org_Org1MSP",
                                     .rwset = testing::PrivateSet("42"),
                                     .collection_config = package.SerializeAsString()}},
                                   [this](base::Result<void> outcome) {
                                     EXPECT_FALSE(outcome_) << "twice";
                                     outcome_ = std::move(outcome);
                                   });
  }
  std::string Distribute(const std::string& channel, const std::string& tx_id) {
    const base::Handle distribution = Begin(channel, tx_id);
    EXPECT_FALSE(outcome_) << "an event of its own";
    return Outcome();
  }
  std::string Outcome() {
    EXPECT_TRUE(network_.world().scheduler().RunUntil([&] { return outcome_.has_value(); }, 10s));
    return !outcome_ ? "no outcome" : *outcome_ ? "" : outcome_->error().message;
  }

  static constexpr const char* kChannel = PeerNetwork::kChannel;
  PeerNetwork network_{1, {.peers = {2}}};
  PrivateSetDistributor distributor_{network_.peer(0).host().executor(), [this](const std::string& channel) {
                                       return channel == kChannel ? &data(0) : nullptr;
                                     }};
  std::optional<base::Result<void>> outcome_;
};

TEST_F(PrivateSetDistributorTest, GivesItToThePeersOfTheChannel) {
  EXPECT_EQ(Distribute(kChannel, "tx"), "");
  EXPECT_EQ(data(0).use().sets, 1U);
  EXPECT_EQ(data(1).use().sets, 1U);
}

TEST_F(PrivateSetDistributorTest, AChannelWithoutPrivateDataIsNamed) {
  EXPECT_EQ(Distribute("elsewhere", "tx"),
            "this peer keeps no private data of channel elsewhere: it has not joined the channel, or has no store for "
            "it");
}

TEST_F(PrivateSetDistributorTest, WhoeverGivesUpHearsNothingMore) {
  Begin(kChannel, "tx").Reset();
  Begin("elsewhere", "tx").Reset();
  network_.RunFor(10s);
  EXPECT_FALSE(outcome_);
}

TEST(ConfigEndorserTest, EveryKeyReachesItsLibrary) {
  config::Configuration configuration;
  configuration.authentication_time_window = 1min;
  configuration.private_data.implicit_required_peers = 2;
  configuration.private_data.implicit_max_peers = 3;
  const endorsement::EndorserConfig config = ToEndorserConfig(configuration);
  EXPECT_EQ(config.time_window, 1min);
  EXPECT_EQ(config.implicit_collections.required_peers, 2);
  EXPECT_EQ(config.implicit_collections.max_peers, 3);
}

}  // namespace
}  // namespace grapevine::node
