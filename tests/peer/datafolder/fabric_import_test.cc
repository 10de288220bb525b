// A node goes on with what a Fabric peer has left: tests/data/fabric-folder is the data folder of one.
#include "datafolder/takeover/fabric_import.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "database/leveldb_index.h"
#include "datafolder/block_numbers_file.h"
#include "datafolder/data_folder.h"
#include "datafolder/fabric_import_world.h"
#include "datafolder/takeover/linked_blocks.h"
#include "datafolder/takeover/restored_blocks.h"
#include "ledger/block_files.h"
#include "privatestore/store/imported_sets.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "support/paths.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

constexpr const char* kPackage = "labcc_1.ba3c2e660f9536ff861d4a1377a5cd5ef4d474e5aac04e344351bd9275534cc0.tar.gz";

using FabricImportTest = FabricImportWorld;

TEST_F(FabricImportTest, TheNodeHasBlocksPrivateDataAndPackagesOfThePeer) {
  const auto original = Original();
  const auto done = Import();
  ASSERT_TRUE(done) << done.error().message;
  ASSERT_EQ(done->ledgers.size(), 1U);
  EXPECT_EQ(done->ledgers[0].channel, "mychannel");
  EXPECT_EQ(done->ledgers[0].left_out, "");
  EXPECT_EQ(done->ledgers[0].height, kHeight);
  EXPECT_EQ(done->ledgers[0].private_sets, kImportedSets);
  EXPECT_EQ(done->packages, std::vector<std::string>{kPackage});
  EXPECT_TRUE(fs::exists(to_ / "lifecycle/chaincodes" / kPackage));

  const auto peer = world_.Start(world_.Options(0, 0, "data"));
  ASSERT_NE(peer, nullptr);
  const auto& data = *peer->FindChannel("mychannel")->private_data();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return data.gathered_to() == kHeight && data.use().sets == 0; }));
  std::uint64_t held = 0;
  for (const auto& [collection, use] : data.collections()) held += use.held;
  EXPECT_EQ(held, kImportedSets);
  EXPECT_EQ(data.health().missing(), 0U);
  EXPECT_EQ(Original(), original);
}

TEST_F(FabricImportTest, AChannelThatIsHereStaysAsItIs) {
  ASSERT_EQ(ErrorOfImport(), "");
  const auto again = Import();
  ASSERT_TRUE(again);
  EXPECT_EQ(again->ledgers[0].left_out, "it is here already");
  EXPECT_TRUE(again->packages.empty());
}

TEST_F(FabricImportTest, AChannelThatBeginsWithASnapshotIsLeftOutWithoutOne) {
  std::ofstream(from_ / "ledgersData/chains/chains/mychannel/bootstrappingSnapshot.info") << "x";
  for (const char* block : {"5", "12"}) fs::create_directories(from_ / "snapshots/completed/mychannel" / block);
  const auto done = Import();
  ASSERT_TRUE(done);
  EXPECT_THAT(done->ledgers[0].left_out, HasSubstr("peer snapshot submitrequest -c mychannel -b 0"));
  EXPECT_FALSE(fs::exists(to_ / "ledgersData/chains/chains/mychannel"));
}

TEST_F(FabricImportTest, AChannelThatIsLeftOutIsATroubleUntilItIsDismissed) {
  std::ofstream(from_ / "ledgersData/chains/chains/mychannel/bootstrappingSnapshot.info") << "x";
  ASSERT_EQ(ErrorOfImport(), "");
  for (const bool dismisses : {false, true}) {
    const auto peer = world_.Start(world_.Options(0, 0, "data"));
    const auto troubles = CheckHealth(*peer);
    ASSERT_EQ(troubles.size(), 1U);
    EXPECT_THAT(troubles[0].reason, HasSubstr("channel mychannel was not taken over from the Fabric peer"));
    EXPECT_THAT(troubles[0].reason, HasSubstr("`grapevine channel leave -c mychannel`"));
    if (!dismisses) continue;
    EXPECT_TRUE(peer->LeaveChannel("mychannel"));
    EXPECT_TRUE(CheckHealth(*peer).empty());
  }
  ASSERT_EQ(ErrorOfImport(), "") << "a shared folder is taken over at every start";
  EXPECT_TRUE(CheckHealth(*world_.Start(world_.Options(0, 0, "data"))).empty());
}

