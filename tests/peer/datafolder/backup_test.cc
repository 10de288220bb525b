// Backups of a folder that was taken over: eight blocks in four files, private data and a package.
#include "datafolder/backup/backup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <thread>

#include "datafolder/data_folder_check.h"
#include "datafolder/fabric_import_world.h"
#include "datafolder/takeover/shared_folder.h"
#include "ledger/sealed_files.h"
#include "os/throwaway_data.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/index_walk.h"
#include "privatestore/store/transient_keys.h"
#include "privatestore/store/transient_store.h"
#include "support/file_damage.h"
#include "support/private_sets.h"
#include "support/unreadable_files.h"
#include "wire/field_writer.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using grapevine::testing::WholeFile;
using ::testing::HasSubstr;

class BackupTest : public FabricImportWorld {
 protected:
  BackupTest() {
    SplitBlocks();
    EXPECT_EQ(ErrorOfImport(), "");
  }

  // These return the error's message, or an empty text.
  std::string BackUp() {
    auto made = datafolder::MakeBackup(files_, order_);
    if (made) report_ = *made;
    return made ? "" : made.error().message;
  }
  std::string Verify() {
    const auto verified = datafolder::VerifyBackup(files_, target_, order_.progress);
    return verified ? "" : verified.error().message;
  }
  void ExpectRefusal(const std::string& reason) {
    const auto before = FilesIn(target_);
    EXPECT_THAT(BackUp(), HasSubstr(reason));
    EXPECT_TRUE(FilesIn(target_) == before) << reason;
  }

  static std::map<std::string, std::string> FilesIn(const fs::path& folder) {
    std::map<std::string, std::string> files;
    for (const auto& entry : fs::recursive_directory_iterator(folder)) {
      if (entry.is_regular_file()) files[entry.path().lexically_relative(folder)] = WholeFile(entry.path());
    }
    return files;
  }
  static void Replace(const fs::path& to, const fs::path& from) {
    fs::remove_all(to);
    fs::copy(from, to, fs::copy_options::recursive);
  }
  std::unique_ptr<datafolder::DataFolder> Open(const fs::path& folder) {
    return datafolder::DataFolder::Open(world_.files, folder).value();
  }
  // Returns the height and the value of the key `a` that a start on a copy of the backup finds.
  std::string Restored() {
    Replace(spare_, target_);
    const auto data = Open(spare_);
    return fmt::format("{} {}", data->OpenLedger("mychannel").value().store->height(),
                       data->private_data().Get("a").value().value_or("none"));
  }
  void WriteTable(const std::string& value) {
    const auto data = Open(to_);
    ASSERT_TRUE(data->private_data().Write({{{"a", value}}}, true));
    ASSERT_TRUE(data->private_data().Compact("a", "z"));
  }
  // Changes the channel's private data, and sets the height up to which the store has processed the blocks.
  void ChangeStore(std::uint64_t height, const std::function<bool(privatestore::CommittedStore&)>& change) {
    const auto data = Open(to_);
    privatestore::CommittedStore store(data->private_data(), "mychannel");
    ASSERT_TRUE(store.Load() && change(store) && store.WriteProgress({.next = height}) && store.Sync());
  }
  // Changes one record, and no counter.
  void SetRecord(const std::string& key, std::optional<std::string> value) {
    ASSERT_TRUE(Open(to_)->private_data().Write({{{std::string("mychannel") + '\0' + key, std::move(value)}}}, true));
  }
  static void CopyOver(const fs::path& to, const fs::path& from) {
    fs::copy(from, to, fs::copy_options::recursive | fs::copy_options::overwrite_existing);
  }
  // Makes a backup that ends within the second block file.
  void BackUpThreeBlocks() {
    Replace(spare_, to_);
    ASSERT_TRUE(Open(to_)->RollBack("mychannel", 2));
    Replace(store_, spare_ / "grapevine/private_data");  // The rollback has opened it, which rewrites files.
    fs::remove(ledger_ / "grapevine_trusted_blocks");
    ASSERT_EQ(BackUp(), "");
    Replace(to_, spare_);
    fs::remove(ledger_ / "grapevine_trusted_blocks");
  }

