#include "privatestore/store/compaction.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "privatestore/store/copied_index.h"
#include "privatestore/store/earlier_sets.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/transient_store.h"
#include "simulation/world.h"

namespace grapevine::privatestore {
namespace {

using namespace std::chrono_literals;

// Holds nothing but imported sets.
class GivenIndex final : public CopiedIndex {
 public:
  using Visit = std::function<bool(base::ByteView key, base::ByteView value)>;

  base::Result<std::optional<std::string>> Get(base::ByteView) const override { return std::nullopt; }
  base::Result<void> Scan(base::ByteView, const Visit& visit) const override {
    for (const auto& [key, value] : imported.changes) visit(key, *value);
    return {};
  }
  base::Result<void> Write(const base::IndexBatch&, bool) override { return {}; }
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override {
    if (refuses) return base::Fail(base::ErrorCode::kIo, "the disk is full");
    ranges.emplace_back(first, end);
    if (first.starts_with(std::string("mychannel") + '\0' + kHeldKind)) sets.emplace_back(first, end);
    return {};
  }
  // Each difference of one in the first byte stands for ten megabytes.
  std::uint64_t EstimateBytes(base::ByteView first, base::ByteView end) const override {
    return static_cast<std::uint64_t>(end.front() - first.front()) * 10'000'000;
  }
  base::Result<bool> EraseNextPart() override {
    if (refuses_part) return base::Fail(base::ErrorCode::kIo, "the disk is full");
    return --parts > 0;
  }
  std::uint64_t CountParts() const override { return 7; }

