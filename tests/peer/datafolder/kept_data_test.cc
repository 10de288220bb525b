// Read errors and lost files make the peer remove nothing that it cannot replace (docs/internals/removals.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "committer/trusted_blocks.h"
#include "datafolder/fabric_import_world.h"
#include "datafolder/snapshot_ledger.h"
#include "datafolder/stored_channel.h"
#include "datafolder/takeover/channel_copy.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/restored_blocks.h"
#include "os/throwaway_data.h"
#include "privatestore/gathering/gatherer.h"
#include "privatestore/played_chain.h"
#include "support/file_damage.h"
#include "support/nearly_full_disk.h"
#include "support/private_sets.h"
#include "support/scratch_folder.h"
#include "support/unreadable_files.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class KeptDataTest : public FabricImportWorld {
 protected:
  void SetUp() override {
    SplitBlocks();
    ASSERT_EQ(ErrorOfImport(), "");
    data_ = datafolder::DataFolder::Open(unreadable_, to_).value();
    ASSERT_TRUE(data_->UseRules("goleveldb") && data_->state("mychannel").Open() && data_->OpenLedger("mychannel"));
  }

  // Runs `action` once for each of its reads, which fails.
  void FailEachRead(const std::function<void()>& action) {
    for (int failing = 0, reads = 1; failing <= reads; ++failing) {
      SCOPED_TRACE(failing);
      reads = 0;
      unreadable_.fails = [&](const std::string&) { return reads++ == failing; };
      action();
      unreadable_.fails = [](const std::string&) { return false; };
    }
  }
  void ExpectDatabasesKept() {
    EXPECT_TRUE(fs::exists(to_ / "ledgersData/stateLeveldb/mychannel/CURRENT"));
    EXPECT_EQ(data_->block_index("mychannel").LastIndexed().value(), kHeight - 1);
  }

  const ThrowawayData no_syncs_;
  test::UnreadableFiles unreadable_{files_};
  std::unique_ptr<datafolder::DataFolder> data_;
};

TEST_F(KeptDataTest, AReadErrorAtTheStartRemovesNothing) {
  FailEachRead([&] {
    static_cast<void>(data_->UseRules("goleveldb"));
    const auto opened = data_->OpenLedger("mychannel");
    EXPECT_TRUE(opened ? opened->store->recovery().indexed_blocks == 0 : opened.error().code == base::ErrorCode::kIo);
    fs::create_directory(data_->ImportFolder("mychannel"));
    static_cast<void>(datafolder::DiscardChannelCopy(unreadable_, *data_, "mychannel"));
    ExpectDatabasesKept();
  });
  EXPECT_EQ(committer::ReadTrustedHeight(data_->OpenLedger("mychannel").value().store->reader()), kHeight);
}

TEST_F(KeptDataTest, AReadErrorDoesNotCostTheFabricPeerItsBlocks) {
  const base::Bytes genesis = data_->OpenLedger("mychannel").value().store->reader().Read(0).value();
  data_.reset();
  fs::remove_all(from_ / "ledgersData/pvtdataStore");
  for (std::uint64_t file = 1; file < 4; ++file) fs::remove(BlockFile(from_, file));
  const auto before = Original();
  FailEachRead([&] {
    EXPECT_FALSE(datafolder::JoinFabricPeer(unreadable_, from_, "mychannel", genesis));
    static_cast<void>(datafolder::AdoptRestoredBlocks(unreadable_, from_, world_.folder / "other", log_.logger()));
  });
  EXPECT_TRUE(Original() == before);
}

TEST_F(KeptDataTest, OfflineCommandsKeepTheIndexThatARepairNeeds) {
  test::FlipBitAt(BlockFile(to_, 1), fs::file_size(BlockFile(to_, 1)) - 1);
  for (const bool is_missing : {false, true}) {
    if (is_missing) fs::remove(BlockFile(to_, 1));
    EXPECT_FALSE(data_->RemoveDatabases());
    EXPECT_FALSE(data_->RollBack("mychannel", 5));
    ExpectDatabasesKept();
  }
  ASSERT_TRUE(data_->RollBack("mychannel", 1));
  EXPECT_EQ(data_->OpenLedger("mychannel").value().store->height(), 2U);
}

TEST_F(KeptDataTest, WithoutAnIndexAMissingFileIsRolledBackAsThePeerAdvises) {
  ASSERT_TRUE(data_->RemoveDatabases());
  fs::remove(BlockFile(to_, 1));
  const auto opened = data_->OpenLedger("mychannel");
  EXPECT_THAT(opened ? "" : opened.error().message, HasSubstr("rollback -c mychannel -b 1"));
  ASSERT_TRUE(data_->RollBack("mychannel", 1));
  EXPECT_EQ(committer::ReadTrustedHeight(data_->OpenLedger("mychannel").value().store->reader()), 2U);
}

