#include "database/rocksdb_index.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <thread>
#include <vector>

#include "base/damage_mark.h"
#include "crypto/hash.h"
#include "database/leveldb_index.h"
#include "database/leveldb_migration.h"
#include "database/storage_usage.h"
#include "support/nearly_full_disk.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

using test::NearlyFullDisk;

// The value cannot be compressed.
std::string LargeValueOf(const std::string& key) {
  std::string value;
  for (int i = 0; i < 300; ++i) value += crypto::Sha256(key + std::to_string(i)).ToString();
  return value;
}

class RocksDbIndexTest : public ::testing::Test {
 protected:
  RocksDbIndexTest() { Open(); }
  void Open() {
    index_.reset();
    index_ = RocksDbIndex::Open(folder_).value();
  }
  void Put(const std::string& key, const std::string& value) {
    base::IndexBatch batch;
    batch.Put(key, value);
    ASSERT_TRUE(index_->Write(batch, true));
  }
  void Delete(const std::string& key) {
    base::IndexBatch batch;
    batch.Delete(key);
    ASSERT_TRUE(index_->Write(batch, true));
  }
  base::Result<void> TryToPut(const std::string& key) {
    base::IndexBatch batch;
    batch.Put(key, LargeValueOf(key));
    return index_->Write(batch, true);
  }
  // A compaction ends by writing one more table, which has no entries of the test.
  std::filesystem::path OldestTable() const {
    std::set<std::filesystem::path> tables;
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
      if (entry.path().extension() == ".sst") tables.insert(entry.path());
    }
    return tables.empty() ? "" : *tables.begin();
  }
  bool IsInAFile(const std::string& text) const {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_)) {
      std::ifstream file(entry.path(), std::ios::binary);
      if (std::string(std::istreambuf_iterator<char>(file), {}).contains(text)) return true;
    }
    return false;
  }

  const test::ScratchFolder scratch_;
  const std::filesystem::path folder_ = scratch_.path() / "index";
  std::unique_ptr<RocksDbIndex> index_;
};

TEST_F(RocksDbIndexTest, IsAnOrderedIndexThatOutlivesItsProcess) {
  Put("b2", "two");
  Put("b1", "one");
  Put("c", "three");
  Delete("c");
  Open();
  EXPECT_EQ(index_->Get("b1").value(), "one");
  EXPECT_EQ(index_->Get("c").value(), std::nullopt);
  std::string all;
  ASSERT_TRUE(index_->Scan("b", [&](base::ByteView key, base::ByteView value) {
    all.append(key).append(value);
    return true;
  }));
  EXPECT_EQ(all, "b1oneb2two");
  EXPECT_EQ(RocksDbIndex::Open(folder_).error().code, base::ErrorCode::kIo) << "one process at a time";
}

// Earlier stores of private data were written with LevelDB.
TEST_F(RocksDbIndexTest, TakesOverWhatLevelDbHasWritten) {
  index_.reset();
  std::filesystem::remove_all(folder_);
  for (const char* key : {"first", "second"}) {  // one in a table, one in the log
    auto earlier = LevelDbIndex::Open(folder_).value();
    base::IndexBatch batch;
    batch.Put(key, std::string(1000, key[0]));
    ASSERT_TRUE(earlier->Write(batch, true));
  }
  // As after a crash between the two renames.
  const std::string path = folder_.string();
  std::filesystem::copy(path, path + ".kept", std::filesystem::copy_options::recursive);
  ASSERT_TRUE(MoveToRocksDb(path));
  std::filesystem::rename(path, path + ".new");
  std::filesystem::rename(path + ".kept", path + ".old");
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(MoveToRocksDb(path));
    Open();
    EXPECT_EQ(index_->Get("first").value(), std::string(1000, 'f'));
    EXPECT_EQ(index_->Get("second").value(), std::string(1000, 's'));
    index_.reset();
  }
  EXPECT_FALSE(std::filesystem::exists(path + ".old"));
}