  const ThrowawayData no_syncs_;
  const fs::path target_ = world_.folder / "backup";
  const fs::path spare_ = world_.folder / "spare";
  const fs::path ledger_ = datafolder::ChainsFolder(to_) + "/mychannel";
  const fs::path store_ = to_ / "grapevine/private_data";
  datafolder::BackupOrder order_{.peer = "peer0", .data_folder = to_, .target = target_};
  datafolder::BackupReport report_;
};

TEST_F(BackupTest, RestoresBlocksPrivateDataPackagesAndTrust) {
  ASSERT_TRUE(NodeHolds(kImportedSets));
  fs::create_directories(target_ / "lost+found");
  ASSERT_EQ(BackUp(), "");
  EXPECT_EQ(Verify(), "");
  EXPECT_TRUE(FilesIn(target_ / "lifecycle") == FilesIn(to_ / "lifecycle"));
  const std::string trust = WholeFile(ledger_ / "grapevine_trusted_blocks");
  Replace(to_, target_);
  ASSERT_EQ(BackUp(), "");
  EXPECT_EQ(report_.copied_bytes, 0U);
  EXPECT_TRUE(NodeHolds(kImportedSets));
  EXPECT_EQ(WholeFile(ledger_ / "grapevine_trusted_blocks"), trust);
}

TEST_F(BackupTest, CopiesOnlyNewBlocksAndNoUnfinishedOne) {
  BackUpThreeBlocks();
  const auto bytes = fs::file_size(BlockFile(to_, 1)) - fs::file_size(BlockFile(target_, 1)) +
                     fs::file_size(BlockFile(to_, 2)) + fs::file_size(BlockFile(to_, 3));
  std::ofstream(BlockFile(to_, 3), std::ios::app) << WholeFile(BlockFile(to_, 2)).substr(0, 100);
  ASSERT_EQ(BackUp(), "");
  EXPECT_EQ(report_.copied_bytes, bytes);
  EXPECT_EQ(Restored(), "8 none");
}

TEST_F(BackupTest, LeavesALinkedGenerationAlone) {
  BackUpThreeBlocks();
  const auto before = FilesIn(target_);
  fs::copy(target_, world_.folder / "monday", fs::copy_options::recursive | fs::copy_options::create_hard_links);
  ASSERT_EQ(BackUp(), "");
  EXPECT_EQ(Verify(), "");
  EXPECT_TRUE(FilesIn(world_.folder / "monday") == before);
}

TEST_F(BackupTest, APeerOnALinkedGenerationLeavesTheOthersAlone) {
  BackUpThreeBlocks();
  fs::copy(target_, world_.folder / "monday", fs::copy_options::recursive | fs::copy_options::create_hard_links);
  Open(world_.folder / "monday");
  std::ofstream(BlockFile(world_.folder / "monday", 1), std::ios::app) << "the next block";
  EXPECT_EQ(Verify(), "");
}

TEST_F(BackupTest, ARestoreHasItsOwnCopyOfTheCommitHashes) {
  std::ofstream(ledger_ / "grapevine_commit_hashes") << "recorded";
  ASSERT_EQ(BackUp(), "");
  fs::copy(target_, spare_, fs::copy_options::recursive | fs::copy_options::create_hard_links);
  Open(spare_);
  const fs::path restored = datafolder::ChainsFolder(spare_) + "/mychannel/grapevine_commit_hashes";
  std::ofstream(restored, std::ios::app) << ", and more";
  EXPECT_EQ(WholeFile(restored), "recorded, and more");
  EXPECT_EQ(Verify(), "");
}

TEST_F(BackupTest, AChangeOfTheDatabaseDropsTheCommitHashesExceptDuringARestore) {
  const fs::path hashes = ledger_ / "grapevine_commit_hashes";
  const auto change_rules = [&] {
    const auto data = Open(to_);
    ASSERT_TRUE(data->UseRules("goleveldb") && fs::exists(hashes) && data->UseRules("CouchDB"));
  };
  std::ofstream(hashes) << "recorded";
  ASSERT_EQ(BackUp(), "");
  change_rules();
  EXPECT_FALSE(fs::exists(hashes));
  Replace(to_, target_);
  change_rules();
  EXPECT_TRUE(fs::exists(hashes));
}

