// A damaged RocksDB database keeps every intact record, and a read error costs nothing.
#include "database/rocksdb_recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>

#include <filesystem>
#include <map>
#include <random>
#include <string>

#include "base/damage_mark.h"
#include "base/handle.h"
#include "database/log_batches.h"
#include "database/on_demand_index.h"
#include "database/race_detection.h"
#include "database/read_errors.h"
#include "database/rocksdb_salvage.h"
#include "database/storage_memory.h"
#include "support/file_damage.h"
#include "support/scratch_folder.h"
#include "support/seeds.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;

class RocksDbRecoveryTest : public ::testing::Test {
 protected:
  using Records = std::map<std::string, std::string>;

  RocksDbRecoveryTest() { StorageMemory::Set(1UL << 20); }

  // Half of the values can be compressed.
  std::string RandomValue(std::size_t size) {
    std::string value(size, 'v');
    std::generate_n(value.begin(), random_() % 2 == 0 ? size : size / 2, [&] { return static_cast<char>(random_()); });
    return value;
  }
  // Writes, overwrites and deletes keys. The changes end up in tables of several levels, and in the log.
  void Fill(std::size_t batches) {
    const auto index = RocksDbIndex::Open(folder_).value();
    for (std::size_t i = 0; i < batches; ++i) {
      base::IndexBatch batch;
      for (int j = 0; j < 10; ++j) {
        const std::string key = std::to_string(random_() % (5 * batches));
        records_.erase(key);
        j < 2 ? batch.Delete(key) : batch.Put(key, records_[key] = RandomValue(random_() % 2000));
      }
      ASSERT_TRUE(index->Write(batch, i + 1 == batches));
      ASSERT_TRUE(i != batches / 2 || index->Compact("0", "a"));
    }
  }
  bool HasAll(const base::KeyValueIndex& index) const {
    Records found;
    const auto scanned = index.Scan({}, [&](base::ByteView key, base::ByteView value) {
      return key == base::kDamageMark || found.emplace(key, value).second;
    });
    return scanned && found == records_;
  }
  // Counts the records that a table does not give. It must give no others.
  std::size_t CountLostIn(const fs::path& table) const {
    std::size_t lost = records_.size();
    EXPECT_TRUE(SalvageRocksDb({table}, 0, [&](const std::string& key, const std::string& value) {
      EXPECT_TRUE(records_.at(key) == value) << key;
      --lost;
      return base::Result<void>();
    }));
    return lost;
  }
  // Each record fills a block.
  void ExpectThatABitCostsOnlyItsBlock(const fs::path& table) {
    const std::string intact = testing::WholeFile(table);
    const std::size_t data_end = intact.find("the last value") + 40;
    ASSERT_GT(data_end, intact.size() / 2);
    EXPECT_EQ(CountLostIn(table), 0U);
    for (std::size_t back = 1; back <= intact.size(); back += 1 + random_() % (back / 4 + 1)) {
      const std::size_t offset = intact.size() - back;
      const std::size_t bit = random_() % 8;
      test::FlipBitAt(table, offset, bit);
      EXPECT_LE(CountLostIn(table), offset < data_end ? 1U : 0U) << offset;
      test::FlipBitAt(table, offset, bit);
    }
    fs::resize_file(table, data_end);
    EXPECT_EQ(CountLostIn(table), 0U) << "without index and footer";
    std::ofstream(table, std::ios::binary) << "\xff\xff\xff" << intact.substr(3);
    test::FlipBitAt(table, data_end / 2);
    EXPECT_EQ(CountLostIn(table), 2U);
  }

  const base::Handle memory_{[before = StorageMemory::total_bytes()] { StorageMemory::Set(before); }};
  const std::uint64_t seed_ = testing::Seeds(1).front();
  const ::testing::ScopedTrace trace_{__FILE__, __LINE__, "GRAPEVINE_SEED=" + std::to_string(seed_)};
  std::mt19937_64 random_{seed_};
  const test::ScratchFolder scratch_;
  const fs::path folder_ = scratch_.path() / "index";
  Records records_;
};

