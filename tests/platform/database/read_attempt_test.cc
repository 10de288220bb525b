// The event loop's attempts to read LevelDB give up wherever they would wait, and never give a wrong answer.
#include "base/read_attempt.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <leveldb/env.h>
#include <sys/uio.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "base/random.h"
#include "database/leveldb_index.h"
#include "database/read_errors.h"
#include "database/storage_memory.h"
#include "os/loop_load.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {

// This says how the kernel answers a read with RWF_NOWAIT, so that the tests do not depend on their file system.
enum class PageCache { kReal, kWarm, kCold, kPartlyWarm, kUnsupported };
static std::atomic<PageCache> played_page_cache = PageCache::kReal;

// The label gives it the C library's name, and the function's other name still leads to the C library.
ssize_t ReadPlayedPages(int descriptor, const iovec* parts, int count, off_t offset, int flags) __asm__("preadv2");

ssize_t ReadPlayedPages(int descriptor, const iovec* parts, int count, off_t offset, int flags) {
  static const auto kRead = reinterpret_cast<decltype(&ReadPlayedPages)>(dlsym(RTLD_DEFAULT, "preadv64v2"));
  const PageCache cache = played_page_cache;
  if (cache == PageCache::kReal) return kRead(descriptor, parts, count, offset, flags);
  EXPECT_EQ(flags, RWF_NOWAIT);
  if (cache == PageCache::kWarm) return kRead(descriptor, parts, count, offset, 0);
  if (cache == PageCache::kPartlyWarm) return kRead(descriptor, parts, count, offset, 0) / 2;
  errno = cache == PageCache::kCold ? EAGAIN : EOPNOTSUPP;
  return -1;
}

namespace {

class ReadAttemptTest : public ::testing::Test {
 protected:
  static constexpr char kWouldWait[] = "(would wait)";

  ReadAttemptTest() {
    played_page_cache = PageCache::kWarm;
    Reopen();
  }
  ~ReadAttemptTest() override {
    index_.reset();
    played_page_cache = PageCache::kReal;
    StorageMemory::Set(StorageMemory::kDefaultBytes);
  }

  // Opening a database turns its log into a table.
  void Reopen() {
    index_.reset();
    index_ = LevelDbIndex::Open(folder_, LevelDbIndex::Damage::kReport).value();
    index_->ReportErrorsTo([this](const base::Error&) { ++reports_; });
    static std::promise<void> reached;
    reached = {};
    const std::future<void> is_idle = reached.get_future();
    leveldb::Env::Default()->Schedule([](void*) { std::exchange(reached, {}).set_value(); }, nullptr);
    is_idle.wait();
  }
  void Put(const std::string& key, std::string value) {
    base::IndexBatch batch;
    batch.Put(key, std::move(value));
    ASSERT_TRUE(index_->Write(batch, false));
  }
  // Makes a table with the keys "a" and "z", each in a block of its own.
  void MakeTable() {
    Put("a", small_);
    Put("z", small_);
    Reopen();
  }
  std::string Attempt(const std::string& key) const { return AttemptIn(*index_->TakeSnapshot().value(), key); }
  static std::string AttemptIn(const base::KeyValueIndex& snapshot, const std::string& key) {
    const auto value = base::ReadAttempt::Run([&] { return snapshot.Get(key); });
    if (base::ReadAttempt::WouldWait(value)) return kWouldWait;
    return value ? value->value_or("(absent)") : value.error().message;
  }
  std::string Read(const std::string& key) const {
    return index_->TakeSnapshot().value()->Get(key).value().value_or("(absent)");
  }
  // Returns bytes that do not compress.
  static std::string Noise(std::size_t bytes) {
    base::Random random(1);
    std::string noise;
    while (noise.size() < bytes) noise += static_cast<char>(random.Below(256));
    return noise;
  }