TEST_F(BackupTest, WarnsIfTheFabricPeerIsAhead) {
  order_.shared_folder = from_;
  BackUpThreeBlocks();
  EXPECT_THAT(report_.warnings, ::testing::Contains(HasSubstr("the Fabric peer has height 8")));
  ASSERT_EQ(BackUp(), "");
  EXPECT_THAT(report_.warnings, ::testing::IsEmpty());
}

TEST_F(BackupTest, RestoresPackagesAfterTheSharingHasEnded) {
  order_.shared_folder = from_;
  ASSERT_EQ(BackUp(), "");
  order_.shared_folder.clear();
  ASSERT_EQ(BackUp(), "");
  Replace(spare_, target_);
  test::FlipBitAt(spare_ / "grapevine-node/grapevine/backup", 20);
  test::UnreadableFiles unreadable(files_);
  unreadable.fails = [](const std::string& path) { return path.ends_with("grapevine/backup"); };
  EXPECT_FALSE(datafolder::DataFolder::Open(unreadable, target_ / "grapevine-node"));
  for (const fs::path& root : {target_, spare_}) {
    Open(root / "grapevine-node");
    EXPECT_TRUE(FilesIn(root / "grapevine-node/lifecycle") == FilesIn(to_ / "lifecycle")) << root;
  }
  fs::remove(spare_ / "grapevine-node/lifecycle");  // A volume without links leaves this state.
  EXPECT_EQ(datafolder::ChaincodeFolder(spare_ / "grapevine-node", "", "lifecycle"), spare_ / "lifecycle");
}

TEST_F(BackupTest, AKillAtAnyStepLeavesTheOldBackupOrTheNew) {
  BackUpThreeBlocks();
  ASSERT_TRUE(ledger::SealFullBlockFiles(files_, ledger_));
  WriteTable("new");
  Replace(world_.folder / "old", target_);
  std::set<std::string> outcomes;
  for (std::size_t changes = 0;; ++changes) {
    Replace(target_, world_.folder / "old");
    files_.changes_left = changes;
    const std::string error = BackUp();
    files_.changes_left.reset();
    outcomes.insert(Restored());
    if (error.empty()) break;
    ASSERT_THAT(error, HasSubstr("killed"));
    ASSERT_EQ(changes % 2 == 0 ? BackUp() : Verify(), "") << changes;
  }
  EXPECT_THAT(outcomes, ::testing::ElementsAre("3 none", "8 new"));
  EXPECT_TRUE(FilesIn(datafolder::ChainsFolder(target_)) == FilesIn(datafolder::ChainsFolder(to_)));
}

TEST_F(BackupTest, AFullTargetLosesNothing) {
  files_.full_at = "blockfile_000002";
  EXPECT_THAT(BackUp(), HasSubstr("Make room"));
  EXPECT_THAT(Verify(), HasSubstr("no finished backup"));
  EXPECT_FALSE(datafolder::DataFolder::Open(files_, target_));
  BackUpThreeBlocks();
  ExpectRefusal("Make room");
}

TEST_F(BackupTest, TakesOneMomentOfAStoreThatIsWrittenAndCompacted) {
  const auto data = Open(to_);
  std::atomic<int> written = 0;
  const std::jthread writer([&](const std::stop_token& stop) {
    for (int i = 1; !stop.stop_requested(); ++i) {
      EXPECT_TRUE(data->private_data().Write({{{"a", std::to_string(i)}, {fmt::format("b{}", i), ""}}}, true));
      written = i;
      EXPECT_TRUE(i % 8 != 0 || data->private_data().Compact("a", "c"));
    }
  });
  for (int round = 0; round < 10; ++round) {
    const int before = written;
    ASSERT_EQ(BackUp(), "");
    Replace(spare_, target_);
    const auto restored = Open(spare_);
    int count = 0;
    ASSERT_TRUE(restored->private_data().Scan("b", [&](base::ByteView, base::ByteView) { return ++count > 0; }));
    EXPECT_GE(count, before);
    EXPECT_EQ(restored->private_data().OpenExisting(), "") << "no log seems to be missing";
    EXPECT_EQ(restored->private_data().Get("a").value().value_or("0"), std::to_string(count));
  }
}