TEST_F(FabricImportTest, AChannelThatIsLeftOutIsNoTroubleOnceItIsJoined) {
  std::ofstream(from_ / "ledgersData/chains/chains/mychannel/bootstrappingSnapshot.info") << "x";
  ASSERT_EQ(ErrorOfImport(), "");
  auto peer = world_.Start(world_.Options(0, 0, "data"));
  EXPECT_EQ(peer->LeftOutChannels().size(), 1U);
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  EXPECT_TRUE(peer->LeftOutChannels().empty());
  peer.reset();
  EXPECT_TRUE(world_.Start(world_.Options(0, 0, "data"))->LeftOutChannels().empty());
}

TEST_F(FabricImportTest, NothingIsTakenFromAPeerThatRuns) {
  const int lock = open((from_ / "ledgersData/fileLock/LOCK").c_str(), O_RDWR | O_CLOEXEC);
  ASSERT_EQ(flock(lock, LOCK_EX | LOCK_NB), 0);
  EXPECT_THAT(ErrorOfImport(), HasSubstr("is running: stop it first"));
  close(lock);
  EXPECT_EQ(ErrorOfImport(), "");
}

TEST_F(FabricImportTest, ADamagedFolderLeavesNoHalfOfAChannel) {
  fs::resize_file(from_ / "ledgersData/chains/chains/mychannel/blockfile_000000", 1000);
  EXPECT_THAT(ErrorOfImport(), HasSubstr("has no complete block"));
  EXPECT_FALSE(fs::exists(to_ / "ledgersData/chains/chains/mychannel"));
  fs::remove_all(from_ / "ledgersData");
  EXPECT_THAT(ErrorOfImport(), HasSubstr("is not the data folder of a Fabric peer"));
}

