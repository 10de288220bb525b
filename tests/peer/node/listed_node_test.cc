// A node among others of two organisations: whom it lets know where it is, and which height it gives.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "follower/follower_world.h"
#include "node/given_channel.h"
#include "node/gossip_members.h"
#include "node/node.h"
#include "simulation/orderer_dialer.h"
#include "simulation/simulated_crypto.h"
#include "simulation/world.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class ListedNodeTest : public ::testing::Test {
 protected:
  // A node in the channel with a ledger of the recorded chain's first blocks.
  struct Machine {
    Machine(ListedNodeTest& test, const std::string& organization, const std::string& name)
        : host(test.world_.AddHost(name)),
          identity(test.authority_.Issue(organization, name)),
          crypto(host.environment(), test.authority_, identity),
          orderers(host),
          index(disk.OpenIndex("index").value()),
          ledger(ledger::Ledger::Open(host.environment(), disk, *index, {"chain", kChannel, {}, {}}).value()) {}

    simulation::Host& host;
    base::Bytes identity;
    simulation::SimulatedCrypto crypto;
    simulation::OrdererDialer orderers;
    simulation::SimulatedDisk disk;
    std::unique_ptr<base::KeyValueIndex> index;
    std::unique_ptr<ledger::Ledger> ledger;
    follower::testing::SimulatedStateFolder state{disk};
    std::unique_ptr<Node> node;
  };

  ListedNodeTest() {
    authority_.SetReaders(kChannel, {"Org1MSP", "Org2MSP"});
    Store(own_, 10);
    Store(foreign_, 10);
  }

  // Without telling the node.
  void Store(Machine& machine, std::uint64_t height) {
    std::vector<base::Handle> commits;
    for (std::uint64_t number = machine.ledger->height(); number < height; ++number) {
      commits.push_back(machine.ledger->Commit(golden_.blocks()[number], [](const auto&) {}));
    }
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return machine.ledger->height() == height; }, 1min));
  }
  void Start(Machine& machine, const ListingConfig& listing, follower::StateFolder* state) {
    NodeConfig config;
    config.gossip.membership.endpoint = machine.host.endpoint();
    config.listing = listing;
    machine.node = std::make_unique<Node>(machine.host.environment(),
                                          NodeParts{.transport = machine.host.transport(),
                                                    .server = machine.host.server(),
                                                    .crypto = machine.crypto,
                                                    .orderers = machine.orderers},
                                          machine.identity, config);
    machine.node->Start();
    const channel::JoinMessage join{
        .organizations = {"Org1MSP", "Org2MSP"},
        .anchor_peers = {{own_.host.endpoint(), "Org1MSP"}, {foreign_.host.endpoint(), "Org2MSP"}}};
    ASSERT_TRUE(machine.node->JoinChannel({.name = kChannel,
                                           .ledger = *machine.ledger,
                                           .configuration = {.join = join, .orderers = {}},
                                           .apply = {},
                                           .committed = {},
                                           .state = state}));
  }
  // What the other organisation knows of the node in the channel; 0: nothing.
  std::uint64_t HeightSeen() {
    for (const auto& member : foreign_.node->gossip().PeersOfChannel(kChannel)) {
      if (member.peer.has_external_endpoint()) return member.properties.ledger_height;
    }
    return 0;
  }
  bool Sees(std::uint64_t height) {
    return world_.scheduler().RunUntil([&] { return HeightSeen() == height; }, 2min);
  }

  const validation::testing::GoldenFolder& golden_ = follower::testing::Golden("state");
  simulation::World world_{1};
  simulation::Authority authority_{1};
  Machine own_{*this, "Org1MSP", "own"};
  Machine foreign_{*this, "Org2MSP", "foreign"};
};

TEST_F(ListedNodeTest, OthersSeeItWhileItJudges) {
  Start(own_, {.endpoint = own_.host.endpoint()}, &own_.state);
  Start(foreign_, {.endpoint = foreign_.host.endpoint(), .always = true}, nullptr);
  EXPECT_FALSE(own_.node->gossip().Self().has_external_endpoint());
  follower::Follower& follower = *own_.node->FindChannel(kChannel)->follower();
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return follower.height() == 10; }, 1min));
  // The follower does not hear of them. They are few, so the node is listed, but not for long.
  Store(own_, 12);
  EXPECT_NE(own_.node->listing_obstacle(), "");
  ASSERT_TRUE(Sees(10));
  EXPECT_EQ(own_.node->listing_obstacle(), "");
  ASSERT_TRUE(Sees(0));
  EXPECT_THAT(own_.node->listing_obstacle(), HasSubstr("10 of 12 blocks are validated"));
  follower.HeightChanged();
  EXPECT_TRUE(Sees(12));
}

TEST_F(ListedNodeTest, ApplicationsHearOfItTogetherWithTheSignedMessageThatSaysWhereItIs) {
  Start(own_, {.endpoint = own_.host.endpoint()}, nullptr);
  const GossipMembers members(own_.node->gossip());
  own_.node->gossip().membership().UpdateExternalEndpoint(own_.host.endpoint());
  EXPECT_EQ(members.Known().front().external_endpoint, "");
  const auto is_shown = [&] { return !members.Known().front().external_endpoint.empty(); };
  ASSERT_TRUE(world_.scheduler().RunUntil(is_shown, 1min));
  EXPECT_FALSE(members.Known().front().alive.empty());
}

TEST_F(ListedNodeTest, ANodeThatOnlyPassesBlocksOnIsNeverListedByItself) {
  Start(own_, {.endpoint = own_.host.endpoint()}, nullptr);
  Start(foreign_, {.endpoint = foreign_.host.endpoint(), .always = true}, nullptr);
  EXPECT_FALSE(Sees(10));
  EXPECT_THAT(own_.node->listing_obstacle(), HasSubstr("only passes blocks on"));
}

}  // namespace
}  // namespace grapevine::node