TEST_F(BackupTest, TellsApartTablesOfTheSameName) {
  for (const std::string value : {"one", "two"}) {
    fs::remove_all(store_);
    WriteTable(value);
    ASSERT_EQ(BackUp(), "");
    EXPECT_EQ(Restored(), "8 " + value);
  }
}

TEST_F(BackupTest, DamageInThePeerDoesNotReachTheBackup) {
  WriteTable("good");
  BackUpThreeBlocks();
  ASSERT_TRUE(Open(to_)->private_data().Write({{{"b", std::string(2000, 'b')}}}, true));
  for (const fs::path& file :
       {fs::path(BlockFile(to_, 2)), test::LargestFileWith(store_, ".sst"), test::LargestFileWith(store_, ".log")}) {
    test::FlipBitAt(file, 500);
    ExpectRefusal("when the peer has repaired this");
    test::FlipBitAt(file, 500);
  }
  test::FlipBitAt(BlockFile(to_, 0), 500);
  test::FlipBitAt(BlockFile(to_, 1), 500);
  test::FlipBitAt(test::LargestFileWith(to_ / "lifecycle/chaincodes", ".tar.gz"), 50);
  ASSERT_TRUE(ledger::SealFullBlockFiles(files_, ledger_));
  ASSERT_EQ(BackUp(), "");
  EXPECT_EQ(Verify(), "");
  EXPECT_EQ(Restored(), "8 good");
}

TEST_F(BackupTest, FindsAndReplacesEachDamagedFileOfTheBackup) {
  WriteTable("good");
  ASSERT_EQ(BackUp(), "");
  for (const auto& [path, content] : FilesIn(target_)) {
    if (content.empty() || path == "grapevine/backup") continue;
    test::FlipBitAt(target_ / path, content.size() / 2);
    EXPECT_THAT(Verify(), HasSubstr(path));
    fs::remove(target_ / path);
    ASSERT_EQ(BackUp(), "");
    EXPECT_EQ(report_.copied_bytes, content.size()) << path;
  }
  EXPECT_EQ(Verify(), "");
  test::FlipBitAt(target_ / "grapevine/backup", 100);
  ExpectRefusal("is damaged");
  EXPECT_EQ(Restored(), "8 good");
}

TEST_F(BackupTest, RefusesAPeerThatHasLostPrivateData) {
  ASSERT_TRUE(NodeHolds(kImportedSets));
  ASSERT_EQ(BackUp(), "");
  fs::remove_all(store_);
  ExpectRefusal("the backup has private data,");
  WriteTable("the loss is not noticed yet");
  ExpectRefusal("the backup has private data of collection");
  ASSERT_TRUE(NodeHolds(0));
  ExpectRefusal("the backup has private data of collection");
  for (const bool accepts_loss : {true, false}) {
    order_.accepts_loss = accepts_loss;
    EXPECT_EQ(BackUp(), "");
    EXPECT_THAT(report_.warnings, ::testing::Contains(HasSubstr("the peer lacks 14 private sets")));
  }
}

TEST_F(BackupTest, AnExpiredSetIsNoLossWhileTheStateIsRebuilt) {
  const auto reach = [&](std::uint64_t height, bool has_set, std::uint64_t lost_to = 0) {
    const auto data = Open(to_);
    privatestore::CommittedStore store(data->private_data(), "mychannel");
    const privatestore::SetFacts facts{.key_hashes = std::string(32, 'h'), .expires_with = 7};
    ASSERT_TRUE(store.Load());
    ASSERT_TRUE(has_set ? store.Hold({1, 0, "cc", "brief"}, testing::PrivateSet("value"), facts, false).has_value()
                        : store.Expire(7, 1).has_value());
    ASSERT_TRUE(store.WriteProgress({.next = height, .older = 0, .older_end = height, .lost_to = lost_to}) &&
                store.Sync());
  };
  reach(7, true);
  ASSERT_EQ(BackUp(), "");
  reach(7, false);  // The set goes one block early.
  ExpectRefusal("the backup has private data of collection brief");
  reach(8, false, 8);  // A damaged store may have lost values that were renewed.
  ExpectRefusal("the backup has private data of collection brief");
  reach(8, false);
  EXPECT_EQ(BackUp(), "");
}

