// What all LevelDB databases of a process share, and what reads may cost.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <map>
#include <thread>
#include <vector>

#include "database/leveldb_cache.h"
#include "database/leveldb_environment.h"
#include "database/leveldb_index.h"
#include "database/leveldb_write_buffer.h"
#include "database/storage_memory.h"
#include "database/storage_trimmer.h"
#include "database/storage_usage.h"
#include "os/throwaway_data.h"
#include "simulation/world.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

class LevelDbMemory : public ::testing::Test {
 protected:
  static constexpr std::size_t kValueBytes = 1000;
  static constexpr int kKeysInABatch = 20;

  LevelDbMemory() { StorageMemory::SetMegabytes(1); }
  ~LevelDbMemory() override { StorageMemory::Set(StorageMemory::kDefaultBytes); }

  std::filesystem::path Folder(int number = 0) const { return scratch_.path() / fmt::format("database{}", number); }
  std::unique_ptr<LevelDbIndex> Open(int number = 0) const {
    return LevelDbIndex::Open(Folder(number), LevelDbIndex::Damage::kReport).value();
  }

  static std::string Key(int number) { return fmt::format("k{:06}", number); }
  // Writes every second key from `first` on.
  static void Write(LevelDbIndex& index, int first, int batches) {
    for (int i = 0; i < batches; ++i) {
      base::IndexBatch batch;
      for (int j = 0; j < kKeysInABatch; ++j, first += 2) batch.Put(Key(first), std::string(kValueBytes, 'v'));
      ASSERT_TRUE(index.Write(batch, false));
    }
  }

  // Returns the sizes of a database's files with this extension, by name.
  std::map<std::string, std::uintmax_t> Files(const std::string& extension, int number = 0) const {
    std::map<std::string, std::uintmax_t> files;
    for (const auto& file : std::filesystem::directory_iterator(Folder(number))) {
      if (file.path().extension() == extension) files[file.path().filename()] = file.file_size();
    }
    return files;
  }

  // Makes two tables that span the same keys, so that a read of an even key passes the newer one in vain. Opening a
  // database turns its log into a table.
  std::unique_ptr<LevelDbIndex> OpenWithTwoTables() const {
    Write(*Open(), 0, 2);
    Write(*Open(), 1, 2);
    return Open();
  }
  // LevelDB asks for a compaction after 100 such reads.
  static void ReadOften(const LevelDbIndex& index) {
    for (int i = 0; i < 500; ++i) ASSERT_TRUE(index.Get(Key(10)).value());
  }
  static void WaitForBackgroundThread() {
    static std::promise<void> reached;
    reached = {};
    const std::future<void> done = reached.get_future();
    leveldb::Env::Default()->Schedule([](void*) { std::exchange(reached, {}).set_value(); }, nullptr);
    done.wait();
  }

  const test::ScratchFolder scratch_;
  const ThrowawayData throwaway_;
};

