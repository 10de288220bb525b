#include "runtime/platform/rocksdb_index.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/damage_mark.h"
#include "crypto/hash.h"
#include "runtime/platform/leveldb_index.h"
#include "runtime/platform/leveldb_migration.h"

namespace grapevine::runtime {
namespace {

class RocksDbIndexTest : public ::testing::Test {
 protected:
  RocksDbIndexTest() {
    std::filesystem::remove_all(folder_);
    std::filesystem::create_directories(folder_.parent_path());
    Open();
  }
  ~RocksDbIndexTest() override {
    index_.reset();
    std::filesystem::remove_all(folder_);
  }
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
  bool IsInAFile(const std::string& text) const {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_)) {
      std::ifstream file(entry.path(), std::ios::binary);
      if (std::string(std::istreambuf_iterator<char>(file), {}).contains(text)) return true;
    }
    return false;
  }

  const std::filesystem::path folder_ = std::filesystem::path(::testing::TempDir()) / "rocksdb_index_test/index";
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

// Blocks of a table have 4 KiB, and each has a checksum.
TEST_F(RocksDbIndexTest, OfADamagedTableAllIsKeptButTheDamagedBlock) {
  constexpr int kEntries = 1000;
  const auto key = [](int number) { return std::to_string(1000 + number); };
  base::IndexBatch batch;
  for (int i = 0; i < kEntries; ++i) batch.Put(key(i), crypto::Sha256(key(i)).ToString() + std::string(100, 'x'));
  ASSERT_TRUE(index_->Write(batch, true));
  ASSERT_TRUE(index_->Compact("1", "2"));
  index_.reset();
  for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
    if (entry.path().extension() != ".sst") continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(std::filesystem::file_size(entry.path()) / 2));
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

// RocksDB's repair makes an empty database first.
TEST_F(RocksDbIndexTest, ARepairThatWasInterruptedGoesOn) {
  Put("key", "value");
  ASSERT_TRUE(index_->Compact("k", "l"));
  index_.reset();
  std::filesystem::create_directory(folder_ / "lost");
  std::filesystem::path table;
  for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
    if (entry.path().extension() == ".sst") table = entry.path();
  }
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

}  // namespace
}  // namespace grapevine::runtime