TEST_F(RocksDbIndexTest, TakingOverCanBeStoppedAndGoesOn) {
  index_.reset();
  std::filesystem::remove_all(folder_);
  {
    auto earlier = LevelDbIndex::Open(folder_).value();
    base::IndexBatch batch;
    for (char key = 'a'; key < 'z'; ++key) batch.Put(std::string(1, key), std::string(1UL << 20, key));
    ASSERT_TRUE(earlier->Write(batch, true));
  }
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(MoveToRocksDb(folder_, stop.get_token()).error().code, base::ErrorCode::kUnavailable);
  ASSERT_TRUE(MoveToRocksDb(folder_));
  Open();
  EXPECT_EQ(index_->Get("y").value(), std::string(1UL << 20, 'y'));
}

TEST_F(RocksDbIndexTest, ALargeRecordIsCachedButNotReadForItsNeighbour) {
  constexpr std::size_t kLargeBytes = 1'000'000;
  Open();
  base::IndexBatch batch;
  batch.Put("a", std::string(100, 'a'));
  batch.Put("z", std::string(kLargeBytes, 'z'));
  ASSERT_TRUE(index_->Write(batch, false) && index_->Compact("a", "zz"));
  const auto before = StorageUsage::OfRocksDb().cache_bytes;
  ASSERT_TRUE(index_->Get("a").value());
  EXPECT_LT(StorageUsage::OfRocksDb().cache_bytes, before + kLargeBytes);
  ASSERT_TRUE(index_->Get("z").value());
  EXPECT_GE(StorageUsage::OfRocksDb().cache_bytes, before + kLargeBytes);
}

TEST_F(RocksDbIndexTest, ShowsItsMemoryAndTheSizeOfARange) {
  const StorageUsage empty = StorageUsage::OfRocksDb();
  const std::size_t value_bytes = LargeValueOf("").size();
  for (char key = 'a'; key < 'k'; ++key) ASSERT_TRUE(TryToPut(std::string(1, key)));
  EXPECT_GT(StorageUsage::OfRocksDb().write_buffer_bytes, 10 * value_bytes);
  ASSERT_TRUE(index_->Compact("a", "z"));
  EXPECT_EQ(index_->EstimateBytes("c", "h") / value_bytes, 5U);
  EXPECT_EQ(index_->EstimateBytes("x", "z"), 0U);
  ASSERT_TRUE(index_->Get("c").value());
  const std::size_t cached = StorageUsage::OfRocksDb().cache_bytes;
  EXPECT_GT(cached, empty.cache_bytes + value_bytes);
  index_.reset();
  EXPECT_LT(StorageUsage::OfRocksDb().cache_bytes, cached - value_bytes);
}

