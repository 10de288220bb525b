// Peers find damaged blocks, and repair them from each other and from orderers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "committer/trusted_blocks.h"
#include "ledger/sealed_files.h"
#include "node/blocks/block_upkeep.h"
#include "simulation/peer_network.h"
#include "simulation/simulated_block.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class DamagedLedger : public ::testing::Test {
 protected:
  void Start(std::size_t peers, config::BlockFilesConfig blocks = {}, std::size_t count = 30) {
    simulation::PeerNetworkOptions options{.peers = {peers}};
    options.channel.blocks = blocks;
    network_.emplace(1, options);
    network_->StartAll();
    network_->chain().Order(std::vector{simulation::ConfigTransaction("mychannel", "second")});
    network_->Order(count);
    ASSERT_TRUE(network_->RunUntil([&] { return network_->AllHave(count + 2); }, 50s));
  }
  simulation::NodePeer& peer() { return network_->peer(0); }
  const ledger::BlockReader& reader() { return peer().ledger("mychannel").reader(); }
  std::string trouble() { return peer().Find("mychannel")->status().block_damage; }
  std::int64_t Metric(const std::string& name) {
    return peer().host().metrics().Snapshot().at("grapevine_blocks_" + name + "{channel=\"mychannel\"}");
  }

  void Zero(const std::string& path, std::size_t offset, std::size_t size) {
    const auto file = peer().disk().OpenForAppend(path).value();
    std::string content = file->ReadAt(0, SIZE_MAX).value();
    content.replace(offset, size, size, '\0');
    ASSERT_TRUE(file->Truncate(0) && file->Append(content) && file->Sync());
  }
  void ZeroBlocks(std::uint64_t first, std::uint64_t end) {
    for (; first < end; ++first) {
      const ledger::BlockEntry entry = reader().index().FindEntry(first).value().value();
      Zero(ledger::BlockFilePath("chains/mychannel", entry.location.file), entry.location.offset, entry.body_bytes);
    }
  }
  void ExpectRepaired(std::int64_t blocks) {
    ASSERT_TRUE(network_->RunUntil([&] { return Metric("repaired") >= blocks; }, 3min)) << trouble();
    for (std::uint64_t number = 0; number < network_->chain_height(); ++number) {
      EXPECT_EQ(msp::Block(reader().Read(number).value()).hash(), msp::Block(network_->chain().block(number)).hash());
    }
    EXPECT_EQ(trouble(), "");
    EXPECT_EQ(Metric("damaged"), 0);
    network_->orderer(0).Behave({});
    network_->Order(1);
    EXPECT_TRUE(network_->RunUntil([&] { return network_->AllHave(network_->chain_height()); }, 2min));
  }

  std::optional<simulation::PeerNetwork> network_;
};

TEST_F(DamagedLedger, TheScrubFindsDamageAndAPeerSuppliesTheBlocks) {
  Start(2);
  network_->orderer(0).Behave({.withholds_from = 0});
  ZeroBlocks(3, 26);
  ExpectRepaired(23);
  EXPECT_EQ(Metric("scrub_height"), 32);
  EXPECT_EQ(Metric("scrub_passes"), 1);
}

TEST_F(DamagedLedger, AloneThePeerNamesTheBlockUntilAnOrdererSendsTheRightOne) {
  Start(1, {.scrub_interval = {}});
  network_->orderer(0).Behave({.lies = {{5, network_->chain().ForgedBlock(5)}}});
  ZeroBlocks(5, 6);
  EXPECT_FALSE(reader().Read(5));
  network_->RunFor(20s);
  EXPECT_THAT(trouble(), ::testing::StartsWith("block 5 is damaged: no peer or orderer has sent a sound copy"));
  EXPECT_EQ(Metric("damaged"), 1);
  network_->orderer(0).Behave({});
  ExpectRepaired(1);
}

TEST_F(DamagedLedger, APeerAtTheSameHeightSuppliesTheLastBlock) {
  Start(2, {}, 3);
  network_->orderer(0).Behave({.withholds_from = 0});
  ZeroBlocks(network_->chain_height() - 1, network_->chain_height());
  ExpectRepaired(1);
}

TEST_F(DamagedLedger, AFileThatCannotBeRepairedDoesNotHoldUpALaterOne) {
  Start(1, {.file_kilobytes = 4, .scrub_interval = {}});
  network_->orderer(0).Behave({.lies = {{5, network_->chain().ForgedBlock(5)}}});
  for (const std::uint64_t number : {5U, 25U}) {
    ZeroBlocks(number, number + 1);
    ASSERT_FALSE(reader().Read(number));
  }
  network_->RunFor(20s);
  EXPECT_FALSE(reader().Read(5));
  EXPECT_TRUE(reader().Read(25));
}

TEST_F(DamagedLedger, APeersCopyWithAWrongSignatureIsRefused) {
  Start(2);
  network_->orderer(0).Behave({.withholds_from = 0});
  ledger::BlockView block = ledger::ParseBlock(network_->chain().block(5)).value();
  block.metadata[0] = "";
  auto& other = const_cast<ledger::Ledger&>(network_->peer(1).ledger("mychannel"));
  const base::Handle changed = other.Maintain<void>(
      [&](ledger::BlockStore& store) {
        return ledger::BlockMaintenance(store).Replace({{5, base::Bytes(ledger::SerializeBlock(block))}});
      },
      [](const base::Result<void>& replaced) { EXPECT_TRUE(replaced); });
  ZeroBlocks(5, 6);
  network_->RunFor(90s);
  EXPECT_EQ(Metric("damaged"), 1);
  network_->orderer(0).Behave({});
  ExpectRepaired(1);
}