TEST_F(LevelDbMemory, TablesAreNotMapped) {
  const auto index = OpenWithTwoTables();
  ASSERT_TRUE(index->Get(Key(10)).value());
  std::ifstream file("/proc/self/maps");
  const std::string mappings((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  ASSERT_FALSE(mappings.empty());
  EXPECT_FALSE(mappings.contains(Folder().string()));
}

TEST_F(LevelDbMemory, ReadsStartNoCompaction) {
  const auto index = OpenWithTwoTables();
  const auto tables = Files(".ldb");
  ASSERT_EQ(tables.size(), 2U);
  ReadOften(*index);
  WaitForBackgroundThread();
  EXPECT_EQ(Files(".ldb"), tables);
}

TEST_F(LevelDbMemory, APostponedCompactionHoldsUpNeitherWritesNorErasing) {
  const auto index = OpenWithTwoTables();
  ReadOften(*index);
  Write(*index, 1000, 100);
  ReadOften(*index);
  ASSERT_TRUE(index->Erase("a", "z"));
  EXPECT_EQ(Files(".ldb").size(), 1U);
  EXPECT_TRUE(index->Get(Key(1000)).value());
}

// Each database stays below the bound by itself.
TEST_F(LevelDbMemory, DatabasesShareTheBoundOnWriteBuffers) {
  constexpr int kDatabases = 8;
  constexpr int kBatches = 10;
  std::vector<std::unique_ptr<LevelDbIndex>> indexes;
  for (int i = 0; i < kDatabases; ++i) indexes.push_back(Open(i));
  for (const auto& index : indexes) Write(*index, 0, kBatches);
  WaitForBackgroundThread();
  std::uintmax_t buffered = 0;
  for (int i = 0; i < kDatabases; ++i) {
    for (const auto& [name, size] : Files(".log", i)) buffered += size;
  }
  EXPECT_LE(buffered, StorageMemory::write_buffer_bytes());
  for (const auto& index : indexes) EXPECT_TRUE(index->Get(Key(2 * (kBatches * kKeysInABatch - 1))).value());
}

TEST_F(LevelDbMemory, DatabasesFlushEachOtherWhileTheyAreReadAndClosed) {
  constexpr int kRounds = 5;
  constexpr int kBatches = 8;
  std::vector<std::jthread> threads;
  for (int number = 0; number < 4; ++number) {
    threads.emplace_back([this, number] {
      for (int round = 0; round < kRounds; ++round) {
        const auto index = Open(number);
        Write(*index, round % 2, kBatches);
        ReadOften(*index);
      }
      int keys = 0;
      EXPECT_TRUE(Open(number)->Scan("", [&](base::ByteView, base::ByteView) { return ++keys > 0; }));
      EXPECT_EQ(keys, 2 * kBatches * kKeysInABatch);
    });
  }
}

// The system refuses to sync /dev/null.
TEST(LevelDbLog, AfterALogThatCouldNotBeSyncedNothingIsWrittenUntilTheDatabaseIsOpenedAgain) {
  const test::ScratchFolder scratch;
  LevelDbEnvironment environment([] {});
  const auto appends_to = [&](const char* name) {
    leveldb::WritableFile* file = nullptr;
    EXPECT_TRUE(environment.NewWritableFile(scratch.path() / name, &file).ok());
    return std::unique_ptr<leveldb::WritableFile>(file)->Append("batch").ok();
  };
  std::filesystem::create_symlink("/dev/null", scratch.path() / "2.log");
  EXPECT_TRUE(appends_to("1.log"));
  EXPECT_TRUE(appends_to("2.log"));
  EXPECT_FALSE(appends_to("3.log"));
  leveldb::FileLock* lock = nullptr;
  ASSERT_TRUE(environment.LockFile(scratch.path() / "LOCK", &lock).ok());
  EXPECT_TRUE(appends_to("4.log"));
  EXPECT_TRUE(environment.UnlockFile(lock).ok());
}

TEST_F(LevelDbMemory, MoreTablesThanDescriptorsCanBeRead) {
  constexpr rlim_t kDescriptors = 200;
  const std::string name = scratch_.path() / "table.ldb";
  std::ofstream(name) << "0123456789";
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit lowered{.rlim_cur = kDescriptors, .rlim_max = before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &lowered), 0);
  LevelDbEnvironment environment([] {});
  std::vector<std::unique_ptr<leveldb::RandomAccessFile>> tables;
  for (rlim_t i = 0; i < 2 * kDescriptors; ++i) {
    leveldb::RandomAccessFile* table = nullptr;
    if (!environment.NewRandomAccessFile(name, &table).ok()) break;
    tables.emplace_back(table);
    std::string scratch(8, '\0');
    leveldb::Slice content;
    EXPECT_TRUE(table->Read(7, scratch.size(), &content, scratch.data()).ok());
    EXPECT_EQ(content.ToString(), "789");
  }
  EXPECT_EQ(tables.size(), 2 * kDescriptors);
  EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST_F(LevelDbMemory, UsageShowsTheWriteBuffersTheCacheAndTheWaitForAFlush) {
  const StorageUsage before = StorageUsage::OfLevelDb();
  const auto index = Open();
  Write(*index, 0, 1);
  EXPECT_GT(StorageUsage::OfLevelDb().write_buffer_bytes, before.write_buffer_bytes + kKeysInABatch * kValueBytes);
  EXPECT_EQ(StorageUsage::OfLevelDb().write_wait, before.write_wait);
  Write(*index, 100, 20);
  EXPECT_GT(StorageUsage::OfLevelDb().write_wait, before.write_wait);
  WaitForBackgroundThread();
  for (int i = 0; i < 2; ++i) LevelDbCache::Shared().EvictUnused();
  const std::size_t cached = StorageUsage::OfLevelDb().cache_bytes;
  ASSERT_TRUE(index->Get(Key(0)).value());
  EXPECT_GT(StorageUsage::OfLevelDb().cache_bytes, cached + kValueBytes);
}

class StorageTrimming : public LevelDbMemory {
 protected:
  // The tests look at the databases halfway between two passes of the trimmer.
  StorageTrimming() { world_.scheduler().RunFor(base::Duration(StorageTrimmer::kInterval) / 2); }

  void Pass(int intervals) {
    for (int i = 0; i < intervals; ++i) {
      world_.scheduler().RunFor(StorageTrimmer::kInterval);
      WaitForBackgroundThread();
    }
  }

  simulation::World world_{1};
  const base::Environment environment_ = world_.AddHost("peer").environment();
  StorageTrimmer trimmer_{environment_.executor, environment_.workers};
};

TEST_F(StorageTrimming, TheCacheKeepsOnlyBlocksThatAreStillRead) {
  const LevelDbCache& cache = LevelDbCache::Shared();
  const auto index = OpenWithTwoTables();
  Pass(2);
  for (int round = 0; round < 2; ++round) {
    ASSERT_TRUE(index->Get(Key(11)).value());
    const std::size_t one_block = cache.TotalCharge();
    ASSERT_GT(one_block, 0U);
    ASSERT_TRUE(index->Get(Key(51)).value());
    Pass(1);
    EXPECT_GT(cache.TotalCharge(), one_block);
    ASSERT_TRUE(index->Get(Key(11)).value());
    Pass(1);
    EXPECT_EQ(cache.TotalCharge(), one_block);
    Pass(1);
    EXPECT_EQ(cache.TotalCharge(), 0U);
  }
}

TEST_F(StorageTrimming, AScanKeepsItsBlockWhenItIsEvicted) {
  int keys = 0;
  EXPECT_TRUE(OpenWithTwoTables()->Scan("", [&](base::ByteView key, base::ByteView value) {
    LevelDbCache::Shared().EvictUnused();
    LevelDbCache::Shared().EvictUnused();
    EXPECT_EQ(LevelDbCache::Shared().TotalCharge(), 0U);
    EXPECT_EQ(key, Key(keys++));
    EXPECT_EQ(value, std::string(kValueBytes, 'v'));
    return true;
  }));
  EXPECT_EQ(keys, 4 * kKeysInABatch);
}

TEST_F(StorageTrimming, EachWriteBufferIsFlushedWhenItIsOld) {
  const auto index = Open();
  for (int tables = 0; tables < 2; ++tables) {
    Write(*index, tables, 1);
    Pass(LevelDbWriteBuffer::kOldAge - 1);
    EXPECT_EQ(std::ssize(Files(".ldb")), tables);
    Pass(1);
    EXPECT_EQ(std::ssize(Files(".ldb")), tables + 1);
    EXPECT_TRUE(index->Get(Key(tables)).value());
  }
}

TEST_F(StorageTrimming, OldWriteBuffersTakeTurnsAndASmallOneStays) {
  const auto small = Open(0);
  const auto medium = Open(1);
  const auto large = Open(2);
  base::IndexBatch batch;
  batch.Put("key", "value");
  ASSERT_TRUE(small->Write(batch, false));
  Write(*medium, 0, 1);
  Write(*large, 0, 2);
  const auto tables = [&] {
    return std::vector{Files(".ldb", 0).size(), Files(".ldb", 1).size(), Files(".ldb", 2).size()};
  };
  Pass(LevelDbWriteBuffer::kOldAge);
  EXPECT_EQ(tables(), (std::vector<std::size_t>{0, 0, 1}));
  Pass(100);
  EXPECT_EQ(tables(), (std::vector<std::size_t>{0, 1, 1}));
}

// Folders occupy the names that the next table can get.
TEST_F(StorageTrimming, AFailedFlushLosesNothingAndIsReportedByOneWrite) {
  constexpr int kNames = 10;
  const auto table = [&](int number) { return Folder() / fmt::format("{:06}.ldb", number); };
  const auto index = Open();
  Write(*index, 0, 1);
  for (int i = 0; i < kNames; ++i) std::filesystem::create_directory(table(i));
  Pass(LevelDbWriteBuffer::kOldAge);
  for (int i = 0; i < kNames; ++i) std::filesystem::remove(table(i));
  EXPECT_TRUE(index->Get(Key(0)).value());
  EXPECT_FALSE(index->Write({}, false));
  Write(*index, 1, 1);
  for (int i = 0; i < 2 * kKeysInABatch; ++i) EXPECT_TRUE(index->Get(Key(i)).value());
}

TEST_F(StorageTrimming, DatabasesAreTrimmedWhileTheyAreUsedAndClosed) {
  constexpr int kRounds = 20;
  std::atomic<int> passes = 0;
  std::atomic<bool> is_done = false;
  const std::jthread user([&] {
    for (int round = 0; round < kRounds; ++round) {
      const auto index = Open();
      Write(*index, round * 2 * kKeysInABatch, 1);
      // The buffer becomes old at about the time of the scan, and its flush may meet the closing.
      for (int age = 1; age < LevelDbWriteBuffer::kOldAge; ++age) passes.wait(passes);
      int keys = 0;
      EXPECT_TRUE(index->Scan("", [&](base::ByteView, base::ByteView) { return ++keys > 0; }));
      EXPECT_EQ(keys, (round + 1) * kKeysInABatch);
    }
    is_done = true;
  });
  while (!is_done) {
    Pass(1);
    ++passes;
    passes.notify_one();
  }
}

}  // namespace
}  // namespace grapevine::runtime
