// Which chaincodes a node says that it executes.
#include "node/applications/chaincode_support.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/recorded_peer.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

using ::testing::SizeIs;

class ChaincodeSupportTest : public ::testing::Test {
 protected:
  ChaincodeSupportTest() {
    channel_.CommitTo(chain_.blocks.size() - 1);
    support_.AddChannel(family_.chains.begin()->first, channel_.follower(),
                        {.private_data = nullptr, .advertise = [this](std::vector<wire::Chaincode> chaincodes) {
                           advertised_.push_back(std::move(chaincodes));
                         }});
    Run();
  }

  void Run() { world_.scheduler.RunFor(std::chrono::seconds(2)); }
  void Install(char package) {
    packages_.Install(base::Bytes(family_.packages.at(package)), [](const auto& installed) { ASSERT_TRUE(installed); })
        .Detach();
    Run();
  }

  const RecordedFamily family_{grapevine::testing::TestData() / "endorsement/public"};
  const RecordedChain& chain_{family_.chains.begin()->second};
  SimulatedWorld world_;
  RecordedChannel channel_{world_, family_.chains.begin()->first, chain_};
  RecordedPeer peer_{world_, family_, "Org1MSP", nullptr};
  simulation::SimulatedDisk disk_;
  chaincode::InstalledPackages packages_{world_.environment(), disk_, "packages", {}, {}};
  std::vector<std::vector<wire::Chaincode>> advertised_;
  node::ChaincodeSupport support_{world_.environment(),
                                  {.msp = peer_.local.msp,
                                   .identity = peer_.local.serialized_identity,
                                   .crypto = peer_.crypto,
                                   .sign = msp::SignerOf(peer_.local)},
                                  {.launcher = peer_.players, .packages = packages_}};
};

TEST_F(ChaincodeSupportTest, NothingButTheLifecycleWithoutPackages) {
  ASSERT_THAT(advertised_, SizeIs(1));
  ASSERT_THAT(advertised_[0], SizeIs(1));
  EXPECT_EQ(advertised_[0][0].name, "_lifecycle");
}

TEST_F(ChaincodeSupportTest, AnInstalledPackageMakesItsDefinitionsExecutable) {
  Install('a');
  ASSERT_THAT(advertised_, SizeIs(2));
  ASSERT_GT(advertised_[1].size(), 1U);
  const auto* invocable = support_.Find(family_.chains.begin()->first);
  ASSERT_NE(invocable, nullptr);
  EXPECT_EQ(invocable->size() + 1, advertised_[1].size());
  const wire::Chaincode& chaincode = advertised_[1].front();
  EXPECT_EQ(chaincode.version, std::to_string(invocable->at(chaincode.name).sequence));
  EXPECT_TRUE(packages_.list()->labels().contains(invocable->at(chaincode.name).package_id));
}

TEST_F(ChaincodeSupportTest, WhatStaysTheSameIsToldOnce) {
  Install('a');
  channel_.follower().HeightChanged();
  world_.scheduler.RunFor(std::chrono::hours(1));
  EXPECT_THAT(advertised_, SizeIs(2));
}

TEST_F(ChaincodeSupportTest, AChannelThatIsLeftIsForgotten) {
  Install('a');
  ASSERT_GT(advertised_.back().size(), 1U);
  support_.RemoveChannel(family_.chains.begin()->first);
  EXPECT_THAT(advertised_.back(), SizeIs(1));
  Install('b');
  EXPECT_THAT(advertised_, SizeIs(3));
  EXPECT_EQ(support_.Find(family_.chains.begin()->first), nullptr);
}

TEST_F(ChaincodeSupportTest, APackageThatComesRightBehindAnotherCounts) {
  for (const char package : {'b', 'a'}) {
    packages_.Install(base::Bytes(family_.packages.at(package)), [](const auto& installed) { ASSERT_TRUE(installed); })
        .Detach();
    world_.scheduler.RunFor(std::chrono::milliseconds(10));
  }
  Run();
  EXPECT_GT(advertised_.back().size(), 1U);
}

