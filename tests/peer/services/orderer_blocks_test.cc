// What other peers get who take a node for an orderer.
#include "services/relay/orderer_blocks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ledger/block.h"
#include "ledger/ordered_block.h"
#include "orderer/configuration.pb.h"
#include "peer/configuration.pb.h"
#include "services/relay_world.h"
#include "support/kept_log.h"

namespace grapevine::services {
namespace {

using delivery::Ask;
using delivery::From;
using delivery::Newest;
using delivery::Specified;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// As Fabric's peers ask.
Ask Following(std::uint64_t start) { return From(Specified(start), Specified(~std::uint64_t{0})); }

TEST(OrdererBlocks, ComeWithoutWhatPeersHaveFoundOut) {
  RelayWorld world;
  const auto listener = world.Listen(Following(0));
  world.Run();
  world.AddBlock();
  world.Run();
  ASSERT_THAT(listener->heard(), ElementsAre("block 0", "block 1", "block 2", "block 3", "block 4"));
  for (std::uint64_t number = 0; number < 5; ++number) {
    common::Block stored;
    ASSERT_TRUE(stored.ParseFromString(world.chain.block(number).ToString()));
    const common::Block& block = listener->responses()[number].block();
    EXPECT_EQ(block.header().SerializeAsString(), stored.header().SerializeAsString());
    EXPECT_EQ(block.data().SerializeAsString(), stored.data().SerializeAsString());
    ASSERT_EQ(block.metadata().metadata_size(), 5);
    EXPECT_EQ(block.metadata().metadata(0), stored.metadata().metadata(0));
    EXPECT_EQ(block.metadata().metadata(2), "");
    EXPECT_EQ(block.metadata().metadata(4), "");
  }
}

// Blocks of early channels have fewer.
TEST(OrdererBlocks, HaveAllSlotsOfMetadata) {
  const testnet::Network network{{}};
  testnet::BlockMaker maker{network, testnet::LoopbackChannel(network, 17050)};
  const std::string serialized = maker.Next();
  auto early = ledger::ParseBlock(serialized).value();
  early.metadata.resize(3);
  const auto ordered = ledger::AsOrdered(base::Bytes(ledger::SerializeBlock(early)));
  ASSERT_TRUE(ordered);
  EXPECT_THAT(ledger::ParseBlock(*ordered)->metadata, SizeIs(5));
  EXPECT_FALSE(ledger::AsOrdered(base::Bytes("no block")));
}

TEST(OrdererBlocks, HeadersAlone) {
  RelayWorld world;
  Ask ask = Following(0);
  ask.headers_only = true;
  const auto listener = world.Listen(ask);
  world.Run();
  EXPECT_THAT(listener->heard(), ElementsAre("block 0", "header 1", "header 2", "header 3"));
}

TEST(OrdererBlocks, APeerThatIsAheadIsSentAway) {
  RelayWorld world;
  const auto level = world.Listen(Following(4));
  const auto ahead = world.Listen(Following(5));
  world.Run();
  EXPECT_THAT(level->heard(), IsEmpty());
  EXPECT_THAT(ahead->heard(), ElementsAre("NOT_FOUND", "end OK"));
}

// The orderers' own rule, not that of applications.
TEST(OrdererBlocks, ReadersOfTheChannelGetThem) {
  RelayWorld world;
  testnet::NetworkConfig elsewhere;
  elsewhere.seed = 2;
  const testnet::Network others(elsewhere);  // the same names, other authorities
  for (int round = 0; round < 2; ++round) {
    const auto stranger = world.Listen(Following(3), others.peer(0, 0));
    const auto reader = world.Listen(Following(3), world.network.peer(1, 0));
    world.Run();
    EXPECT_THAT(stranger->heard(), ElementsAre("FORBIDDEN", "end OK"));
    EXPECT_THAT(reader->heard(), ElementsAre("block 3"));
  }
}

testnet::ConfigChange BlocksOnlyForAdmins() {
  protos::ACLs acls;
  (*acls.mutable_acls())["event/Block"].set_policy_ref("Org1MSP/Admins");
  return {{"Application"}, "ACLs", acls.SerializeAsString()};
}

TEST(OrdererBlocks, AClientGetsOnlyWhatEventsWouldGiveIt) {
  RelayWorld world;
  const auto before = world.Listen(Following(3), world.user);
  world.Run();
  world.chain.Add(Validated(world.blocks.NextConfig({BlocksOnlyForAdmins()})));
  const auto user = world.Listen(Following(4), world.user);
  const auto foreign_admin = world.Listen(Following(4), world.network.organizations()[1].admin());
  const auto admin = world.Listen(Following(4), world.network.organizations()[0].admin());
  const auto peer = world.Listen(Following(4), world.network.peer(1, 0));
  world.Run();
  EXPECT_THAT(before->heard(), ElementsAre("block 3", "FORBIDDEN", "end OK"));
  EXPECT_THAT(user->heard(), ElementsAre("FORBIDDEN", "end OK"));
  EXPECT_THAT(foreign_admin->heard(), ElementsAre("FORBIDDEN", "end OK"));
  EXPECT_THAT(admin->heard(), ElementsAre("block 4"));
  EXPECT_THAT(peer->heard(), ElementsAre("block 4"));
}

TEST(OrdererBlocks, AReaderWithoutARoleIsServedWithAWarningUnlessRolesAreRequired) {
  RelayWorld world;
  grapevine::testing::KeptLog log;
  base::Environment environment = world.node.environment();
  environment.log = base::Logger(&log, "peer");
  world.deliver.reset();
  const OrdererBlocks deliver(environment, world.node.server(), world.channels);
  testnet::Organization plain = world.network.orderer_organization();  // Its members are Readers, but get no events.
  plain.has_node_ous = false;
  world.chain.Add(
      Validated(world.blocks.NextConfig({{{"Orderer", "OrdererOrg"}, "MSP", testnet::MspValue(plain, {})}})));
  const auto ask = [&](const testnet::Member& member) {
    const auto listener = world.Listen(Following(4), member);
    world.Run();
    return listener->heard();
  };
  EXPECT_THAT(ask(plain.nodes[0]), ElementsAre("FORBIDDEN", "end OK"));
  EXPECT_THAT(log.With("mychannel: a member of OrdererMSP counts as a client, because that MSP has no NodeOUs"),
              SizeIs(1));
}

TEST(OrdererBlocks, DuringMaintenanceOnlyOrderersGetThem) {
  RelayWorld world;
  const auto before = world.Listen(Following(3));
  world.Run();
  orderer::ConsensusType type;
  type.set_type("etcdraft");
  type.set_state(orderer::ConsensusType::STATE_MAINTENANCE);
  world.chain.Add(Validated(
      world.blocks.NextConfig({{.group = {"Orderer"}, .key = "ConsensusType", .value = type.SerializeAsString()}})));
  world.Run();
  const auto after = world.Listen(Following(3));
  world.Run();
  EXPECT_THAT(before->heard(), ElementsAre("block 3", "FORBIDDEN", "end OK"));
  EXPECT_THAT(after->heard(), ElementsAre("FORBIDDEN", "end OK"));
}

TEST(OrdererBlocks, WhereNoNewBlocksComeNobodyWaits) {
  RelayWorld world;
  const auto waiting = world.Listen(Following(3));
  world.Run();
  world.ledger.Supply(false);
  const auto late = world.Listen(Following(3));
  world.Run();
  EXPECT_THAT(waiting->heard(), ElementsAre("block 3", "SERVICE_UNAVAILABLE", "end OK"));
  EXPECT_THAT(late->heard(), ElementsAre("SERVICE_UNAVAILABLE", "end OK"));
  world.ledger.Supply(true);
  const auto again = world.Listen(Following(3));
  world.Run();
  EXPECT_THAT(again->heard(), ElementsAre("block 3"));
}

// Ten peers cost one read and one encoding.
TEST(OrdererBlocks, PeersShareWhatIsSent) {
  RelayWorld world;
  std::vector<std::unique_ptr<Listener>> peers;
  for (int i = 0; i < 10; ++i) peers.push_back(world.Listen(Following(4)));
  world.Run();
  const std::size_t reads = world.chain.reads();
  for (int i = 0; i < 20; ++i) world.AddBlock();
  world.Run();
  EXPECT_EQ(world.chain.reads() - reads, 20U);
  std::vector<std::size_t> heard;
  for (const auto& peer : peers) heard.push_back(peer->heard().size());
  EXPECT_THAT(heard, Each(20U));
}

TEST(OrdererBlocks, AChannelThatIsLeftAndANodeThatStops) {
  RelayWorld world;
  const auto left = world.Listen(Following(3));
  world.Run();
  world.channels.Close("mychannel");
  world.Run();
  EXPECT_THAT(left->heard(), ElementsAre("block 3", "NOT_FOUND", "end OK"));
  world.channels.Open("mychannel", world.ledger);
  const auto stopped = world.Listen(Following(3));
  world.Run();
  world.deliver->Stop();
  world.Run();
  EXPECT_THAT(stopped->heard(), ElementsAre("block 3", "SERVICE_UNAVAILABLE", "end OK"));
}

TEST(OrdererBlocks, OrderersGetThemTooButNotTheirClients) {
  RelayWorld world;
  const auto orderer = world.Listen(Following(3), world.network.orderer_organization().nodes[0]);
  const auto admin = world.Listen(Following(3), world.network.orderer_organization().admin());
  world.Run();
  EXPECT_THAT(orderer->heard(), ElementsAre("block 3"));
  EXPECT_THAT(admin->heard(), ElementsAre("FORBIDDEN", "end OK"));
}

}  // namespace
}  // namespace grapevine::services
