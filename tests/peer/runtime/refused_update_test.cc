// A configuration block that only an orderer has signed takes effect neither when it arrives nor from the ledger.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include "committer/stored_configs.h"
#include "committer/trusted_blocks.h"
#include "datafolder/data_folder.h"
#include "datafolder/snapshot_ledger.h"
#include "ledger/block.h"
#include "ordering/signing.h"
#include "peer_world.h"
#include "runtime/operations_peer.h"
#include "support/paths.h"
#include "support/whole_file.h"

namespace grapevine::runtime {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class RefusedUpdateTest : public ::testing::Test {
 protected:
  RefusedUpdateTest() { EXPECT_TRUE(world_.Join(*peer_, world_.blocks.genesis())); }

  std::unique_ptr<RealPeer> Start() { return world_.Start(world_.Options(0, 0, "first")); }
  void Restart() {
    peer_.reset();
    peer_ = Start();
  }
  static std::string ValidUpdate(testnet::BlockMaker& blocks) {
    return blocks.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(20)}});
  }
  // The orderer gives an organisation another CA.
  std::string ForgedUpdate(testnet::BlockMaker& blocks) const {
    const testnet::Network others({.seed = 2});
    return blocks.NextConfig({{{"Application", "Org2MSP"}, "MSP", testnet::MspValue(others.organizations()[1])}},
                             {&world_.network.orderer_organization().nodes.front()});
  }
  // Returns a block that has the transactions of `content` at another place.
  std::string Sign(const ordering::BlockPosition& place, const msp::Block& content) const {
    const testnet::Member& orderer = world_.network.orderer_organization().nodes.front();
    const ordering::SigningIdentity signer{
        .serialized = orderer.SerializedIdentity(),
        .sign = [&](base::ByteView text) { return base::Bytes(orderer.key.Sign(text)); }};
    return ordering::MakeBlock(place, content.view()->transactions, signer, "nonce").value().ToString();
  }
  base::Result<void> Offer(std::uint64_t number, const std::string& block, ledger::BlockOrigin origin) {
    std::optional<base::Result<void>> verdict;
    const base::Handle offer =
        peer_->FindChannel("mychannel")
            ->blocks()
            .Offer(number, base::Bytes(block), origin, [&](base::Result<void> result) { verdict = std::move(result); });
    EXPECT_TRUE(world_.Await([&] { return verdict.has_value(); }));
    return verdict.value();
  }
  // Stores blocks without any check of their updates, as releases up to 0.7 did, and stops the peer.
  void StoreUnchecked(const std::vector<std::string>& blocks) {
    const std::uint64_t height = peer_->FindLedger("mychannel")->height() + blocks.size();
    for (const std::string& block : blocks) {
      peer_->FindLedger("mychannel")->Commit(base::Bytes(block), [](const auto&) {}).Detach();
    }
    ASSERT_TRUE(world_.Reaches(*peer_, height));
    peer_.reset();
  }
  // Changes one bit of this block in its file, or undoes that.
  void ToggleDamage(const std::string& block) const {
    const std::string path = folder_ + "/blockfile_000000";
    const std::size_t at = grapevine::testing::WholeFile(path).find(block.substr(100, 200));
    ASSERT_NE(at, std::string::npos);
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const auto byte = static_cast<char>(file.seekg(static_cast<std::streamoff>(at) - 1).get());
    file.seekp(static_cast<std::streamoff>(at) - 1).put(static_cast<char>(byte ^ 1));
  }
  // Restarts the peer with these blocks while the first of them cannot be read, and then mends that block.
  void RestartWithUnreadableStep(const std::string& before, const std::string& update, const std::string& after) {
    StoreUnchecked({before, update, after});
    ToggleDamage(before);
    Restart();
    ASSERT_NE(peer_->FindConfig("mychannel"), nullptr) << Troubles();
    const auto text = "not all checked yet: the configuration before block 2 cannot be read";
    EXPECT_TRUE(world_.Await([&] { return Troubles().contains(text); })) << Troubles();
    ToggleDamage(before);
  }

  std::string Troubles() {
    std::string all;
    for (const FailedCheck& trouble : CheckHealth(*peer_)) all += trouble.reason + "\n";
    return all;
  }
  std::uint64_t Sequence() const { return peer_->FindConfig("mychannel")->sequence(); }
  ledger::ChainReport Verify() {
    return committer::VerifyStoredChain(world_.files, folder_, folder_ + "/none").value();
  }

  test::PeerWorld world_;
  testnet::BlockMaker forger_{world_.network, world_.UnreachableChannel()};
  std::unique_ptr<RealPeer> peer_ = Start();
  const std::string folder_ = world_.folder / "first/ledgersData/chains/chains/mychannel";
};