TEST_F(BackupTest, KeepsTheUncommittedCopyOfASetThatThePeerHasLost) {
  ASSERT_TRUE(NodeHolds(kImportedSets));
  Replace(spare_, to_);
  fs::remove_all(store_);
  ASSERT_TRUE(NodeHolds(0));
  auto data = Open(to_);
  const auto [place, record] =
      privatestore::CommittedReader(data->private_data(), "mychannel").ListMissing({}, kImportedSets).value().back();
  const auto rwset = privatestore::CommittedReader(Open(spare_)->private_data(), "mychannel").Read(place).value();
  const privatestore::PushedSet set{
      .name = {record.tx_id, place.chaincode, place.collection},
      .rwset = base::Bytes(rwset.value()),
      .collection_configs = base::Bytes(testing::ConfigsFor({"Org1MSP"}, place.collection)),
      .sender = wire::PkiId::From(std::string(32, 'n')).value()};
  ASSERT_TRUE(privatestore::TransientStore(data->private_data(), "mychannel", {}).Add({&set, 1}).front());
  ASSERT_EQ(BackUp(), "");
  ASSERT_EQ(BackUp(), "");
  data.reset();
  fs::remove_all(store_);
  ASSERT_TRUE(NodeHolds(0));
  ExpectRefusal("the backup has private data of collection");
}

TEST_F(BackupTest, ComparesEachValueWhateverTheCountersSay) {
  const privatestore::SetPlace place{1, 0, "cc", "prices"};
  const std::string both = testing::WriteSet({{"car", "1"}, {"boat", "2"}});
  const std::string held = privatestore::kHeldKind + privatestore::PlaceKey(place);
  const std::string unproved = 'a' + privatestore::PlaceKey(place) + crypto::Sha256(both).ToString();
  ChangeStore(8, [&](auto& store) { return store.Hold(place, both, {}, false).has_value(); });
  ASSERT_EQ(BackUp(), "");
  SetRecord(held, std::nullopt);
  ExpectRefusal("collection prices in block 1 of channel mychannel, which the peer lacks: keep");
  SetRecord(held, testing::WriteSet({{"car", "1"}, {"boat", "3"}}));
  ExpectRefusal("collection prices");
  SetRecord(held, testing::WriteSet({{"car", "1"}}));
  ExpectRefusal("collection prices");
  SetRecord(unproved, both);
  ChangeStore(0, [](auto&) { return true; });
  ASSERT_EQ(BackUp(), "");
  SetRecord(unproved, std::nullopt);
  ExpectRefusal("which the peer lacks: let the peer catch up");
  ChangeStore(
      8, [](auto& store) { return store.Purge({"cc", "prices"}, crypto::Sha256("boat").view(), 5, 0).has_value(); });
  EXPECT_EQ(BackUp(), "");
  EXPECT_THAT(report_.warnings, ::testing::IsEmpty());
}

TEST_F(BackupTest, NoticesADeletionInTheLogThatItContinues) {
  ASSERT_TRUE(NodeHolds(kImportedSets));
  const auto data = Open(to_);
  ASSERT_TRUE(data->private_data().Write({{{"a", "value"}}}, true));
  ASSERT_EQ(BackUp(), "");
  const std::string prefix = std::string("mychannel") + '\0';
  ASSERT_TRUE(privatestore::WalkKeys(data->private_data(), prefix, [&](base::ByteView rest) {
    return data->private_data().Write({{{prefix + std::string(rest), std::nullopt}}}, false);
  }));
  ExpectRefusal("the backup has private data of collection");
}

