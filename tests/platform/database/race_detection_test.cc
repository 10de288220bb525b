// ThreadSanitizer reports races in code that the databases call back, and none in the databases themselves.
#include "database/race_detection.h"

#ifdef GRAPEVINE_DETECTS_RACES
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstring>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "database/fail_stop_files.h"
#include "database/leveldb_cache.h"
#include "database/leveldb_index.h"
#include "database/rocksdb_calls.h"
#include "database/rocksdb_index.h"
#include "support/scratch_folder.h"

extern "C" void AnnotateIgnoreSyncBegin(const char* file, int line);
extern "C" void AnnotateIgnoreSyncEnd(const char* file, int line);

namespace grapevine::runtime {
namespace {

class RaceDetectionTest : public ::testing::Test {
 protected:
  RaceDetectionTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  // Another thread rewrites the object, and ThreadSanitizer does not learn that it has finished before `use` begins.
  template <typename Object>
  static void RaceOn(Object& object, const std::function<void()>& use) {
    std::thread writer([bytes = reinterpret_cast<char*>(&object)] {
      const std::string copy(bytes, sizeof(Object));
      std::memcpy(bytes, copy.data(), copy.size());
    });
    AnnotateIgnoreSyncBegin(__FILE__, __LINE__);
    writer.join();
    AnnotateIgnoreSyncEnd(__FILE__, __LINE__);
    use();
    _exit(0);  // ThreadSanitizer changes the status after a report.
  }

  // Threads write, read and compact the same keys.
  static void UseConcurrently(base::KeyValueIndex& index, const std::function<base::Result<void>()>& compact) {
    std::vector<std::jthread> threads;
    for (int thread = 0; thread < 4; ++thread) {
      threads.emplace_back([&, thread] {
        const std::string value(2000, 'v');
        for (int step = 1; step <= 200; ++step) {
          const std::string key = "k" + std::to_string(step % 20);
          base::IndexBatch batch;
          batch.Put(key, value);
          EXPECT_TRUE(index.Write(batch, false));
          EXPECT_EQ(index.Get(key).value(), value);
          EXPECT_TRUE(index.Scan("k", [&](base::ByteView, base::ByteView found) { return found == value; }));
          if (step % 100 == 20 * thread) {
            EXPECT_TRUE(compact());
          }
        }
      });
    }
  }
};

TEST_F(RaceDetectionTest, ARaceInACallbackOfLevelDbIsReported) {
  int deleted = 0;
  LevelDbCache cache(1000);
  cache.Release(cache.Insert("key", &deleted, 1, [](const leveldb::Slice&, void* at) { ++*static_cast<int*>(at); }));
  EXPECT_DEATH(RaceOn(deleted, [&] { cache.Erase("key"); }), "data race.*libleveldb");
}

TEST_F(RaceDetectionTest, ARaceInACallbackOfRocksDbIsReported) {
  const auto files = std::make_shared<FailStopFiles>();
  const auto environment = MakeRocksDbEnvironment(files);
  EXPECT_DEATH(RaceOn(*files, [&] { (void)LibraryCall(environment)->DeleteFile(""); }), "data race.*librocksdb");
}

TEST_F(RaceDetectionTest, NothingIsReportedInsideLevelDb) {
  const test::ScratchFolder folder;
  const auto index = LevelDbIndex::Open(folder.path() / "index").value();
  UseConcurrently(*index, [&] { return index->Erase("a", "z"); });
}

TEST_F(RaceDetectionTest, NothingIsReportedInsideRocksDb) {
  const test::ScratchFolder folder;
  const auto index = RocksDbIndex::Open(folder.path() / "index").value();
  UseConcurrently(*index, [&] { return index->Compact("a", "z"); });
}

}  // namespace
}  // namespace grapevine::runtime
#endif