  base::IndexBatch imported;
  std::vector<KeyRange> ranges;
  std::vector<KeyRange> sets;  // These ranges of committed sets were compacted.
  int parts = 0;
  bool refuses = false;
  bool refuses_part = false;
};

// Removed data must not stay on the disk because that was full for a while.
TEST(CompactionTest, IsTriedUntilItSucceeds) {
  simulation::World world(1);
  simulation::Host& host = world.AddHost("peer");
  GivenIndex index;
  Compaction compaction(host.environment(), index, "mychannel");
  index.refuses = true;
  compaction.Add(Removal::kOther, {{3, 3}}, {});
  world.scheduler().RunFor(1min);
  EXPECT_FALSE(compaction.is_done());
  index.refuses = false;
  world.scheduler().RunFor(1min);
  EXPECT_TRUE(compaction.is_done());
}

// A purge changes an old set and the newest one.
TEST(CompactionTest, LeavesTheSetsBetweenDistantBlocksOfALargeStoreAlone) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel");
  const auto compact = [&](std::uint64_t bytes) {
    compaction.SetSize(bytes, 1000);
    for (const std::uint64_t block : {999U, 5U, 3U, 5U}) compaction.Add(Removal::kOther, {{block, block}}, {});
    world.scheduler().RunFor(1min);
    return std::exchange(index.sets, {});
  };
  EXPECT_EQ(compact(40'000'000), std::vector{ContentKeys("mychannel", {3, 999})});
  EXPECT_EQ(compact(1'000'000'000),
            (std::vector{ContentKeys("mychannel", {3, 5}), ContentKeys("mychannel", {999, 999})}));
}

TEST(CompactionTest, LeavesTheEntriesBetweenDistantKeysOfALargeIndexAlone) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel");
  compaction.SetSize(1'000'000'000, 1000);
  for (const std::string key : {"x", "a", "c"}) compaction.Add(Removal::kOther, {}, {.ranges = {{key, key + "0"}}});
  world.scheduler().RunFor(1min);
  EXPECT_EQ(index.ranges, (std::vector<KeyRange>{{"a", "c0"}, {"x", "x0"}}));
}

TEST(IndexGarbageTest, JoinsRangesThatOverlap) {
  IndexGarbage garbage;
  for (const KeyRange& keys : {KeyRange("c", "e"), {"g", "k"}, {"x", "y"}, {"h", "i"}, {"d", "g"}, {"a", "b"}}) {
    garbage.Add(keys);
  }
  EXPECT_EQ(garbage.ranges, (decltype(garbage.ranges){{"a", "b"}, {"c", "k"}, {"x", "y"}}));
}

TEST(IndexGarbageTest, KeepsEveryKeyAndTheWideGapsWithinItsBound) {
  IndexGarbage garbage;
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < 3 * IndexGarbage::kMaxRanges; ++i) {
    keys.push_back(fmt::format("{}{:04}", i % 2 == 0 ? 'a' : 'x', i * 7919 % 10'000));
    garbage.Add({keys.back(), keys.back() + '\0'});
    ASSERT_LE(garbage.ranges.size(), IndexGarbage::kMaxRanges);
  }
  const auto covers = [&](const std::string& key) {
    const auto next = garbage.ranges.upper_bound(key);
    return next != garbage.ranges.begin() && std::prev(next)->second > key;
  };
  EXPECT_TRUE(std::ranges::all_of(keys, covers));
  EXPECT_FALSE(covers("m"));
}

TEST(CompactionTest, ThePassesOfManyChannelsDelayNoWrite) {
  simulation::World world(1);
  simulation::Host& host = world.AddHost("peer");
  host.SetCosts({.disk = 1min});
  GivenIndex index;
  std::deque<Compaction> channels;
  for (int i = 0; i < 20; ++i)
    channels.emplace_back(host.environment(), index, "mychannel").Add(Removal::kOther, {{3, 3}}, {});
  world.scheduler().RunFor(11s);
  host.SetCosts({.disk = 1ms});
  bool is_written = false;
  const base::Handle block =
      host.environment().workers.Submit(base::WorkKind::kDisk, [] {}, [&] { is_written = true; });
  world.scheduler().RunFor(2ms);
  EXPECT_TRUE(is_written);
  EXPECT_TRUE(index.ranges.empty());
  world.scheduler().RunFor(1min);
  EXPECT_TRUE(std::ranges::all_of(channels, &Compaction::is_done));
}

TEST(CompactionTest, RewritesASmallStoreOnceUnlessImportedSetsWait) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel");
  compaction.SetSize(1'000'000, 1000);
  const auto compact = [&] {
    for (const std::uint64_t block : {999U, 3U}) compaction.Add(Removal::kOther, {{block, block}}, {});
    world.scheduler().RunFor(1min);
    return std::exchange(index.ranges, {});
  };
  const KeyRange pushed = ContentKeys("mychannel");
  const KeyRange committed = ContentKeys("mychannel", {3, 999});
  const KeyRange earlier = ContentKeys("mychannel", {3, 999}, kEarlierSetKind);
  EXPECT_EQ(compact(), std::vector{KeyRange(earlier.first, committed.second)});

  const ImportedSets imported(index, "mychannel");
  imported.Add({2000, 0, "chaincode", "collection"}, "set", index.imported);
  EXPECT_EQ(compact(), (std::vector{pushed, ContentKeys("mychannel", {3, 999}, kImportedKind), earlier, committed}));
}

TEST(CompactionTest, SteadyRemovalsCauseOneCostlyPassAMinute) {
  simulation::World world(1);
  simulation::Host& host = world.AddHost("peer");
  host.SetCosts({.disk = 500ms});
  GivenIndex index;
  Compaction compaction(host.environment(), index, "mychannel");
  for (std::uint64_t block = 0; block < 600; ++block) {
    compaction.Add(Removal::kOther, {{block, block}}, {});
    world.scheduler().RunFor(1s);
  }
  EXPECT_EQ(index.ranges.size(), 10U);
}

TEST(CompactionTest, FinishesTheErasureOfACopyWithPausesAndWithoutNewRemovals) {
  simulation::World world(1);
  GivenIndex index;
  index.parts = 10;  // That is more than the copy counts at the beginning.
  simulation::Host& host = world.AddHost("peer");
  host.SetCosts({.disk = 500ms});
  Compaction compaction(host.environment(), index, "mychannel");
  world.scheduler().RunFor(25s);
  EXPECT_EQ(index.parts, 8);
  world.scheduler().RunFor(1h);
  EXPECT_EQ(index.parts, 0);
}

TEST(CompactionTest, SteadyExpiryCausesOnePassAndOneRoundThroughTheCopyInEachInterval) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel", 1h);
  compaction.SetSize(40'000'000, 1000);
  world.scheduler().RunFor(1min);
  index.parts = 1000;
  for (std::uint64_t second = 0; second < 5400; second += 3) {
    ASSERT_TRUE(second < 3600 || !index.sets.empty());
    compaction.Add(Removal::kExpiry, {{second, second}}, {});
    world.scheduler().RunFor(3s);
    ASSERT_FALSE(compaction.is_done() && index.sets.empty()) << "a restart would forget the erasure";
  }
  // Expired content is due a minute before its hour ends, at second 3540, and the last removal before that is at 3537.
  // The next pass is due an equal time later, which is after the loop.
  EXPECT_EQ(index.sets, std::vector{ContentKeys("mychannel", {0, 3537})});
  // The round has erased the seven parts that the copy counted at its beginning, although the copy has more.
  EXPECT_EQ(index.parts, 1000 - 7);
  world.scheduler().RunFor(1h);
  EXPECT_TRUE(compaction.is_done());
}

TEST(CompactionTest, UncommittedSetsWaitForAnHourAndDoNotDelayExpiredOnes) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel", 1min);
  for (int minute = 0; minute < 58; ++minute) {
    compaction.Add(Removal::kUncommitted, {{0, 0}}, {});
    world.scheduler().RunFor(1min);
  }
  EXPECT_TRUE(index.ranges.empty());
  world.scheduler().RunFor(2min);
  EXPECT_TRUE(compaction.is_done());
  compaction.Add(Removal::kUncommitted, {{0, 0}}, {});
  compaction.Add(Removal::kExpiry, {{3, 3}}, {});
  world.scheduler().RunFor(1min);
  EXPECT_TRUE(compaction.is_done());
}