TEST_F(KeptDataTest, AnIndexWhoseDeletionWasInterruptedIsRebuilt) {
  base::IndexBatch entries;  // These follow the real transactions' entries, and fill two batches of deletions.
  for (int i = 0; i < 20'000; ++i) entries.Put(fmt::format("mychannel{}a{:05}", '\0', i), "");
  ASSERT_TRUE(data_->block_index("mychannel").Write(entries, false));
  {
    constexpr std::uint64_t kRoomForOneBatch = 250'000;
    const auto log = test::LargestFileWith(to_ / "ledgersData/chains/index", ".log");
    const test::NearlyFullDisk disk(fs::file_size(log) + kRoomForOneBatch);
    ASSERT_FALSE(data_->RemoveDatabases());
  }
  data_.reset();
  data_ = datafolder::DataFolder::Open(files_, to_).value();
  ASSERT_FALSE(data_->block_index("mychannel").FindExtent(1, 0).value());
  ASSERT_TRUE(data_->OpenLedger("mychannel"));
  EXPECT_TRUE(data_->block_index("mychannel").FindExtent(1, 0).value());
}

TEST_F(KeptDataTest, APurgeThatOnlyANewValidationAcceptsIsObeyed) {
  namespace sets = grapevine::testing;
  const auto is_purged = [&](const std::set<std::size_t>& invalid) {
    privatestore::PlayedChain chain(::common::Block().SerializeAsString());
    chain.Define(sets::kChaincode, 0, sets::ConfigsFor({sets::kOrg1}, "own"));
    const sets::PrivateWrite purge{.key = "key", .is_delete = true, .is_purge = true};
    chain.AddUnsigned({sets::PrivateTransaction("purge", {{"own", {purge}}})}, invalid);
    privatestore::TransientStore pushed(data_->private_data(), "mychannel", {});
    privatestore::Gatherer gatherer(data_->private_data(), "mychannel", sets::kOrg1, pushed, {});
    EXPECT_TRUE(gatherer.Gather(*chain.View(chain.height()), {}) && gatherer.store().Sync());
    return gatherer.store().uses().at({sets::kChaincode, "own"}).purged > 0;
  };
  const std::vector<std::function<base::Result<void>()>> remedies = {[&] { return data_->UseRules("CouchDB"); },
                                                                     [&] { return data_->RemoveDatabases(); },
                                                                     [&] { return data_->Reset(); }};
  for (const auto& remedy : remedies) {
    ASSERT_TRUE(data_->RemovePrivateData("mychannel"));
    ASSERT_FALSE(is_purged({0}));
    ASSERT_TRUE(remedy());
    EXPECT_TRUE(is_purged({}));
  }
}

TEST_F(KeptDataTest, AStateWithADamagedSnapshotIsKept) {
  fs::create_directory(data_->LedgerFolder("mychannel") + "/grapevine_snapshot");
  EXPECT_FALSE(data_->RemoveDatabases());
  EXPECT_FALSE(data_->RollBack("mychannel", 5));
  EXPECT_FALSE(data_->UseRules("CouchDB"));
  ExpectDatabasesKept();
}

TEST_F(KeptDataTest, AStateWhoseSnapshotIsLostIsKept) {
  const ledger::ChainStart start{5, std::string(32, 'h')};
  const fs::path state = to_ / "ledgersData/stateLeveldb/late";
  ASSERT_TRUE(data_->state("late").Open() && datafolder::OpenStoredChannel(*data_, "late", start, {}));
  const auto opened = datafolder::OpenStoredChannel(*data_, "late", {}, {});
  EXPECT_THAT(opened ? "" : opened.error().message, HasSubstr("grapevine_snapshot' is missing"));
  EXPECT_FALSE(data_->RemoveDatabases());
  EXPECT_FALSE(data_->UseRules("CouchDB"));
  ASSERT_GT(fs::remove_all(state), 0U);
  EXPECT_TRUE(data_->RemoveDatabases()) << "a ledger without a world state needs no snapshot";
}

// The peer has committed a private transaction, and the channel's blocks were then removed by hand.
class RejoinBySnapshotTest : public KeptDataTest {
 protected:
  void LeavePrivateData(std::uint64_t block, const std::string& tx_id) {
    privatestore::CommittedStore store(data_->private_data(), "mychannel");
    ASSERT_TRUE(store.Load());
    store.SampleTransaction({block, 0, "cc", "collection"}, tx_id);
    ASSERT_TRUE(store.WriteProgress({.next = block + 1}));
    fs::remove_all(data_->LedgerFolder("mychannel"));
  }
  std::string Join() {
    const auto draft = FolderDraft::Make(files_, data_->LedgerFolder("mychannel") + kDraftEnd).value();
    fs::copy(grapevine::testing::TestData() / "data-folder-2/snapshots/completed/mychannel/21",
             datafolder::SnapshotFolderOf(draft->path()));
    const auto begun = data_->BeginLedger("mychannel", *draft);
    return begun ? "" : begun.error().message;
  }
};

TEST_F(RejoinBySnapshotTest, AnotherNetworksSnapshotIsRefusedUntilTheChannelIsUnjoined) {
  LeavePrivateData(21, "foreign");
  EXPECT_THAT(Join(), HasSubstr("`grapevine node unjoin -c mychannel`"));
  EXPECT_FALSE(data_->HasLedger("mychannel"));
  EXPECT_TRUE(data_->Remove("mychannel"));
  EXPECT_FALSE(data_->Remove("mychannel"));
  EXPECT_EQ(Join(), "");
}

TEST_F(RejoinBySnapshotTest, AnEarlierSnapshotOrOneWithAKnownTransactionIsAccepted) {
  LeavePrivateData(22, "later");
  EXPECT_EQ(Join(), "");
  LeavePrivateData(20, "forked");
  LeavePrivateData(5, "072dfc1a2b459d4a26bc778d82d341a87253c2613998e803078bfe4acdb8653f");
  EXPECT_EQ(Join(), "");
}

TEST_F(RejoinBySnapshotTest, UnjoinKeepsThePrivateDataOfAPreparedTakeOver) {
  LeavePrivateData(5, "prepared");
  fs::create_directories(data_->ImportFolder("mychannel") + "/content");
  EXPECT_FALSE(data_->Remove("mychannel"));
}

TEST_F(RejoinBySnapshotTest, UnjoinDoesNotTakeAnUnreadablePrivateStoreForAnEmptyOne) {
  LeavePrivateData(5, "left");
  data_.reset();
  const fs::path current = to_ / "grapevine/private_data/CURRENT";
  fs::rename(current, to_ / "CURRENT");
  fs::create_directory(current);
  const auto removed = datafolder::DataFolder::Open(files_, to_).value()->Remove("mychannel");
  EXPECT_THAT(removed ? "" : removed.error().message, HasSubstr("cannot look for its private data"));
  fs::remove(current);
  fs::rename(to_ / "CURRENT", current);
  EXPECT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->Remove("mychannel"));
}