TEST(ChaincodeSupportIndexes, OnlyADefinedChaincodeKeepsItsIndexesWithoutAPackage) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/public");
  const auto& [name, chain] = *family.chains.begin();
  SimulatedWorld world;
  RecordedChannel channel(world, name, chain, {.database = state::StateDatabase::kCouchDb});
  channel.CommitTo(chain.blocks.size() - 1);
  const std::string defined = channel.follower().blocks().Chaincodes().value().at(0);
  channel.follower().KeepIndexes(
      {{.chaincode = "gone", .columns = {"owner"}}, {.chaincode = defined, .columns = {"owner"}}});
  world.scheduler.RunFor(std::chrono::seconds(2));
  ASSERT_THAT(world.log.With(R"(the index of chaincode 'gone' on "owner" is complete)"), SizeIs(1));
  RecordedPeer peer(world, family, "Org1MSP", nullptr);
  simulation::SimulatedDisk disk;
  chaincode::InstalledPackages packages(world.environment(), disk, "packages", {}, {});
  node::ChaincodeSupport support(
      world.environment(), {.msp = peer.local.msp, .identity = peer.local.serialized_identity, .crypto = peer.crypto},
      {.launcher = peer.players, .packages = packages});
  support.AddChannel(name, channel.follower(), {});
  world.scheduler.RunFor(std::chrono::seconds(2));
  EXPECT_THAT(world.log.With(R"(the index of chaincode 'gone' on "owner" is removed)"), SizeIs(1));
  EXPECT_THAT(world.log.With("is removed"), SizeIs(1));
}

TEST(ChaincodeSupportReads, DefinitionsAreReadAgainOnlyIfTheyMayHaveChanged) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/public");
  const auto& [name, chain] = *family.chains.begin();
  SimulatedWorld world;
  RecordedChannel channel(world, name, chain);
  channel.CommitTo(0);
  RecordedPeer peer(world, family, "Org1MSP", nullptr);
  simulation::SimulatedDisk disk;
  chaincode::InstalledPackages packages(world.environment(), disk, "packages", {}, {});
  node::ChaincodeSupport support(
      world.environment(), {.msp = peer.local.msp, .identity = peer.local.serialized_identity, .crypto = peer.crypto},
      {.launcher = peer.players, .packages = packages});
  follower::Follower& follower = channel.follower();
  support.AddChannel(name, follower, {});
  packages.Install(base::Bytes(family.packages.at('a')), [](const auto&) {}).Detach();
  world.scheduler.RunFor(std::chrono::seconds(2));
  std::size_t reads = 0;
  const auto count_read = [&](const std::function<void()>& change) {
    const node::ChannelNeeds* const before = support.FindNeeds(name);  // Each read replaces this object.
    change();
    world.scheduler.RunUntil([&] { return support.FindNeeds(name) != before; }, std::chrono::seconds(30));
    reads += support.FindNeeds(name) != before ? 1 : 0;
    world.scheduler.RunFor(std::chrono::seconds(30));
    EXPECT_EQ(*support.Find(name),
              ListInvocable(follower.blocks(), *follower.config(), "Org1MSP", *packages.list()).value());
  };
  for (std::size_t number = 1; number < chain.blocks.size(); ++number) {
    count_read([&] { channel.CommitTo(number); });
  }
  EXPECT_LT(reads, chain.blocks.size() - 1);
  EXPECT_FALSE(support.Find(name)->empty());
  const std::size_t before_rebuild = reads;
  count_read([&] { follower.Rebuild("a test"); });
  EXPECT_EQ(reads, before_rebuild + 1);
}

TEST(ChaincodeSupportLog, TellsOfEachChaincodeOnceHoweverManyFollow) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/calls");
  const std::string name = family.index["channel"];
  SimulatedWorld world;
  RecordedChannel channel(world, name, family.chains.at(name));
  channel.CommitTo(family.chains.at(name).blocks.size() - 1);
  RecordedPeer peer(world, family, "Org1MSP", nullptr);
  simulation::SimulatedDisk disk;
  chaincode::InstalledPackages packages(world.environment(), disk, "packages", {}, {});
  node::ChaincodeSupport support(
      world.environment(), {.msp = peer.local.msp, .identity = peer.local.serialized_identity, .crypto = peer.crypto},
      {.launcher = peer.players, .packages = packages});
  support.AddChannel(name, channel.follower(), {});
  std::size_t known = 0;
  for (const char package : {'a', 'b'}) {
    packages.Install(base::Bytes(family.packages.at(package)), [](const auto&) {}).Detach();
    world.scheduler.RunFor(std::chrono::seconds(2));
    ASSERT_GT(support.Find(name)->size(), known);
    known = support.Find(name)->size();
    EXPECT_THAT(world.log.With("is executed here"), SizeIs(known));
  }
}

}  // namespace
}  // namespace grapevine::endorsement::testing
