// A node among others of two organisations: whom it lets know where it is, and which height it gives.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "committer/committer_world.h"
#include "node/applications/gossip_members.h"
#include "node/channels/channel_table.h"
#include "node/given_channel.h"
#include "node/incarnation.h"
#include "node/serving/chain_heights.h"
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
    committer::testing::SimulatedStateFolder state{disk};
    std::unique_ptr<base::KeyValueIndex> side_index = disk.OpenIndex("side_index").value();
    std::unique_ptr<ledger::Ledger> side_ledger =
        ledger::Ledger::Open(host.environment(), disk, *side_index, {"side_chain", kChannel, {}, {}}).value();
    ChannelTable channels{host.environment(), nullptr};
    std::unique_ptr<Incarnation> node;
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
  void Start(Machine& machine, const ListingConfig& listing, committer::StateFolder* state) {
    NodeConfig config;
    config.gossip.membership.endpoint = machine.host.endpoint();
    config.listing = listing;
    machine.node = std::make_unique<Incarnation>(machine.host.environment(), machine.channels, machine.host.server(),
                                                 NodeSetup{.transport = machine.host.transport(),
                                                           .orderers = machine.orderers,
                                                           .crypto = machine.crypto,
                                                           .identity = machine.identity,
                                                           .config = config});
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
  // Joins a second channel, which never serves because it is not validated.
  void JoinSide(Machine& machine) {
    authority_.SetReaders("side", {"Org1MSP", "Org2MSP"});
    const base::Handle commit = machine.side_ledger->Commit(golden_.blocks()[0], [](const auto&) {});
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return machine.side_ledger->height() == 1; }, 1min));
    const channel::JoinMessage join{.organizations = {"Org1MSP", "Org2MSP"}, .anchor_peers = {}};
    ASSERT_TRUE(machine.node->JoinChannel({.name = "side",
                                           .ledger = *machine.side_ledger,
                                           .configuration = {.join = join, .orderers = {}},
                                           .apply = {},
                                           .committed = {}}));
  }
  void StartBoth() {
    Start(own_, {.endpoint = own_.host.endpoint()}, &own_.state);
    Start(foreign_, {.endpoint = foreign_.host.endpoint(), .always = true}, nullptr);
  }
  // Returns the height at which the other organisation's discovery lists the node, or 0 if it does not. A Fabric peer
  // goes by the signed state info, in which a withdrawn peer is a member without any chaincode.
  std::uint64_t HeightSeen(const std::string& name = kChannel) {
    for (const services::Member& member : GossipMembers(foreign_.node->gossip()).OfChannel(name)) {
      if (member.is_self) continue;
      const wire::Envelope info = foreign_.node->gossip().PeersOfChannel(name).at(0).state_info;
      const wire::Properties told = *wire::DecodeMessage(info.payload())->As<wire::StateInfo>()->properties;
      EXPECT_FALSE(told.left_channel);
      const bool is_withdrawn = member.external_endpoint.empty();
      EXPECT_THAT(told.chaincodes, ::testing::ElementsAre(::testing::Field(
                                       &wire::Chaincode::name, is_withdrawn ? "_withdrawn" : "_lifecycle")));
      if (!is_withdrawn) return member.height;
    }
    return 0;
  }
  bool Sees(std::uint64_t height) {
    return world_.scheduler().RunUntil([&] { return HeightSeen() == height; }, 2min);
  }

  const validation::testing::GoldenFolder& golden_ = committer::testing::Golden("state");
  simulation::World world_{1};
  simulation::Authority authority_{1};
  Machine own_{*this, "Org1MSP", "own"};
  Machine foreign_{*this, "Org2MSP", "foreign"};
};

TEST_F(ListedNodeTest, StaysListedAtItsValidatedHeightWhileItIsBehind) {
  StartBoth();
  EXPECT_FALSE(own_.node->gossip().Self().has_external_endpoint());
  committer::Committer& committer = *own_.channels.Find(kChannel)->committer();
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return committer.height() == 10; }, 1min));
  Store(own_, 12);
  EXPECT_NE(own_.node->listing_obstacle(), "");
  ASSERT_TRUE(Sees(10));
  EXPECT_EQ(own_.node->listing_obstacle(), "");
  EXPECT_FALSE(Sees(0));
  committer.HeightChanged();
  EXPECT_TRUE(Sees(12));
}

TEST_F(ListedNodeTest, AChannelThatDoesNotServeIsWithdrawnAlone) {
  StartBoth();
  JoinSide(foreign_);
  ASSERT_TRUE(Sees(10));
  JoinSide(own_);
  EXPECT_FALSE(world_.scheduler().RunUntil([&] { return HeightSeen() != 10 || HeightSeen("side") != 0; }, 1min));
  EXPECT_EQ(GossipMembers(own_.node->gossip()).OfChannel("side").at(0).external_endpoint, "");
  const auto gossips = [&] { return !foreign_.node->gossip().PeersOfChannel("side").empty(); };
  EXPECT_TRUE(gossips());
  own_.node->LeaveChannel("side");
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return !gossips(); }, 10s));
}

TEST_F(ListedNodeTest, AWithdrawnPeerKeepsItsMembersAndReturns) {
  StartBoth();
  ASSERT_TRUE(Sees(10));
  committer::Committer& committer = *own_.channels.Find(kChannel)->committer();
  const ServingStatus& serving = own_.channels.Find(kChannel)->serving();
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return serving.state == ServingState::kServing; }, 1min));
  committer.SetDispute("others differ", 5);
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return HeightSeen() == 0; }, 2s));
  EXPECT_THAT(own_.node->listing_obstacle(), HasSubstr("others differ"));
  EXPECT_EQ(GossipMembers(own_.node->gossip()).OfChannel(kChannel).at(0).chaincodes.at(0).name, "_lifecycle");
  EXPECT_FALSE(world_.scheduler().RunUntil([&] { return own_.node->gossip().PeersOfChannel(kChannel).empty(); }, 2min));
  committer.SetDispute({});
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return HeightSeen() == 10; }, 2s));
}

TEST_F(ListedNodeTest, APeerThatIsAlwaysListedIsNotWithdrawn) {
  Start(own_, {.endpoint = own_.host.endpoint(), .always = true}, &own_.state);
  Start(foreign_, {.endpoint = foreign_.host.endpoint(), .always = true}, nullptr);
  ASSERT_TRUE(Sees(10));
  Channel& joined = *own_.channels.Find(kChannel);
  joined.committer()->SetDispute("others differ", 5);
  EXPECT_FALSE(world_.scheduler().RunUntil([&] { return HeightSeen() == 0; }, 10s));
  EXPECT_EQ(joined.serving().state, ServingState::kDisputed);
}

TEST_F(ListedNodeTest, ASiblingCountsAsServingOnlyIfItHasChaincodes) {
  Machine sibling(*this, "Org1MSP", "sibling");
  Store(sibling, 10);
  Start(own_, {}, nullptr);
  Start(sibling, {}, nullptr);
  const auto heights = [&] { return FindPeerHeights(own_.node->gossip(), kChannel); };
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return heights().sibling == 10; }, 1min));
  EXPECT_EQ(heights().serving_sibling, 0U);
  sibling.node->gossip().UpdateChaincodes(kChannel, {{.name = "_lifecycle", .version = "1", .metadata = {}}});
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return heights().serving_sibling == 10; }, 1min));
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