// The database has the key "a" in a table, and "b", "c" and "d" in its log.
class LostLevelDbFilesTest : public ::testing::Test {
 protected:
  using enum LevelDbIndex::Damage;

  void SetUp() override {
    fs::remove_all(folder_);
    for (const std::string keys : {"a", "bcd"}) {
      const auto index = LevelDbIndex::Open(folder_).value();
      for (const char key : keys) ASSERT_TRUE(index->Write({{{std::string(1, key), "value"}}}, false));
    }
  }
  std::string ReadKeys(LevelDbIndex::Damage damage) const {
    const auto index = LevelDbIndex::Open(folder_, damage);
    if (!index) return index.error().code == base::ErrorCode::kCorrupt ? "damage" : "error";
    std::string keys;
    EXPECT_TRUE((*index)->Scan({}, [&](base::ByteView key, base::ByteView) { return !keys.append(key).empty(); }));
    return keys;
  }

  const ThrowawayData no_syncs_;
  const test::ScratchFolder scratch_;
  const fs::path folder_ = scratch_.path() / "database";
  const fs::path away_ = scratch_.path() / "away";
};

TEST_F(LostLevelDbFilesTest, AMissingOrUnreadableFileChangesNothing) {
  for (const auto damage : {kReport, kAsFabric}) {
    for (const std::string part : {".ldb", "MANIFEST", "CURRENT", ".log"}) {
      SCOPED_TRACE(part);
      SetUp();
      const fs::path file = test::LargestFileWith(folder_, part);
      fs::rename(file, away_);
      EXPECT_TRUE(part == ".log" || ReadKeys(damage) == "damage");
      fs::create_directory_symlink(".", file);  // It can be opened, but not read.
      EXPECT_TRUE(part == ".ldb" || ReadKeys(damage) == "error");
      fs::rename(away_, file);
      EXPECT_EQ(ReadKeys(damage), "abcd");
    }
  }
}

TEST_F(LostLevelDbFilesTest, ATableThatVanishesIsDamage) {
  const fs::path table = test::LargestFileWith(folder_, ".ldb");
  const auto index = LevelDbIndex::Open(folder_, kReport).value();
  fs::remove(table);
  EXPECT_FALSE(index->Get("a"));
  EXPECT_TRUE(index->is_damaged());
}

TEST_F(LostLevelDbFilesTest, NoLogIsUsedAfterAMissingOrShortOne) {
  for (const int kept : {-1, 0, 1, 2}) {
    SetUp();
    const fs::path log = test::LargestFileWith(folder_, ".log");
    const std::string content = grapevine::testing::WholeFile(log);
    const std::size_t batch = content.size() / 3;
    std::ofstream(folder_ / "000099.log") << content.substr(2 * batch);
    fs::remove(log);
    if (kept >= 0) std::ofstream(log) << content.substr(0, static_cast<std::size_t>(kept) * batch);
    EXPECT_EQ(ReadKeys(kReport), kept == 2 ? "abcd" : kept == 1 ? "ab" : "a");
  }
}

}  // namespace
}  // namespace grapevine::runtime