TEST_F(BackupTest, KeepsARenewedValueThatThePeerHasLost) {
  const std::string key_hash = crypto::Sha256("key").ToString();
  const privatestore::SetPlace place{1, 0, "cc", "brief"};
  const std::string held = privatestore::kHeldKind + privatestore::PlaceKey(place);
  const std::string policy = wire::FieldWriter().Bytes(4, wire::FieldWriter().Bytes(1, "key").Take()).Take();
  ChangeStore(
      2, [&](auto& store) { return store.Hold(place, testing::PrivateSet("v"), {key_hash, 4}, false).has_value(); });
  ASSERT_EQ(BackUp(), "");
  ChangeStore(5, [&](auto& store) {
    return store.Hold({3, 0, "cc", "brief"}, policy, {key_hash, 6}, false) &&
           store.Expire(4, 9, [&](const auto&, auto) { return privatestore::SetFacts{key_hash, 6}; });
  });
  SetRecord(held, std::nullopt);
  std::ofstream(to_ / "grapevine/restored") << "from another backup";
  ExpectRefusal("renewed private sets");
  SetRecord(held, testing::PrivateSet("v"));
  ASSERT_EQ(BackUp(), "");
  SetRecord(held, std::nullopt);
  ExpectRefusal("collection brief in block 1");
  ChangeStore(7, [](auto& store) { return store.Expire(6, 9).has_value(); });
  EXPECT_EQ(BackUp(), "");
  EXPECT_THAT(report_.warnings, ::testing::IsEmpty());
}

TEST_F(BackupTest, AnUncommittedSetLeavesOnlyIfThePeerHasDiscardedIt) {
  ASSERT_EQ(BackUp(), "");
  Replace(spare_, target_);
  for (const std::string id : {"1", "2"}) SetRecord(privatestore::kContentKind + id, testing::PrivateSet(id));
  ASSERT_EQ(BackUp(), "");
  fs::resize_file(test::LargestFileWith(store_, ".log"), 0);
  WriteTable("after the damage");
  ExpectRefusal("the backup has 1 uncommitted");
  Replace(to_, spare_);
  Open(to_);
  ExpectRefusal("the backup has 2 uncommitted");
  Replace(to_, target_);
  for (const std::string id : {"1", "2"}) SetRecord(privatestore::kContentKind + id, std::nullopt);
  SetRecord(privatestore::kHeldKind + privatestore::PlaceKey({7, 0, "cc", "prices"}), testing::PrivateSet("1"));
  EXPECT_EQ(BackUp(), "");
  EXPECT_THAT(report_.warnings, ::testing::ElementsAre(HasSubstr("has discarded 1 uncommitted")));
}

TEST_F(BackupTest, ARestoredPeerIsNotReadyWithoutTheChainsEnd) {
  const auto becomes_ready = [&] {
    auto peer = world_.Start(world_.Options(0, 0, "ready"));
    if (peer->Channels().empty()) {
      EXPECT_TRUE(world_.Join(*peer, testnet::BlockMaker(world_.network, world_.UnreachableChannel()).genesis()));
    }
    const node::ServingStatus& serving = peer->FindChannel("mychannel")->serving();
    EXPECT_TRUE(world_.AdvanceUntil([&] { return serving.state == node::ServingState::kServing || serving.is_stuck; },
                                    std::chrono::minutes(2)));
    const bool is_ready = serving.state == node::ServingState::kServing;
    peer.reset();
    EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
    return is_ready;
  };
  order_.data_folder = world_.folder / "ready";
  ASSERT_FALSE(becomes_ready());
  std::ofstream(datafolder::ChainsFolder(order_.data_folder) + "/mychannel/grapevine_new") << "0";
  ASSERT_TRUE(becomes_ready());
  ASSERT_EQ(BackUp(), "");
  Replace(order_.data_folder, target_);
  EXPECT_FALSE(becomes_ready());
  CopyOver(order_.data_folder, target_);
  EXPECT_FALSE(datafolder::DataFolder::Open(files_, order_.data_folder)) << "also without private data";
}

TEST_F(BackupTest, ARestoreGoesOnAfterAKillAtAnyStep) {
  ASSERT_TRUE(NodeHolds(kImportedSets));
  ASSERT_EQ(BackUp(), "");
  bool has_finished = false;
  for (std::size_t changes = 0; !has_finished; ++changes) {
    Replace(to_, target_);
    files_.changes_left = changes;
    has_finished = datafolder::DataFolder::Open(files_, to_).has_value();
    ASSERT_TRUE(datafolder::DataFolder::Open(world_.files, to_)) << changes;
    EXPECT_EQ(WholeFile(ledger_ / "grapevine_new"), "2") << changes;
  }
}

