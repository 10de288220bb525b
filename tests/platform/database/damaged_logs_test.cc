// Bad records in the logs and manifests of real databases.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "base/damage_mark.h"
#include "database/leveldb_index.h"
#include "database/leveldb_migration.h"
#include "database/log_batches.h"
#include "database/rocksdb_index.h"
#include "support/file_damage.h"
#include "support/nearly_full_disk.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

class DamagedLogsTest : public ::testing::Test {
 protected:
  base::Result<std::unique_ptr<LevelDbIndex>> OpenLevelDb() const {
    return LevelDbIndex::Open(folder_, LevelDbIndex::Damage::kReport);
  }
  // Writes a batch for each letter. Every fourth crosses a block of the log.
  static void Fill(base::KeyValueIndex& index, const std::string& letters, bool sync = false) {
    for (const char letter : letters) {
      ASSERT_TRUE(index.Write({{{std::string(1, letter), std::string(9000, letter)}}}, sync));
    }
  }
  // The mark of damage appears as "!".
  static std::string KeysOf(const base::KeyValueIndex& index) {
    std::string keys;
    EXPECT_TRUE(index.Scan({}, [&](base::ByteView key, base::ByteView) {
      keys += key == base::kDamageMark ? "!" : key;
      return true;
    }));
    return keys;
  }
  std::filesystem::path Log() const { return test::LargestFileWith(folder_, ".log"); }
  void DamageBatch(char letter) const {
    test::FlipBitAt(Log(), testing::WholeFile(Log()).find(std::string(100, letter)) + 50);
  }
  // Makes the last record of the manifest seem to reach beyond the end of the file.
  void DamageLastLengthOfManifest() const {
    const auto path = test::LargestFileWith(folder_, "MANIFEST");
    const std::string content = testing::WholeFile(path);
    const auto byte = [&](std::size_t at) -> std::size_t { return static_cast<unsigned char>(content[at]); };
    std::size_t last = 0;
    for (std::size_t at = 0; at < content.size(); at += 7 + byte(at + 4) + 256 * byte(at + 5)) last = at;
    test::FlipBitAt(path, last + 5, 4);
  }

  const test::ScratchFolder scratch_;
  const std::filesystem::path folder_ = scratch_.path() / "database";
};

TEST_F(DamagedLogsTest, LevelDbGoesBackToTheMomentBeforeABadRecord) {
  Fill(*OpenLevelDb().value(), "ab");
  Fill(*OpenLevelDb().value(), "cdefghij");
  DamageBatch('e');
  Fill(*OpenLevelDb().value(), "z");
  EXPECT_EQ(KeysOf(*OpenLevelDb().value()), "abcdz");
}

TEST_F(DamagedLogsTest, LevelDbUsesNoLogThatFollowsATornOne) {
  Fill(*OpenLevelDb().value(), "ab");
  const std::filesystem::path first = Log();
  std::filesystem::copy(first, folder_ / "000099.log");
  std::filesystem::resize_file(first, 10'000);
  EXPECT_EQ(KeysOf(*OpenLevelDb().value()), "a");
}

TEST_F(DamagedLogsTest, LevelDbDoesNotOpenWithoutAPartOfItsManifest) {
  Fill(*OpenLevelDb().value(), "a");
  {
    const auto index = OpenLevelDb().value();
    Fill(*index, "b");
    ASSERT_TRUE(index->Erase("x", "y"));
    Fill(*index, "c");
  }
  DamageLastLengthOfManifest();
  EXPECT_FALSE(OpenLevelDb());
  std::filesystem::remove(folder_ / "CURRENT");
  EXPECT_FALSE(OpenLevelDb());
  EXPECT_EQ(KeysOf(*LevelDbIndex::Open(folder_).value()), "");
}

TEST_F(DamagedLogsTest, AReadOpensLevelDbAgainOnceTheDiskWorks) {
  const auto index = OpenLevelDb().value();
  Fill(*index, "a");
  std::size_t failed = 0;
  {
    const test::NearlyFullDisk full(0);
    for (const char* key : {"b", "c"}) failed += index->Write({{{key, ""}}}, true) ? 0U : 1U;
  }
  EXPECT_EQ(failed, 2U);
  EXPECT_EQ(KeysOf(*index), "a");
}

TEST_F(DamagedLogsTest, RocksDbLosesOnlyTheBadRecordsAndSaysSo) {
  Fill(*RocksDbIndex::Open(folder_).value(), "abcdefghij");
  DamageBatch('b');
  DamageBatch('h');
  EXPECT_NE(RocksDbIndex::Open(folder_).value()->repaired(), "");
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!acdefgij");
  EXPECT_GT(std::filesystem::file_size(test::LargestFileWith(folder_ / "damaged", ".log")), 10 * 9000U);
}

// A power cut during a flush can tear the end of one log and the beginning of the next.
TEST_F(DamagedLogsTest, RocksDbOpensWithAGapThatSpansTwoLogs) {
  Fill(*RocksDbIndex::Open(folder_).value(), "ab");
  DamageBatch('b');
  std::string next;
  AppendLogRecord(next, MakeBatch(3, "c", ""));
  next.back() = 'x';
  AppendLogRecord(next, MakeBatch(4, "d", ""));
  std::ofstream(Log().replace_filename("000099.log"), std::ios::binary) << next;
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!ad");
}

TEST_F(DamagedLogsTest, RocksDbNoticesThatAnOlderLogIsMissingOrEmpty) {
  for (const std::string fault : {"none", "missing", "empty"}) {
    std::filesystem::remove_all(folder_);
    for (const char* letter : {"a", "b"}) Fill(*RocksDbIndex::Open(folder_).value(), letter, /*sync=*/true);
    if (fault == "missing") std::filesystem::remove(Log());
    if (fault == "empty") std::filesystem::resize_file(Log(), 0);
    std::string next;
    AppendLogRecord(next, MakeBatch(3, "c", ""));
    std::ofstream(folder_ / "000099.log", std::ios::binary) << next;
    EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), fault == "none" ? "abc" : "!ac") << fault;
    EXPECT_EQ(RocksDbIndex::Open(folder_).value()->repaired(), "") << fault;
  }
}