TEST_F(DamagedLedger, ThePeerStartsWithoutItsConfigurationBlockAndItsLastBlocks) {
  Start(1, {.scrub_interval = {}});
  ZeroBlocks(0, 2);
  ZeroBlocks(29, 32);
  peer().Stop();
  ASSERT_TRUE(peer().Restart());
  EXPECT_EQ(network_->height(0), 32U);
  EXPECT_EQ(peer().ledger("mychannel").config_block().value().number, 1U);
  ExpectRepaired(5);
}

TEST_F(DamagedLedger, ThePeerStartsWithoutAnyOfItsBlockFiles) {
  Start(1, {.file_kilobytes = 4, .scrub_interval = {}});
  const auto files = ledger::ListBlockFiles(peer().disk(), "chains/mychannel").value();
  for (const auto file : files) ASSERT_TRUE(peer().disk().Remove(ledger::BlockFilePath("chains/mychannel", file)));
  peer().Stop();
  ASSERT_TRUE(peer().Restart());
  ExpectRepaired(32);
}

// Releases up to 0.4 wrote only this note, and accept only its form.
TEST_F(DamagedLedger, ARepairKeepsTheTrustInFabricsCodes) {
  Start(1);
  const auto describe = [&] {
    return committer::DescribeTrustedBlocks(ledger::ParseBlock(reader().Read(5).value()).value());
  };
  const base::Bytes stored = reader().Read(5).value();
  ledger::BlockView other = ledger::ParseBlock(stored).value();
  other.metadata[0] = "the signature of another orderer";
  network_->orderer(0).Behave({.lies = {{5, base::Bytes(ledger::SerializeBlock(other))}}});
  const std::string before = describe();
  ASSERT_TRUE(reader().WriteNote(committer::kTrustedBlocksNote, before));
  ZeroBlocks(5, 6);
  ExpectRepaired(1);
  ASSERT_NE(describe(), before);
  EXPECT_EQ(reader().ReadNote(committer::kTrustedBlocksNote), describe());
  ASSERT_TRUE(reader().WriteNote(committer::kTrustedBlocksNote, "damaged"));
  EXPECT_EQ(committer::ReadTrustedHeight(reader()), 6U);
  ASSERT_TRUE(peer().disk().Remove(std::string("chains/mychannel/") + committer::kTrustedBlocksNote));
  EXPECT_EQ(committer::ReadTrustedHeight(reader()), 0U);
}

TEST_F(DamagedLedger, FullFilesAreSealedAlsoAfterARepair) {
  Start(1, {.compress = true, .file_kilobytes = 4});
  const std::string path = ledger::BlockFilePath("chains/mychannel", 1);
  const auto is_sealed = [&] { return !peer().disk().OpenForRead(path); };
  ASSERT_TRUE(network_->RunUntil(is_sealed, 10s));
  Zero(path + ledger::kSealedEnd, 20, 100);
  ExpectRepaired(2);
  EXPECT_TRUE(network_->RunUntil(is_sealed, 10s));
}

TEST_F(DamagedLedger, TheScrubContinuesAtItsNoteKeepsItsPaceAndRepeats) {
  Start(1, {.scrub_interval = 2min}, 300);
  ASSERT_TRUE(reader().WriteNote("grapevine_scrubbed.txt", "150"));
  ASSERT_TRUE(network_->RunUntil([&] { return Metric("scrub_height") > 0; }, 2min));
  EXPECT_GT(Metric("scrub_height"), 150);
  network_->RunFor(BlockUpkeep::kStep / 2);
  EXPECT_EQ(Metric("scrub_passes"), 0);
  ZeroBlocks(7, 8);
  ExpectRepaired(1);
  EXPECT_EQ(reader().ReadNote("grapevine_scrubbed.txt"), "0");
}

TEST_F(DamagedLedger, TheNextScrubCoversTheBlocksThatWereAddedSince) {
  Start(1, {.scrub_interval = 1min}, 3);
  ASSERT_TRUE(network_->RunUntil([&] { return Metric("scrub_passes") == 1; }, 2min));
  network_->Order(3);
  ASSERT_TRUE(network_->RunUntil([&] { return network_->AllHave(8); }, 10s));
  ZeroBlocks(6, 7);
  ExpectRepaired(1);
}

TEST_F(DamagedLedger, APausedScrubIsReportedOnlyUntilItContinues) {
  Start(1, {}, 3);
  // The scrub must write a second note beside this one.
  const base::Bytes block = reader().Read(3).value();
  ASSERT_TRUE(reader().WriteNote(committer::kTrustedBlocksNote,
                                 committer::DescribeTrustedBlocks(ledger::ParseBlock(block).value())));
  peer().disk().SetReadOnly(true);
  network_->RunFor(90s);
  EXPECT_THAT(trouble(), ::testing::StartsWith("the scrub of the blocks is paused"));
  peer().disk().SetReadOnly(false);
  ASSERT_TRUE(network_->RunUntil([&] { return Metric("scrub_passes") == 1; }, 2min));
  EXPECT_EQ(trouble(), "");
}

}  // namespace
}  // namespace grapevine::node