// Earlier versions wrote the library's default format, at first without filters and with an index in one piece.
TEST_F(RocksDbRecoveryTest, AWrongBitInATableCostsOnlyItsBlock) {
  for (char key = 'a'; key < 'm'; ++key) records_[{key}] = RandomValue(key == 'e' ? 140'000 : 5000);
  records_["z"] = "the last value";
  base::IndexBatch batch;
  for (const auto& [key, value] : records_) batch.Put(key, value);
  ASSERT_TRUE(RocksDbIndex::Open(folder_).value()->Write(batch, true));
  ASSERT_TRUE(RocksDbIndex::Open(folder_));
  ExpectThatABitCostsOnlyItsBlock(test::LargestFileWith(folder_, ".sst"));
  {
    const LibraryCode library;
    rocksdb::Options options;
    options.compression = rocksdb::kSnappyCompression;
    rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), options);
    ASSERT_TRUE(writer.Open(scratch_.path() / "default.sst").ok());
    for (const auto& [key, value] : records_) ASSERT_TRUE(writer.Put(key, value).ok());
    ASSERT_TRUE(writer.Finish().ok());
  }
  ExpectThatABitCostsOnlyItsBlock(scratch_.path() / "default.sst");
}

// RocksDB has many ways to report a wrong footer, index or filter. The first 424 seeds cover the footer.
TEST_F(RocksDbRecoveryTest, AWrongBitBehindTheDataCostsNothing) {
  Fill(4);
  const fs::path copy = scratch_.path() / "copy";
  for (const std::uint64_t seed : testing::Seeds(2)) {
    fs::remove_all(copy);
    fs::copy(folder_, copy);
    const fs::path table = test::LargestFileWith(copy, ".sst");
    test::FlipBitAt(table, fs::file_size(table) - 1 - (seed < 424 ? seed / 8 : seed % 1100), seed % 8);
    OnDemandIndex index(copy);
    const auto damage = index.FindDamage();
    EXPECT_TRUE(damage) << seed << ": " << damage.error().message;
    EXPECT_TRUE(HasAll(index)) << seed;
  }
}

TEST_F(RocksDbRecoveryTest, SeveralLevelsKeepTheirNewestValuesAndDeletionsWithoutAManifest) {
  Fill(200);
  for (int round = 0; round < 2; ++round) {
    fs::remove(folder_ / "CURRENT");
    const auto index = RocksDbIndex::Open(folder_).value();
    EXPECT_TRUE(HasAll(*index));
    EXPECT_FALSE(index->RemoveSetAside("an earlier mark"));
    EXPECT_FALSE(test::LargestFileWith(*fs::directory_iterator(folder_ / kSetAsideFolder), ".sst").empty());
    EXPECT_TRUE(index->RemoveSetAside(index->Get(base::kDamageMark).value().value()));
    EXPECT_FALSE(fs::exists(folder_ / kSetAsideFolder));
  }
}

TEST_F(RocksDbRecoveryTest, AStoreThatRepairDbHasLeftIsRecovered) {
  Fill(200);
  {
    const test::ReadErrors errors(test::LargestFileWith(folder_, ".sst").filename());
    (void)InLibrary([&] { return rocksdb::RepairDB(folder_, rocksdb::Options()); });
  }
  ASSERT_FALSE(test::LargestFileWith(folder_ / "lost", ".sst").empty());
  EXPECT_TRUE(HasAll(*RocksDbIndex::Open(folder_).value()));
}

TEST_F(RocksDbRecoveryTest, AReadErrorIsNoDamage) {
  Fill(100);
  OnDemandIndex index(folder_);
  for (const char* when : {"at the start", "while it is open"}) {
    {
      const test::ReadErrors errors(".sst");
      EXPECT_EQ(index.FindDamage().error().code, base::ErrorCode::kIo) << when;
      EXPECT_FALSE(HasAll(index)) << when;
    }
    EXPECT_TRUE(HasAll(index)) << when;
    EXPECT_EQ(index.Get(base::kDamageMark).value(), std::nullopt) << when;
  }
}

TEST_F(RocksDbRecoveryTest, AReadErrorDuringARecoveryLosesNothing) {
  Fill(20);
  fs::remove(folder_ / "CURRENT");
  std::size_t spared = 0;
  for (;; spared += 1 + spared / 2) {
    const test::ReadErrors errors(".sst", spared);
    if (RocksDbIndex::Open(folder_)) break;
    ASSERT_TRUE(errors.has_failed());
  }
  EXPECT_GT(spared, 10U);
  EXPECT_TRUE(HasAll(*RocksDbIndex::Open(folder_).value()));
}

