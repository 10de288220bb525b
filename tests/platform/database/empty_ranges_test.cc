// Scans jump over deleted keys, and never over others.
#include "database/empty_ranges.h"

#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>

#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "database/leveldb_index.h"
#include "database/leveldb_scan.h"
#include "database/rocksdb_index.h"
#include "support/scratch_folder.h"
#include "support/seeds.h"

namespace grapevine::runtime {
namespace {

class DeletedKeysTest : public ::testing::Test {
 protected:
  static std::string Key(int number) { return "q" + std::to_string(100'000 + number); }
  void Set(int first, int end, const std::optional<std::string>& value) {
    base::IndexBatch batch;
    for (int i = first; i < end; ++i) batch.changes.emplace_back(Key(i), value);
    ASSERT_TRUE(index_->Write(batch, false));
  }
  // Expects these keys, and returns the number of comparisons.
  static std::uint64_t Scan(const base::KeyValueIndex& index, const std::vector<int>& expected) {
    const std::uint64_t before = KeyComparisonsOfThisThread();
    std::vector<int> found;
    EXPECT_TRUE(index.Scan("q", [&](base::ByteView key, base::ByteView) {
      found.push_back(std::stoi(std::string(key.substr(2))));
      return true;
    }));
    EXPECT_EQ(found, expected);
    return KeyComparisonsOfThisThread() - before;
  }

  const test::ScratchFolder folder_;
  std::unique_ptr<base::KeyValueIndex> index_ = LevelDbIndex::Open(folder_.path()).value();
};

TEST_F(DeletedKeysTest, OnlyTheFirstScanPassesThem) {
  for (const int deleted : {2000, 20'000}) {
    Set(0, 2 * deleted, "value");
    Set(0, deleted, std::nullopt);
    Set(deleted + 1, 2 * deleted, std::nullopt);
    EXPECT_GT(Scan(*index_, {deleted}), static_cast<std::uint64_t>(deleted));
    EXPECT_LT(Scan(*index_, {deleted}), 300U);
    EXPECT_LT(Scan(*index_->TakeSnapshot().value(), {deleted}), 300U);
  }
}

TEST_F(DeletedKeysTest, OnlyTheFirstScanOfPrivateDataPassesThem) {
  index_ = RocksDbIndex::Open(folder_.path() / "private").value();
  const auto passed = [&](const std::vector<int>& expected) {
    const std::uint64_t before = rocksdb::get_perf_context()->internal_delete_skipped_count;
    Scan(*index_, expected);
    return rocksdb::get_perf_context()->internal_delete_skipped_count - before;
  };
  for (const int deleted : {500, 5000}) {
    Set(0, deleted + 1, "value");
    Set(0, deleted, std::nullopt);
    // This scan ends at its prefix, and must not conclude anything about later keys.
    ASSERT_TRUE(index_->Scan(Key(0).substr(0, deleted < 1000 ? 5 : 4), [](auto, auto) { return true; }));
    EXPECT_GT(passed({deleted}), static_cast<std::uint64_t>(deleted / 2));
    EXPECT_EQ(passed({deleted}), 0U);
  }
  Set(7, 8, "value");
  Scan(*index_, {7, 5000});
}

TEST_F(DeletedKeysTest, OlderSnapshotsAndNewKeysAreSeen) {
  Set(0, 4000, "value");
  Set(1, 4000, std::nullopt);
  const auto older = index_->TakeSnapshot().value();
  Set(0, 1, std::nullopt);
  Set(3000, 3001, "value");
  Scan(*older, {0});
  Scan(*index_, {3000});
  Scan(*older, {0});
  Set(5, 6, "value");
  Scan(*index_, {5, 3000});
}

TEST(EmptyRanges, AreLearnedEvenIfAWriteComesDuringEveryScan) {
  EmptyRanges empty;
  for (int scan = 0; scan < 2; ++scan) {
    const std::uint64_t view = empty.finished_writes();
    EXPECT_FALSE(empty.Find("a", view));
    empty.BeginWrite({{{"z", "value"}}});
    empty.EndWrite();
    empty.Note({"a", "m"}, view);
  }
  EXPECT_EQ(empty.Find("a", empty.finished_writes()).value().end, "m");
}

TEST(EmptyRanges, NeverHideAKeyOfAnyView) {
  for (const std::uint64_t seed : testing::Seeds(5)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    const auto key = [&] { return std::to_string(10 + random.Below(40)); };
    EmptyRanges empty;
    std::vector<std::set<std::string>> views = {{"z"}};  // It has the keys after each number of writes.
    int jumps = 0;
    for (int step = 0; step < 3000; ++step) {
      base::IndexBatch batch;
      auto& keys = views.emplace_back(std::set(views.back()));
      if (random.Chance(1, 8)) batch.Put(*keys.insert(key()).first, "");
      if (const std::string gone = key(); keys.erase(gone) > 0) batch.Delete(gone);
      empty.BeginWrite(batch);
      empty.EndWrite();
      // A reader may be old, and may see more writes than it knows of.
      const std::uint64_t seen =
          views.size() - 1 - random.Below(std::min(views.size(), random.Chance(1, 2) ? 2UL : 150UL));
      const std::uint64_t known = seen - random.Below(std::min(seen + 1, 3UL));
      const std::string first = key();
      if (const auto range = empty.Find(first, known)) {
        ++jumps;
        ASSERT_GE(*views[seen].lower_bound(range->first), range->end);
      }
      empty.Note({first, *views[seen].lower_bound(first)}, known);
    }
    EXPECT_GT(jumps, 1000);
  }
}

}  // namespace
}  // namespace grapevine::runtime
