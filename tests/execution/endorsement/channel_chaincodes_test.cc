// Which chaincodes a node says that it executes.
#include "node/applications/channel_chaincodes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/recorded_peer.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

using ::testing::SizeIs;

// A peer of Org1MSP that has a recorded chain, no block of which is committed yet.
class SupportedChannel : public ::testing::Test {
 protected:
  explicit SupportedChannel(const char* family = "endorsement/public", const committer::CommitterConfig& config = {})
      : family_(grapevine::testing::TestData() / family), channel_(world_, name_, chain_, config) {}

  void CommitAll() { channel_.CommitTo(chain_.blocks.size() - 1); }
  void Start() {
    chaincodes_.emplace(
        world_.environment(),
        node::ChannelChaincodes::Parts{.organization = "Org1MSP", .packages = packages_, .changed = [] {}}, name_,
        channel_.committer(), nullptr,
        [this](std::vector<wire::Chaincode> chaincodes) { advertised_.push_back(std::move(chaincodes)); });
    packages_.OnInstall([this] { chaincodes_->Look(); });
    Settle();
  }
  void Settle() { world_.scheduler.RunFor(std::chrono::seconds(2)); }
  void Install(char package, base::Duration pause = std::chrono::seconds(2)) {
    packages_.Install(base::Bytes(family_.packages.at(package)), [](const auto& installed) { ASSERT_TRUE(installed); })
        .Detach();
    world_.scheduler.RunFor(pause);
  }

  const RecordedFamily family_;
  const std::string name_ = family_.index["channel"];
  const RecordedChain& chain_{family_.chains.at(name_)};
  SimulatedWorld world_;
  RecordedChannel channel_;
  simulation::SimulatedDisk disk_;
  chaincode::InstalledPackages packages_{world_.environment(), disk_, "packages", {}, {}};
  std::vector<std::vector<wire::Chaincode>> advertised_;
  std::optional<node::ChannelChaincodes> chaincodes_;
};

class ChannelChaincodesTest : public SupportedChannel {
 protected:
  ChannelChaincodesTest() {
    CommitAll();
    Start();
  }
};

TEST_F(ChannelChaincodesTest, NothingButTheLifecycleWithoutPackages) {
  ASSERT_THAT(advertised_, SizeIs(1));
  ASSERT_THAT(advertised_[0], SizeIs(1));
  EXPECT_EQ(advertised_[0][0].name, "_lifecycle");
}

TEST_F(ChannelChaincodesTest, AnInstalledPackageMakesItsDefinitionsExecutable) {
  Install('a');
  ASSERT_THAT(advertised_, SizeIs(2));
  ASSERT_GT(advertised_[1].size(), 1U);
  const auto* invocable = chaincodes_->invocable();
  ASSERT_NE(invocable, nullptr);
  EXPECT_EQ(invocable->size() + 1, advertised_[1].size());
  const wire::Chaincode& chaincode = advertised_[1].front();
  EXPECT_EQ(chaincode.version, std::to_string(invocable->at(chaincode.name).sequence));
  EXPECT_TRUE(packages_.list()->labels().contains(invocable->at(chaincode.name).package_id));
}

TEST_F(ChannelChaincodesTest, WhatStaysTheSameIsToldOnce) {
  Install('a');
  channel_.committer().HeightChanged();
  world_.scheduler.RunFor(std::chrono::hours(1));
  EXPECT_THAT(advertised_, SizeIs(2));
}

TEST_F(ChannelChaincodesTest, APackageThatComesRightBehindAnotherCounts) {
  for (const char package : {'b', 'a'}) Install(package, std::chrono::milliseconds(10));
  Settle();
  EXPECT_GT(advertised_.back().size(), 1U);
}

class ChannelChaincodesIndexes : public SupportedChannel {
 protected:
  ChannelChaincodesIndexes() : SupportedChannel("endorsement/public", {.database = state::StateDatabase::kCouchDb}) {}
};

TEST_F(ChannelChaincodesIndexes, OnlyADefinedChaincodeKeepsItsIndexesWithoutAPackage) {
  CommitAll();
  const std::string defined = channel_.committer().blocks().Chaincodes().value().at(0);
  channel_.committer().KeepIndexes(
      {{.chaincode = "gone", .columns = {"owner"}}, {.chaincode = defined, .columns = {"owner"}}});
  Settle();
  ASSERT_THAT(world_.log.With(R"(the index of chaincode 'gone' on "owner" is complete)"), SizeIs(1));
  Start();
  EXPECT_THAT(world_.log.With(R"(the index of chaincode 'gone' on "owner" is removed)"), SizeIs(1));
  EXPECT_THAT(world_.log.With("is removed"), SizeIs(1));
}

using ChannelChaincodesReads = SupportedChannel;

TEST_F(ChannelChaincodesReads, DefinitionsAreReadAgainOnlyIfTheyMayHaveChanged) {
  channel_.CommitTo(0);
  Start();
  Install('a');
  committer::Committer& committer = channel_.committer();
  std::size_t reads = 0;
  const auto count_read = [&](const std::function<void()>& change) {
    const node::ChannelNeeds* const before = chaincodes_->needs();  // Each read replaces this object.
    change();
    world_.scheduler.RunUntil([&] { return chaincodes_->needs() != before; }, std::chrono::seconds(30));
    reads += chaincodes_->needs() != before ? 1 : 0;
    world_.scheduler.RunFor(std::chrono::seconds(30));
    EXPECT_EQ(*chaincodes_->invocable(),
              ListInvocable(committer.blocks(), *committer.config(), "Org1MSP", *packages_.list()).value());
  };
  for (std::size_t number = 1; number < chain_.blocks.size(); ++number) {
    count_read([&] { channel_.CommitTo(number); });
  }
  EXPECT_LT(reads, chain_.blocks.size() - 1);
  EXPECT_FALSE(chaincodes_->invocable()->empty());
  const std::size_t before_rebuild = reads;
  count_read([&] { committer.Rebuild("a test"); });
  EXPECT_EQ(reads, before_rebuild + 1);
}

class ChannelChaincodesLog : public SupportedChannel {
 protected:
  ChannelChaincodesLog() : SupportedChannel("endorsement/calls") {}
};

TEST_F(ChannelChaincodesLog, TellsOfEachChaincodeOnceHoweverManyFollow) {
  CommitAll();
  Start();
  std::size_t known = 0;
  for (const char package : {'a', 'b'}) {
    Install(package);
    ASSERT_GT(chaincodes_->invocable()->size(), known);
    known = chaincodes_->invocable()->size();
    EXPECT_THAT(world_.log.With("is executed here"), SizeIs(known));
  }
}

}  // namespace
}  // namespace grapevine::endorsement::testing