TEST_F(FabricImportTest, FabricsResetDoesNotReachTheNodesBlocks) {
  SplitBlocks();
  ASSERT_EQ(ErrorOfImport(), "");
  for (std::uint64_t file = 0; file < 4; ++file) fs::resize_file(BlockFile(from_, file), 0);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(FabricImportTest, SetsAheadOfTheBlocksAreUsedWhenTheirBlocksCome) {
  const std::vector<std::string> records = Records();
  fs::resize_file(BlockFile(from_, 0), records[0].size());
  std::ofstream(fs::path(BlockFile(from_, 0)).replace_filename("__preResetHeight")) << kHeight;
  const auto done = Import();
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(done->ledgers[0].height, 1U);
  EXPECT_EQ(done->ledgers[0].private_height, kHeight);
  EXPECT_EQ(datafolder::DataFolder::Open(files_, to_).value()->ResetHeight("mychannel"), kHeight);
  fs::remove_all(from_);

  std::vector<std::string> blocks;
  ledger::RecordReader reader(files_.OpenForRead(BlockFile(testing::TestData() / "fabric-folder", 0)).value(),
                              records[0].size(), 1U << 20);
  while (blocks.size() < kHeight - 1) blocks.push_back(ledger::SerializeBlock(reader.Next().value().block));
  EXPECT_TRUE(NodeHolds(kImportedSets, blocks));
}

TEST_F(FabricImportTest, AnImportThatIsStoppedAfterEveryStepDoesNothingTwice) {
  SplitBlocks();
  // Each call reaches one step further. The last block file that is there counts as a step again.
  std::size_t calls = 0;
  base::Result<datafolder::FabricImport> done = base::Fail(base::ErrorCode::kCancelled, "not begun");
  for (; !done; ++calls) {
    ASSERT_EQ(done.error().code, base::ErrorCode::kCancelled) << done.error().message;
    ASSERT_LT(calls, 4 + kHeight + 1);
    EXPECT_FALSE(fs::exists(BlockFile(to_, 0)));
    done = Import([steps = std::min<std::size_t>(calls, 3)]() mutable { return steps-- == 0; });
  }
  EXPECT_GT(calls, 4U);
  EXPECT_EQ(files_.copied, 4U);
  EXPECT_FALSE(log_.With("channel mychannel: copying block file 4 of 4").empty());
  EXPECT_FALSE(log_.With("channel mychannel: importing the private data of block 7 of 7").empty());
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(FabricImportTest, AStoppedImportFollowsWhatFabricDoesMeanwhile) {
  const auto first_record = Records()[0].size();
  SplitBlocks();
  const auto stop_at = [&](const char* line) { return Import([&] { return !log_.With(line).empty(); }); };
  ASSERT_FALSE(stop_at("block 7 of 7"));
  for (std::uint64_t file = 1; file < 4; ++file) fs::remove(BlockFile(from_, file));
  fs::resize_file(BlockFile(from_, 0), first_record);
  const fs::path stopped = world_.folder / "stopped";
  fs::copy(to_, stopped, fs::copy_options::recursive);
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(datafolder::DataFolder::Open(files_, to_).value()->OpenLedger("mychannel").value().store->height(), 1U);

  Change("ledgerProvider", "smychannel", std::nullopt);
  ASSERT_TRUE(datafolder::ImportFabricFolder(files_, from_, stopped, "Org1MSP"));
  EXPECT_TRUE(fs::is_empty(datafolder::ChainsFolder(stopped)));
  const auto data = datafolder::DataFolder::Open(files_, stopped).value();
  EXPECT_FALSE(privatestore::ImportedSets(data->private_data(), "mychannel").FindBlock(0).value());
}

TEST_F(FabricImportTest, ALaterImportTakesWhatIsMissingAndReadsOnlyTheLastBlockFile) {
  using std::string_literals::operator""s;
  SplitBlocks();
  std::pair<std::string, std::string> first;
  ASSERT_TRUE(
      LevelDbIndex::Open(from_ / "ledgersData/pvtdataStore").value()->Scan("mychannel\0\2"s, [&](auto key, auto value) {
        first = {std::string(key), std::string(value)};
        return false;
      }));
  Change("pvtdataStore", first.first, std::nullopt);
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_TRUE(NodeHolds(kImportedSets - 1));
  Change("pvtdataStore", first.first, first.second);
  files_.read.clear();
  EXPECT_EQ(Import().value().ledgers[0].private_sets, 1U);
  EXPECT_THAT(files_.read, ::testing::ElementsAre("blockfile_000003"));
  EXPECT_TRUE(NodeHolds(kImportedSets));
  EXPECT_EQ(Import().value().ledgers[0].private_sets, 0U);
}

TEST_F(FabricImportTest, APausedChannelIsTakenOverAndStaysPaused) {
  Change("ledgerProvider", "smychannel", "\x08\x01");
  EXPECT_EQ(Import().value().ledgers[0].left_out, "");
  EXPECT_THAT(datafolder::DataFolder::Open(files_, to_).value()->PausedChannels(), ::testing::ElementsAre("mychannel"));
  ASSERT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->Resume("mychannel"));
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(FabricImportTest, ChangesOfSnapshotRequestsAreTakenOverOnce) {
  using Blocks = std::set<std::uint64_t>;
  const auto key = [](char block) { return std::string("mychannel/2") + '\0' + "s\1" + block; };
  const auto requests_after_import = [&] {
    EXPECT_EQ(ErrorOfImport(), "");
    return datafolder::ReadBlockNumbers(files_, datafolder::SnapshotRequestsFolder(to_), "mychannel").value();
  };
  for (const char block : {'\x10', '\x20', '\x30'}) Change("bookkeeper", key(block), "");
  EXPECT_EQ(requests_after_import(), (Blocks{0x10, 0x20, 0x30}));
  ASSERT_TRUE(
      datafolder::WriteBlockNumbers(files_, datafolder::SnapshotRequestsFolder(to_), "mychannel", {0x20, 0x30, 0x40}));
  Change("bookkeeper", key('\x20'), std::nullopt);
  Change("bookkeeper", key('\x50'), "");
  EXPECT_EQ(requests_after_import(), (Blocks{0x30, 0x40, 0x50}));
  fs::remove_all(from_ / "ledgersData/bookkeeper");  // as Fabric's rebuild-dbs does
  EXPECT_EQ(requests_after_import(), (Blocks{0x30, 0x40, 0x50}));
}

TEST_F(FabricImportTest, AFullDiskIsNamedAndGetsItsSpaceBack) {
  SplitBlocks();
  files_.full_at = "blockfile_000002";
  EXPECT_THAT(ErrorOfImport(), HasSubstr("No space left on device; the channel needs about 1 MB"));
  for (const auto& entry : fs::recursive_directory_iterator(datafolder::ChainsFolder(to_)))
    EXPECT_TRUE(entry.is_directory()) << entry;
  files_.full_at.clear();
  EXPECT_EQ(ErrorOfImport(), "");
}

TEST_F(FabricImportTest, LinksOfEarlierReleasesBecomeCopiesButThoseOfABackupStay) {
  ImportWithLinks();
  const fs::path backup = world_.folder / "backup";
  fs::copy(to_, backup, fs::copy_options::recursive | fs::copy_options::create_hard_links);
  files_.full_at = "blockfile_";
  ASSERT_TRUE(CopyLinks());
  EXPECT_THAT(log_.With("still links"), ::testing::ElementsAre(HasSubstr("No space left")));
  files_.full_at.clear();
  ASSERT_TRUE(CopyLinks());
  EXPECT_TRUE(fs::equivalent(BlockFile(to_, 3), BlockFile(backup, 3)));
  for (std::uint64_t file = 0; file < 4; ++file) fs::resize_file(BlockFile(from_, file), 0);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(FabricImportTest, ALinkedFileThatWasCutIsNamedAndCanBeFilledAgain) {
  const std::vector<std::string> records = Records();
  ImportWithLinks();
  fs::resize_file(BlockFile(from_, 0), records[0].size());
  ASSERT_TRUE(CopyLinks());
  EXPECT_THAT(log_.With("`peer node reset` or `rollback` has cut it"),
              ::testing::ElementsAre(HasSubstr("blockfile_000000")));

  // The blocks that the Fabric peer fetches again may have metadata of another length.
  ledger::RecordReader reader(files_.OpenForRead(BlockFile(from_, 0)).value(), 0, 1U << 20);
  ledger::BlockView genesis = reader.Next().value().block;
  genesis.metadata.emplace_back("more");
  std::string longer;
  ledger::AppendRecord(longer, genesis);
  std::ofstream(BlockFile(from_, 0)) << longer << records[1];
  ASSERT_TRUE(CopyLinks());
  EXPECT_EQ(fs::hard_link_count(BlockFile(to_, 0)), 1U);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(FabricImportTest, BlocksThatNoFabricPeerListsAreNamed) {
  Change("ledgerProvider", "smychannel", std::nullopt);
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(log_.With("the Fabric peer does not list this channel").size(), 1U);
  fs::remove_all(from_ / "ledgersData/ledgerProvider");
  ASSERT_TRUE(datafolder::AdoptRestoredBlocks(files_, from_, to_, log_.logger()));
  EXPECT_EQ(log_.With("restore ledgersData/ledgerProvider").size(), 1U);
  EXPECT_TRUE(fs::exists(BlockFile(from_, 0)));
}

}  // namespace
}  // namespace grapevine::runtime