TEST_F(RefusedUpdateTest, ThePeerStaysAtItsHeightAndSaysWhyUntilAValidBlockComes) {
  for (const auto origin : {ledger::BlockOrigin::kGossip, ledger::BlockOrigin::kOrderer}) {
    const std::uint64_t number = world_.blocks.height();
    testnet::BlockMaker forger(world_.network, world_.UnreachableChannel());
    while (forger.height() < number) ValidUpdate(forger);
    EXPECT_FALSE(Offer(number, ForgedUpdate(forger), origin));
    ASSERT_TRUE(world_.Await([&] { return Troubles().contains("refused"); }));
    EXPECT_FALSE(Offer(number, "no block", ledger::BlockOrigin::kStateTransfer));
    EXPECT_THAT(Troubles(), AllOf(HasSubstr(fmt::format("block {} of channel mychannel refused", number)),
                                  HasSubstr("/Channel/Application/Org2MSP/MSP not satisfied"),
                                  HasSubstr("/Channel/Application/Org2MSP/Admins")));
    EXPECT_EQ(peer_->FindLedger("mychannel")->height(), number);
    EXPECT_EQ(Sequence(), number - 1);

    EXPECT_TRUE(Offer(number, ValidUpdate(world_.blocks), origin));
    ASSERT_TRUE(world_.Reaches(*peer_, number + 1));
    EXPECT_THAT(Troubles(), Not(HasSubstr("refused")));
  }
}

TEST_F(RefusedUpdateTest, AnUpdateThatOvertakesItsPredecessorWaitsForItsTurn) {
  const std::string first = ValidUpdate(world_.blocks);
  EXPECT_FALSE(Offer(2, ValidUpdate(world_.blocks), ledger::BlockOrigin::kGossip)) << "it must not be passed on yet";
  EXPECT_THAT(Troubles(), Not(HasSubstr("refused")));
  world_.Offer(*peer_, 3, ValidUpdate(world_.blocks));
  world_.Offer(*peer_, 1, first);
  ASSERT_TRUE(world_.Reaches(*peer_, 4));
  EXPECT_EQ(Sequence(), 3U);
  EXPECT_FALSE(peer_->FindChannel("mychannel")->last_refusal());
}

TEST_F(RefusedUpdateTest, AStoredOneStopsItsChannelAndNothingIsDeleted) {
  StoreUnchecked({ValidUpdate(forger_), forger_.Next(), ForgedUpdate(forger_), ValidUpdate(forger_), forger_.Next()});
  for (int start = 0; start < 2; ++start) {
    Restart();
    EXPECT_EQ(peer_->FindConfig("mychannel"), nullptr);
    EXPECT_THAT(Troubles(), AllOf(HasSubstr("configuration block 3"), HasSubstr("Org2MSP/MSP not satisfied"),
                                  HasSubstr("private data may have been disclosed"),
                                  HasSubstr("`grapevine node rollback -c mychannel -b 2`")));
  }
  const ledger::ChainReport report = Verify();
  EXPECT_EQ(report.height, 6U);
  ASSERT_TRUE(report.has_refused_update);
  EXPECT_THAT(report.problems[0].message, HasSubstr("block 3 is not genuine: invalid configuration update"));
}

TEST_F(RefusedUpdateTest, AStepThatCannotBeReadIsATroubleUntilItIsChecked) {
  const std::string before = forger_.Next();
  const std::string update = ValidUpdate(forger_);
  RestartWithUnreadableStep(before, update, forger_.Next());
  EXPECT_TRUE(world_.AdvanceUntil([&] { return !Troubles().contains("not all checked"); }, std::chrono::minutes(2)));
  EXPECT_TRUE(std::filesystem::exists(folder_ + "/" + committer::kCheckedConfigNote));
}

TEST_F(RefusedUpdateTest, AnInvalidUpdateBehindSuchAStepStopsTheChannelOnceItIsRead) {
  const std::string before = forger_.Next();
  const std::string update = ForgedUpdate(forger_);
  RestartWithUnreadableStep(before, update, forger_.Next());
  EXPECT_TRUE(world_.AdvanceUntil([&] { return peer_->FindConfig("mychannel") == nullptr; }, std::chrono::minutes(2)));
  EXPECT_THAT(Troubles(), HasSubstr("`grapevine node rollback -c mychannel -b 1`"));
}