TEST_F(RocksDbRecoveryTest, AStoreThatCannotBeRecoveredYetServesWhatIsIntact) {
  Fill(4);
  test::FlipBitAt(test::LargestFileWith(folder_, ".sst"), 100);
  std::stop_source stop;
  stop.request_stop();
  OnDemandIndex index(folder_);
  ASSERT_TRUE(index.OpenExisting(stop.get_token()));
  EXPECT_THAT(index.FindDamage().error().message, ::testing::HasSubstr("cannot recover"));
  EXPECT_TRUE(index.Get(records_.rbegin()->first) == records_.rbegin()->second);
  EXPECT_THAT(index.OpenExisting().value(), ::testing::HasSubstr("checksum"));
  EXPECT_EQ(index.FindDamage(), "");
}

TEST_F(RocksDbRecoveryTest, ATableThatIsDeletedWhileItIsOpenIsWrittenAgain) {
  Fill(4);
  {
    OnDemandIndex index(folder_);
    ASSERT_TRUE(index.Compact("0", "a"));
    ASSERT_TRUE(HasAll(index));
    ASSERT_TRUE(fs::remove(test::LargestFileWith(folder_, ".sst")));
    EXPECT_EQ(index.FindDamage(), "");
  }
  EXPECT_TRUE(HasAll(*RocksDbIndex::Open(folder_).value()));
}

TEST_F(RocksDbRecoveryTest, ALogOrManifestThatIsDamagedWhileItIsOpenIsWrittenAgain) {
  for (const char* part : {".log", "MANIFEST"}) {
    for (const std::string fault : {"flipped", "missing", "empty"}) {
      SCOPED_TRACE(part + (" " + fault));
      fs::remove_all(folder_);
      {
        OnDemandIndex index(folder_);
        ASSERT_TRUE(index.Write({{{"key", records_["key"] = "value"}}}, true));
        const fs::path file = test::LargestFileWith(folder_, part);
        test::FlipBitAt(file, fs::file_size(file) - 1);
        if (fault == "missing") fs::remove(file);
        if (fault == "empty") fs::resize_file(file, 0);
        EXPECT_EQ(index.FindDamage(), "");
      }
      const auto index = RocksDbIndex::Open(folder_).value();
      EXPECT_TRUE(HasAll(*index));
      EXPECT_EQ(index->repaired(), "");
    }
  }
}

TEST_F(RocksDbRecoveryTest, ClosingSavesWhatADamagedLogHad) {
  {
    OnDemandIndex index(folder_);
    ASSERT_TRUE(index.Write({{{"key", records_["key"] = RandomValue(200)}}}, true));
    test::FlipBitAt(test::LargestFileWith(folder_, ".log"), 100);
  }
  EXPECT_TRUE(HasAll(*RocksDbIndex::Open(folder_).value()));
}

TEST_F(RocksDbRecoveryTest, ACopyByLinksDoesNotSeemToHaveLostLaterWrites) {
  Fill(2);
  fs::copy(folder_, scratch_.path() / "links", fs::copy_options::recursive | fs::copy_options::create_hard_links);
  Fill(2);
  EXPECT_EQ(RocksDbIndex::Open(scratch_.path() / "links").value()->repaired(), "");
}

TEST(BatchLogTest, ADamagedLengthCostsOneBatchAndRevealsNoneInsideItsValue) {
  std::string forged;
  AppendLogRecord(forged, MakeBatch(77, "x", ""));
  std::string log;
  AppendLogRecord(log, MakeBatch(1, "a", forged));
  AppendLogRecord(log, MakeBatch(2, "b", ""));
  AppendLogRecord(log, MakeBatch(3, "c", ""));
  log[kFragmentChecksumBytes + 1] = '\x7f';
  const auto keys = [&](std::uint64_t synced) {
    const ParsedLog parsed = ParseBatchLog(log, synced);
    std::string all;
    for (const auto& batch : parsed.records)
      all += (batch.follows_damage ? "!" : "") + ChangesOfBatch(batch.content).at(0).key;
    return parsed.has_bad_end ? all + "!" : all;
  };
  EXPECT_EQ(keys(2), "!bc");
  EXPECT_EQ(keys(0), "!");
  AppendLogRecord(log, MakeBatch(4, "d", std::string(kLogBlockBytes, 'v')));
  AppendLogRecord(log, MakeBatch(5, "e", ""));
  EXPECT_EQ(keys(0), "!bcde");
}

}  // namespace
}  // namespace grapevine::runtime