TEST_F(DamagedLogsTest, RocksDbMissesNoLogAfterItsTablesWereCompactedAway) {
  for (int start = 0; start < 6; ++start) {
    const auto index = RocksDbIndex::Open(folder_).value();
    EXPECT_EQ(index->repaired(), "") << start;
    ASSERT_TRUE(index->Write({{{"a", std::nullopt}}}, true));
    ASSERT_TRUE(start % 3 == 0 || index->Compact("a", "\xff\xff\xff"));
    ASSERT_TRUE(index->Write({}, true));
    if (start % 2 == 0) Fill(*index, "a");
  }
}

TEST_F(DamagedLogsTest, RocksDbKeepsItsNewerTablesUnderAnOlderCopy) {
  using Options = std::filesystem::copy_options;
  Fill(*RocksDbIndex::Open(folder_).value(), "a");
  std::filesystem::copy(folder_, scratch_.path() / "copy");
  for (const char* letter : {"b", "c"}) Fill(*RocksDbIndex::Open(folder_).value(), letter);
  std::filesystem::copy(scratch_.path() / "copy", folder_, Options::recursive | Options::overwrite_existing);
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!abc");
}

TEST_F(DamagedLogsTest, AMoveFromLevelDbThatEndedAfterTheRepairStillMarksTheDamage) {
  Fill(*OpenLevelDb().value(), "ab");
  DamageBatch('b');
  ASSERT_TRUE(LevelDbIndex::Open(folder_, LevelDbIndex::Damage::kRepair));
  ASSERT_TRUE(MoveToRocksDb(folder_));
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!ab") << "the repair keeps the wrong value";
}

// Version 0.4 wrote the mark twice for such a gap.
TEST_F(DamagedLogsTest, RocksDbOpensWithTwoMarksOfOneSequenceNumber) {
  Fill(*RocksDbIndex::Open(folder_).value(), "a");
  std::string next;
  for (const char* mark : {"1", "2"}) AppendLogRecord(next, MakeBatch(3, base::kDamageMark, mark));
  std::ofstream(Log().replace_filename("000099.log"), std::ios::binary) << next;
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!a");
}

TEST_F(DamagedLogsTest, ATornEndIsNoDamageOfRocksDb) {
  Fill(*RocksDbIndex::Open(folder_).value(), "abc", /*sync=*/true);
  Fill(*RocksDbIndex::Open(folder_).value(), "d");
  DamageBatch('d');
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "abc");
}

TEST_F(DamagedLogsTest, ALostSyncedEndIsDamageOfRocksDbOnce) {
  Fill(*RocksDbIndex::Open(folder_).value(), "abcd", /*sync=*/true);
  DamageBatch('d');
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!abc");
  Fill(*RocksDbIndex::Open(folder_).value(), "efg", /*sync=*/true);
  std::filesystem::resize_file(Log(), 0);
  EXPECT_NE(RocksDbIndex::Open(folder_).value()->repaired(), "");
  EXPECT_EQ(RocksDbIndex::Open(folder_).value()->repaired(), "");
}

TEST_F(DamagedLogsTest, RocksDbKeepsTheTablesThatABadManifestNoLongerNames) {
  Fill(*RocksDbIndex::Open(folder_).value(), "a");
  Fill(*RocksDbIndex::Open(folder_).value(), "b");
  DamageLastLengthOfManifest();
  EXPECT_EQ(KeysOf(*RocksDbIndex::Open(folder_).value()), "!ab");
}

}  // namespace
}  // namespace grapevine::runtime