// Blocks of a table have 4 KiB, and each has a checksum.
TEST_F(RocksDbIndexTest, OfADamagedTableAllIsKeptButTheDamagedBlock) {
  constexpr int kEntries = 1000;
  const auto key = [](int number) { return std::to_string(1000 + number); };
  base::IndexBatch batch;
  for (int i = 0; i < kEntries; ++i) batch.Put(key(i), crypto::Sha256(key(i)).ToString() + std::string(100, 'x'));
  ASSERT_TRUE(index_->Write(batch, true));
  ASSERT_TRUE(index_->Compact("1", "2"));
  index_.reset();
  {
    std::fstream file(OldestTable(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(std::filesystem::file_size(OldestTable()) / 2));
    file << "wrong bytes";
  }
  Open();
  EXPECT_EQ(index_->Get(base::kDamageMark).value(), std::nullopt);
  const auto nothing = [](base::ByteView, base::ByteView) { return true; };
  EXPECT_FALSE(index_->is_damaged());
  EXPECT_EQ(index_->Scan({}, nothing).error().code, base::ErrorCode::kCorrupt);
  EXPECT_TRUE(index_->is_damaged());
  ASSERT_TRUE(index_->Repair());
  EXPECT_FALSE(index_->is_damaged());
  EXPECT_NE(index_->repaired(), "");
  const auto mark = index_->Get(base::kDamageMark).value();
  EXPECT_TRUE(mark);
  int lost = 0;
  for (int i = 0; i < kEntries; ++i) lost += index_->Get(key(i)).value() ? 0 : 1;
  EXPECT_GT(lost, 0);
  EXPECT_LT(lost, 100);
  Open();
  EXPECT_EQ(index_->repaired(), "");
  EXPECT_EQ(index_->Get(base::kDamageMark).value(), mark);
  EXPECT_TRUE(index_->Scan({}, nothing));
}

// The repair of earlier versions made an empty database first.
TEST_F(RocksDbIndexTest, ARepairThatWasInterruptedGoesOn) {
  Put("key", "value");
  ASSERT_TRUE(index_->Compact("k", "l"));
  index_.reset();
  std::filesystem::create_directory(folder_ / "lost");
  const std::filesystem::path table = OldestTable();
  const std::string kept = folder_.string() + ".kept";
  std::filesystem::copy(table, kept);
  std::filesystem::remove_all(folder_);
  Open();
  index_.reset();
  std::filesystem::create_directory(folder_ / "lost");
  std::filesystem::rename(kept, table);
  Open();
  EXPECT_EQ(index_->Get("key").value(), "value");
  EXPECT_FALSE(std::filesystem::exists(folder_ / "lost"));
}

TEST_F(RocksDbIndexTest, WhatWasRemovedLeavesTheDisk) {
  const std::string secrets[] = {"7d1f0c5e9a", "b3e8420d6f", "59ac71e3d2"};
  Put("k1", secrets[0]);
  Put("k2", "stays");
  ASSERT_TRUE(index_->Compact("k", "l"));  // it is in a table of its own now
  Put("k3", secrets[1]);
  Put("k4", secrets[2]);
  EXPECT_TRUE(IsInAFile(secrets[0]));
  EXPECT_TRUE(IsInAFile(secrets[1]));
  Delete("k1");
  Delete("k3");
  Put("k4", "replaced");
  ASSERT_TRUE(index_->Compact("k", "l"));
  for (const std::string& secret : secrets) EXPECT_FALSE(IsInAFile(secret)) << secret;
  EXPECT_EQ(index_->Get("k2").value(), "stays");
  EXPECT_EQ(index_->Get("k4").value(), "replaced");
}

// The limits make the write-ahead log, the options file, a new table or a compaction fail first.
TEST_F(RocksDbIndexTest, AFullDiskRefusesWritesAndLosesNothing) {
  std::vector<std::string> kept = {"a"};
  ASSERT_TRUE(TryToPut("a"));
  for (const rlim_t room : {0, 100, 3'000, 15'000, 40'000, 100'000}) {
    std::vector<std::vector<std::string>> written(3);
    int unreadable = 0;
    {
      const NearlyFullDisk disk(room);
      std::vector<std::jthread> writers;
      for (std::size_t writer = 0; writer < written.size(); ++writer) {
        writers.emplace_back([&, writer] {
          for (int i = 0; i < 5; ++i) {
            const std::string key = fmt::format("k{}-{}-{}", room, i, writer);
            if (TryToPut(key)) written[writer].push_back(key);
          }
        });
      }
      // RocksDB pauses for a second after a compaction has failed.
      if (room == 15'000) (void)index_->Compact("a", "z");
      for (int i = 0; i < 10; ++i) unreadable += index_->Get("a") == LargeValueOf("a") ? 0 : 1;
      for (std::jthread& writer : writers) writer.join();
      // Opening the database starts compactions. The disk may just have refused a write of one, which its thread has
      // yet to report, and that would fail the write that is under way then. After a refusal of its own the index waits
      // for these threads and opens the database again.
      const NearlyFullDisk full(0);
      EXPECT_FALSE(TryToPut("refused")) << room;
    }
    const std::size_t before = kept.size();
    for (const auto& keys : written) kept.insert(kept.end(), keys.begin(), keys.end());
    if (room < 10'000) {
      EXPECT_EQ(kept.size(), before) << room;
    }
    EXPECT_EQ(unreadable, 0) << room;
    EXPECT_FALSE(index_->is_damaged()) << room;
    kept.push_back(fmt::format("with room after {}", room));
    const auto with_room = TryToPut(kept.back());
    ASSERT_TRUE(with_room) << room << ": " << with_room.error().message;
  }
  Open();
  EXPECT_EQ(index_->repaired(), "");
  for (const std::string& key : kept) EXPECT_TRUE(index_->Get(key) == LargeValueOf(key)) << key;
}

TEST_F(RocksDbIndexTest, TheFirstWriteAfterACompactionOnAFullDiskSucceeds) {
  ASSERT_TRUE(TryToPut("a"));
  {
    const NearlyFullDisk disk(3'000);
    EXPECT_FALSE(index_->Compact("a", "z"));
  }
  EXPECT_TRUE(TryToPut("b"));
  EXPECT_TRUE(index_->Get("a") == LargeValueOf("a"));
}

// RocksDB lets one of the writers that meet write the batches of all.
TEST_F(RocksDbIndexTest, WritersThatMeetLoseNothing) {
  constexpr int kWriters = 4;
  constexpr int kKeysEach = 50;
  {
    std::vector<std::jthread> writers;
    for (int writer = 0; writer < kWriters; ++writer) {
      writers.emplace_back([&, writer] {
        for (int i = 0; i < kKeysEach; ++i) Put(fmt::format("k{}-{}", writer, i), std::string(2'000, 'v'));
      });
    }
  }
  Open();
  int whole = 0;
  ASSERT_TRUE(index_->Scan("k", [&](base::ByteView, base::ByteView value) {
    whole += value == std::string(2'000, 'v') ? 1 : 0;
    return true;
  }));
  EXPECT_EQ(whole, kWriters * kKeysEach);
}

TEST_F(RocksDbIndexTest, AReadWithinAScanFailsRatherThanWaitsForTheScan) {
  Put("a", "1");
  EXPECT_TRUE(index_->Scan("a", [&](base::ByteView key, base::ByteView) {
    EXPECT_EQ(index_->Get(key).value(), "1");
    {
      const NearlyFullDisk disk(100);
      const std::jthread writer([&] { (void)TryToPut("refused"); });
    }
    EXPECT_FALSE(index_->Get(key));
    return true;
  }));
  EXPECT_EQ(index_->Get("a").value(), "1");
}

// Stores look a key up before they write it, and do not write what they find.
TEST_F(RocksDbIndexTest, ARefusedBatchIsNotRead) {
  {
    const NearlyFullDisk disk(100);
    EXPECT_FALSE(TryToPut("refused"));
  }
  EXPECT_EQ(index_->Get("refused").value(), std::nullopt);
  EXPECT_TRUE(TryToPut("refused"));
}

TEST_F(RocksDbIndexTest, ARepairOnAFullDiskLosesNothing) {
  ASSERT_TRUE(TryToPut("key"));
  index_.reset();
  std::filesystem::create_directory(folder_ / "lost");
  {
    const NearlyFullDisk disk(9'000);
    EXPECT_FALSE(RocksDbIndex::Open(folder_));
  }
  Open();
  EXPECT_TRUE(index_->Get("key") == LargeValueOf("key"));
}

// The manifest names the first and the last key of each table.
TEST_F(RocksDbIndexTest, ARemovedKeyAtTheEdgeOfATableLeavesTheManifest) {
  const std::string secret = "k9-7d1f0c5e9a";
  Put("k1", "stays");
  Put(secret, "");
  ASSERT_TRUE(index_->Compact("k", "l"));
  Delete(secret);
  ASSERT_TRUE(index_->Compact("k", "l"));
  index_.reset();  // Closing writes no manifest, and waits for the thread that deletes the previous one.
  EXPECT_FALSE(IsInAFile(secret));
  Open();
  EXPECT_EQ(index_->Get("k1").value(), "stays");
}

}  // namespace
}  // namespace grapevine::runtime