TEST_F(RefusedUpdateTest, TheUpdatesThatAFabricPeerHasCheckedAreNotCheckedAgain) {
  const std::string forged = ForgedUpdate(forger_);
  peer_->FindLedger("mychannel")->Commit(base::Bytes(forged), [](const auto&) {}).Detach();
  ASSERT_TRUE(world_.Reaches(*peer_, 2));
  const ledger::BlockReader blocks = peer_->FindLedger("mychannel")->reader();
  const base::Bytes stored = blocks.Read(1).value();
  ASSERT_TRUE(blocks.WriteNote(committer::kTrustedBlocksNote,
                               committer::DescribeTrustedBlocks(ledger::ParseBlock(stored).value())));
  StoreUnchecked({ValidUpdate(forger_)});
  Restart();
  EXPECT_EQ(Sequence(), 2U);
  EXPECT_THAT(Verify().problems, ::testing::IsEmpty());
}

TEST_F(RefusedUpdateTest, ABlockThatNamesAnEarlierConfigurationNeitherBringsItBackNorStopsTheChannel) {
  const msp::Block update(base::Bytes(ValidUpdate(world_.blocks)));
  const msp::Block next(base::Bytes(world_.blocks.Next()));
  world_.Offer(*peer_, 1, update.bytes().ToString());
  world_.Offer(*peer_, 2, Sign({.number = 2, .previous_hash = update.hash(), .last_config = 0}, next));
  ASSERT_TRUE(world_.Reaches(*peer_, 3));
  Restart();
  EXPECT_EQ(Sequence(), 1U);

  world_.Offer(*peer_, 3, ValidUpdate(world_.blocks));
  ASSERT_TRUE(world_.Reaches(*peer_, 4));
  Restart();
  ASSERT_NE(peer_->FindConfig("mychannel"), nullptr) << Troubles();
  EXPECT_EQ(Sequence(), 2U);
}

TEST_F(RefusedUpdateTest, ABlockThatNamesNoConfigurationBlockStopsNeitherTheChannelNorTheCheck) {
  const auto offer = [&](const std::string& block) {
    const std::uint64_t number = peer_->FindLedger("mychannel")->height();
    world_.Offer(*peer_, number, block);
    EXPECT_TRUE(world_.Reaches(*peer_, number + 1));
    return msp::Block(base::Bytes(block)).hash();
  };
  // Block 2 names itself, and block 5 an ordinary block.
  for (const std::uint64_t named : {2U, 4U}) {
    const std::string previous = offer(world_.blocks.Next());
    const std::uint64_t number = world_.blocks.height();
    const msp::Block content(base::Bytes(world_.blocks.Next()));
    offer(Sign({.number = number, .previous_hash = previous, .last_config = named}, content));
    Restart();
    ASSERT_NE(peer_->FindConfig("mychannel"), nullptr) << Troubles();
    EXPECT_EQ(Sequence(), number / 3);

    const std::string update = ValidUpdate(world_.blocks);
    offer(update);
    Restart();
    EXPECT_EQ(peer_->FindLedger("mychannel")->reader().ReadNote(committer::kCheckedConfigNote).value_or(""),
              base::ToHex(msp::Block(base::Bytes(update)).hash()));
  }
}

// A take-over of a peer that has joined from a snapshot gives such a ledger. This snapshot is of block 10.
TEST_F(RefusedUpdateTest, ASnapshotIsNoPredecessorOfTheBlocksThatItCovers) {
  const auto data = datafolder::DataFolder::Open(world_.files, world_.folder / "taken").value();
  const msp::Block genesis{base::Bytes(forger_.genesis())};
  auto opened = data->OpenLedger("mychannel", {.first_block = 1, .previous_hash = genesis.hash()}).value();
  const base::Bytes update(ValidUpdate(forger_));
  ASSERT_FALSE(opened.store->Append(std::span(&update, 1)).error);
  const std::string snapped = grapevine::testing::TestData() / "data-folder-2/ledgersData/chains/chains/snapped";
  const auto checked = committer::CheckStoredConfigs(
      *opened.store, update,
      committer::SnapshotSource{.files = &world_.files, .folder = datafolder::SnapshotFolderOf(snapped)});
  EXPECT_TRUE(checked) << checked.error().message;
}

TEST_F(RefusedUpdateTest, AStoredOneThatSkipsAConfigurationStopsItsChannel) {
  const msp::Block first(base::Bytes(world_.blocks.Next()));
  ValidUpdate(forger_);
  const msp::Block second_update(base::Bytes(ValidUpdate(forger_)));
  const auto skipping = Sign({.number = 2, .previous_hash = first.hash(), .last_config = 2}, second_update);
  StoreUnchecked({first.bytes().ToString(), skipping});
  Restart();
  EXPECT_THAT(Troubles(), HasSubstr("configuration 2 does not follow configuration 0"));
}

}  // namespace
}  // namespace grapevine::runtime