TEST_F(BackupTest, ABackupThatWasCopiedOverTheFolderIsRefusedAndLosesNothing) {
  ASSERT_TRUE(NodeHolds(kImportedSets));
  ASSERT_EQ(BackUp(), "");
  WriteTable("newer");
  CopyOver(to_, target_);
  const auto mixed = FilesIn(to_);
  ExpectRefusal("a backup was copied over");
  EXPECT_THAT(ErrorOfImport(), HasSubstr("a backup was copied over"));
  EXPECT_TRUE(datafolder::CheckDataFolder(to_).obstacle);
  EXPECT_FALSE(datafolder::DataFolder::Open(files_, to_));
  EXPECT_TRUE(FilesIn(to_) == mixed);
  fs::remove(to_ / "grapevine/backup");
  EXPECT_EQ(Open(to_)->private_data().Get("a").value(), "newer");
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(BackupTest, AMirrorWithStaleFilesAndAFolderOfVersion04AreNotRefused) {
  for (const char* const value : {"one", "two"}) {
    WriteTable(value);
    ASSERT_EQ(BackUp(), "");
    CopyOver(spare_, target_);
  }
  Replace(to_, spare_);
  // Version 0.4 leaves the list, after an offline command and after a start.
  Open(to_);
  fs::copy(target_ / "grapevine/backup", to_ / "grapevine/backup");
  ASSERT_TRUE(NodeHolds(kImportedSets));
  fs::copy(target_ / "grapevine/backup", to_ / "grapevine/backup");
  fs::remove(ledger_ / "grapevine_new");
  EXPECT_EQ(BackUp(), "");
  EXPECT_EQ(Open(to_)->private_data().Get("a").value(), "two");
  EXPECT_FALSE(fs::exists(ledger_ / "grapevine_new") || fs::exists(store_ / "damaged"));
}

TEST_F(BackupTest, RefusesATargetWithinAnotherBackup) {
  for (const fs::path& outer : {spare_ / "grapevine/backup", target_}) {
    order_.target = outer / "";
    for (int i = 0; i < 2; ++i) ASSERT_EQ(BackUp(), "");
    order_.target = outer / "peers/second";
    EXPECT_THAT(BackUp(), HasSubstr("lies within the backup"));
    EXPECT_FALSE(fs::exists(outer / "peers"));
    order_.shared_folder = from_;
  }
}

TEST_F(BackupTest, FollowsARollbackOrAnUnjoinOnlyOnRequest) {
  ASSERT_EQ(BackUp(), "");
  ASSERT_TRUE(Open(to_)->RollBack("mychannel", 2));
  ExpectRefusal("the backup has block 7 of channel mychannel");
  order_.accepts_loss = true;
  ASSERT_EQ(BackUp(), "");
  EXPECT_TRUE(FilesIn(datafolder::ChainsFolder(target_)) == FilesIn(datafolder::ChainsFolder(to_)));
  ASSERT_TRUE(Open(to_)->Remove("mychannel"));
  order_.accepts_loss = false;
  ExpectRefusal("the backup has channel mychannel");
  order_.accepts_loss = true;
  ASSERT_EQ(BackUp(), "");
  EXPECT_FALSE(Open(target_)->HasLedger("mychannel"));
}

TEST_F(BackupTest, RefusesAnyFolderButThisPeersBackup) {
  fs::create_directory_symlink(to_, spare_);
  for (const fs::path& inside : {to_, to_ / "a/b", spare_ / "a"}) {
    order_.target = inside;
    EXPECT_THAT(BackUp(), HasSubstr("lies within the data folder"));
  }
  order_.target = target_;
  fs::create_directory(target_);
  for (const char* const name : {"letter", "ledgersData/letter"}) {
    std::ofstream(target_ / name) << "text";
    ExpectRefusal("letter' is not part of a backup");
    fs::remove(target_ / name);
    ASSERT_EQ(BackUp(), "");
  }
  order_.progress = [&](const std::string&, std::uint64_t) {
    EXPECT_THAT(BackUp(), HasSubstr("in use by another backup"));
    EXPECT_FALSE(datafolder::DataFolder::Open(files_, target_));
  };
  ASSERT_EQ(BackUp(), "");
  order_.peer = "peer1";
  ExpectRefusal("holds the backup of peer0, and this is peer1");
  Open(target_);
  ExpectRefusal("a peer has been started on it");
}

}  // namespace
}  // namespace grapevine::runtime