TEST(CompactionTest, OnlyAPurgeErasesExpiredContentEarly) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel", 1h);
  compaction.SetSize(1'000'000'000, 1000);
  compaction.Add(Removal::kExpiry, {{3, 3}}, {.ranges = {{"a", "b"}}});
  compaction.Add(Removal::kOther, {{900, 900}}, {});
  world.scheduler().RunFor(1min);
  EXPECT_EQ(std::exchange(index.sets, {}), std::vector{ContentKeys("mychannel", {900, 900})});
  index.parts = 3;
  compaction.Add(Removal::kPurge, {}, {});
  world.scheduler().RunFor(1min);
  EXPECT_EQ(index.sets, std::vector{ContentKeys("mychannel", {3, 3})});
  EXPECT_EQ(std::ranges::count(index.ranges, KeyRange("a", "b")), 1);
  EXPECT_EQ(index.parts, 0);
  EXPECT_TRUE(compaction.is_done());
}

TEST(CompactionTest, EntriesAndTheCopyCountAsErasedOnlyAfterAPassHasSucceeded) {
  simulation::World world(1);
  GivenIndex index;
  Compaction compaction(world.AddHost("peer").environment(), index, "mychannel");
  const IndexGarbage entries{{{"a", "b"}}};
  for (bool* const fault : {&index.refuses, &index.refuses_part}) {
    *fault = true;
    EXPECT_FALSE(CompactRemoved(index, "mychannel", {}, 0, entries));
    compaction.Add(Removal::kOther, {}, entries);
    EXPECT_FALSE(world.scheduler().RunUntil([&] { return compaction.is_done(); }, 65s));
    *fault = false;
    index.ranges.clear();
    index.parts = 3;
    world.scheduler().RunFor(10min);
    EXPECT_TRUE(compaction.is_done() && index.ranges.size() == 1 && index.parts <= 0);
    EXPECT_EQ(world.scheduler().pending(), 0U);
  }
  index.parts = 3;
  EXPECT_TRUE(CompactRemoved(index, "mychannel", {}, 0, entries));
  compaction.Add(Removal::kOther, {}, entries);
  world.scheduler().RunFor(10min);
  EXPECT_EQ(index.parts, 0);
}

}  // namespace
}  // namespace grapevine::privatestore