  const test::ScratchFolder scratch_;
  const std::filesystem::path folder_ = scratch_.path() / "attempted";
  const std::string small_ = Noise(5000);
  std::unique_ptr<LevelDbIndex> index_;
  std::atomic<int> reports_ = 0;
};

TEST_F(ReadAttemptTest, SeesItsSnapshotInTheWriteBuffer) {
  Put("a", "1");
  const auto snapshot = index_->TakeSnapshot().value();
  Put("a", "2");
  Put("b", "2");
  EXPECT_NE(dynamic_cast<const base::AttemptableIndex*>(snapshot.get()), nullptr);
  EXPECT_EQ(AttemptIn(*snapshot, "a"), "1");
  EXPECT_EQ(AttemptIn(*snapshot, "b"), "(absent)");
}

TEST_F(ReadAttemptTest, OpensNoTableAndMakesNoReadThatCanBlock) {
  MakeTable();
  Reopen();  // A table stays open after it is written.
  EXPECT_EQ(Attempt("a"), kWouldWait);
  EXPECT_EQ(Read("a"), small_);
  const test::ReadErrors blocking_reads(folder_);
  EXPECT_EQ(Attempt("z"), small_);
  EXPECT_EQ(Attempt("m"), "(absent)");
  EXPECT_FALSE(blocking_reads.has_failed());
}

TEST_F(ReadAttemptTest, ADelayedOrUnsupportedReadMeansNeitherAbsentNorDamaged) {
  for (const PageCache cache : {PageCache::kCold, PageCache::kPartlyWarm, PageCache::kUnsupported}) {
    Put("z", "an older value");
    Reopen();
    MakeTable();
    EXPECT_EQ(Read("a"), small_);
    played_page_cache = cache;
    EXPECT_EQ(Attempt("z"), kWouldWait);
    EXPECT_EQ(Read("z"), small_);
    EXPECT_EQ(Attempt("z"), small_) << "the worker has filled the cache";
    EXPECT_FALSE(index_->is_damaged());
    EXPECT_EQ(reports_, 0);
    ASSERT_TRUE(index_->Discard());
  }
}

TEST_F(ReadAttemptTest, LeavesDamageToTheWorker) {
  MakeTable();
  EXPECT_EQ(Read("z"), small_);
  for (const auto& file : std::filesystem::directory_iterator(folder_)) {
    if (file.path().extension() == ".ldb") std::fstream(file.path()).seekp(100) << "damage";
  }
  EXPECT_EQ(Attempt("a"), kWouldWait);
  EXPECT_EQ(reports_, 0);
  EXPECT_EQ(index_->TakeSnapshot().value()->Get("a").error().code, base::ErrorCode::kCorrupt);
  EXPECT_EQ(reports_, 1);
}

TEST_F(ReadAttemptTest, LeavesLargeValuesToTheWorker) {
  const std::string huge(50'000'000, 'v');  // NOLINT(bugprone-string-constructor): it must exceed the write buffer.
  // The first value is small in its table, because it is compressed.
  for (const std::string& large : {std::string(100'000, 'v'), Noise(20'000), huge}) {
    ASSERT_TRUE(index_->Discard());
    Put("a", small_);
    Put("large", large);
    if (large.size() < StorageMemory::write_buffer_bytes()) {
      EXPECT_EQ(Attempt("a"), small_);
    }
    EXPECT_TRUE(Attempt("large") == kWouldWait) << "in the write buffer";
    Reopen();
    EXPECT_EQ(Read("a"), small_);
    EXPECT_TRUE(Attempt("large") == kWouldWait) << "in a table";
    EXPECT_TRUE(Read("large") == large);
    EXPECT_TRUE(Attempt("large") == kWouldWait) << "in the cache";
    EXPECT_EQ(Attempt("a"), small_);
  }
}

// A refusal after the copy would look the same for the large value itself, so these ask for a small one.
TEST_F(ReadAttemptTest, GivesUpBeforeItTouchesALargeValue) {
  Put("key", "small");
  {
    const auto snapshot = index_->TakeSnapshot().value();
    Put("key", Noise(20'000));
    EXPECT_EQ(AttemptIn(*snapshot, "key"), kWouldWait);
  }
  Put("a", "small");  // It shares a block with the large value.
  Reopen();
  EXPECT_EQ(Read("a"), "small");
  EXPECT_EQ(Attempt("a"), kWouldWait);
}

TEST_F(ReadAttemptTest, DoesNotWaitForAnotherThreadInTheDatabase) {
  Put("a", "1");
  const auto snapshot = index_->TakeSnapshot().value();
  std::promise<void> scans;
  std::promise<void> may_end;
  const std::future<void> has_begun = scans.get_future();
  const std::future<void> allowed = may_end.get_future();
  std::thread scanner([&] {
    EXPECT_TRUE(index_->Scan("", [&](base::ByteView, base::ByteView) {
      scans.set_value();
      allowed.wait();
      return false;
    }));
  });
  has_begun.wait();
  EXPECT_EQ(AttemptIn(*snapshot, "a"), kWouldWait);
  may_end.set_value();
  scanner.join();
  EXPECT_EQ(AttemptIn(*snapshot, "a"), "1");
}

TEST_F(ReadAttemptTest, DoesNotWaitForABackgroundJob) {
  StorageMemory::SetMegabytes(1);
  Reopen();
  Put("a", "1");
  std::promise<void> may_run;
  std::future<void> allowed = may_run.get_future();
  leveldb::Env::Default()->Schedule([](void* future) { static_cast<std::future<void>*>(future)->wait(); }, &allowed);
  Put("full", std::string(StorageMemory::write_buffer_bytes(), 'v'));  // Its flush waits for the background thread.
  EXPECT_EQ(Attempt("a"), kWouldWait);
  EXPECT_EQ(Read("a"), "1");
  may_run.set_value();
  Reopen();
}

TEST(LoopLoadTest, IsBusyAboveAHalfAndUntilItFallsToAThird) {
  LoopLoad load;
  base::SteadyTime now;
  base::Duration worked{};
  std::string verdicts;
  for (const int percent : {10, 49, 51, 40, 34, 33, 49}) {
    EXPECT_FALSE(load.is_due(now + std::chrono::milliseconds(1)));
    now += std::chrono::milliseconds(100);
    worked += std::chrono::milliseconds(percent);
    EXPECT_TRUE(load.is_due(now));
    verdicts += load.IsBusy(now, worked) ? 'B' : '-';
  }
  EXPECT_EQ(verdicts, "--BBB--");
}

}  // namespace
}  // namespace grapevine::runtime
