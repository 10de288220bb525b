// A committer builds the indexes of rich queries between the blocks, whatever happens to its disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "committer/committer_world.h"
#include "committer/index_cursor.h"
#include "committer/index_writer.h"
#include "query/sort_key.h"
#include "state/state_keys.h"

namespace grapevine::committer::testing {
namespace {

class CommitterIndexesTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kFirstBlocks = 5;

  CommitterIndexesTest() {
    world_.config.database = state::StateDatabase::kCouchDb;
    world_.Start();
    world_.Commit(kFirstBlocks);
    world_.Run();
  }

  // Every document has an _id, and the lifecycle has keys in every chain.
  void AskForIndex() { world_.committer->KeepIndexes({{.chaincode = "_lifecycle", .columns = {"_id"}}}); }

  // Returns whether the index is complete. If it is, it must have all keys.
  bool HasIndex() {
    const auto state = world_.committer->blocks().Freeze().value();
    auto cursor = IndexCursor::Open(*state, "_lifecycle", {.columns = {"_id"}, .first = "", .end = "\xff"}).value();
    if (!cursor) return false;
    std::multiset<std::string> indexed;
    while (const auto entry = cursor->Next().value()) indexed.insert(entry->key);
    std::multiset<std::string> stored;
    const auto add = [&](base::ByteView key, const state::StoredValue&) { return stored.emplace(key) != stored.end(); };
    state->Scan("_lifecycle", {}, {}, add).value();
    EXPECT_FALSE(stored.empty());
    EXPECT_EQ(indexed, stored);
    return true;
  }

  CommitterWorld world_{"policies"};
};

TEST_F(CommitterIndexesTest, BuildsAnIndexWhileBlocksArriveAndKeepsItAfterARestart) {
  EXPECT_FALSE(HasIndex());
  world_.Commit(3);
  ASSERT_TRUE(world_.Reaches(kFirstBlocks + 1));
  AskForIndex();
  world_.Run();
  EXPECT_TRUE(HasIndex());
  world_.Start();
  world_.CommitAll();
  world_.Run();
  EXPECT_TRUE(HasIndex());
  AskForIndex();
  world_.Run();
  EXPECT_THAT(world_.log.With("is being built"), ::testing::SizeIs(1));
  EXPECT_EQ(world_.Compare(), "");
}

TEST_F(CommitterIndexesTest, BlocksTakeTurnsWithThePartsOfAnIndex) {
  base::IndexBatch batch;
  std::string value;
  state::EncodeValueInto({.value = std::string(kBytesOfIndexPart, 'x')}, value);
  for (const char* key : {"a", "b", "c", "d"}) batch.Put(state::DataPrefix("_lifecycle") + key, value);
  world_.disk.OpenIndex("state").value()->Write(batch, true).value();
  world_.committer->HoldAt(kFirstBlocks);
  world_.Commit(3);
  world_.Run();
  AskForIndex();
  world_.committer->HoldAt(kFirstBlocks + 3);
  ASSERT_TRUE(world_.Reaches(kFirstBlocks + 1));
  EXPECT_FALSE(HasIndex());
  world_.Run();
  EXPECT_TRUE(HasIndex());
  EXPECT_EQ(world_.committer->height(), kFirstBlocks + 3);
}

TEST_F(CommitterIndexesTest, ARefusedWriteIsTriedAgainWhileTheStateStaysOpen) {
  world_.disk.FailAt(world_.disk.operations() + 1);
  AskForIndex();
  world_.scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_FALSE(HasIndex());
  EXPECT_THAT(world_.log.With("indexes are not built or removed"), ::testing::SizeIs(1));
  world_.scheduler.RunFor(world_.config.last_retry);
  EXPECT_TRUE(HasIndex());
  EXPECT_EQ(world_.folder.openings, 1);
}

TEST_F(CommitterIndexesTest, AStateThatARefusedWriteHasClosedIsOpenedAgain) {
  world_.folder.closes_at_next_write = true;
  AskForIndex();
  world_.scheduler.RunFor(2 * world_.config.first_retry);
  EXPECT_EQ(world_.folder.openings, 2);
  EXPECT_EQ(world_.folder.removals, 0);
  world_.CommitAll();
  world_.Run();
  EXPECT_TRUE(HasIndex());
  EXPECT_EQ(world_.Compare(), "");
}

TEST_F(CommitterIndexesTest, ADamagedCatalogRebuildsTheStateWithItsIndexes) {
  base::IndexBatch batch;
  batch.Put(std::string(state::kQueryIndexKind), "\xff");
  world_.disk.OpenIndex("state").value()->Write(batch, true).value();
  AskForIndex();
  world_.Run();
  EXPECT_EQ(world_.folder.removals, 1);
  EXPECT_TRUE(HasIndex());
}

// Version 1 of the sort keys has entries for values that are no strict JSON objects.
TEST_F(CommitterIndexesTest, AnIndexOfLenientJsonIsBuiltAgain) {
  AskForIndex();
  world_.Run();
  world_.Stop();
  const query::Collator collator;
  const std::string version = query::SortKeyVersion(collator);
  std::string catalog = world_.disk.OpenIndex("state").value()->Get(state::kQueryIndexKind).value().value();
  catalog.replace(catalog.find(version), version.size(), "1 " + collator.Version());
  world_.disk.OpenIndex("state").value()->Write({{{std::string(state::kQueryIndexKind), catalog}}}, true).value();
  world_.Start();
  world_.Run();
  EXPECT_FALSE(HasIndex());
  AskForIndex();
  world_.Run();
  EXPECT_TRUE(HasIndex());
  EXPECT_EQ(world_.folder.removals, 0);
}

TEST_F(CommitterIndexesTest, APeerWithLevelDbDoesNotUpdateIndexes) {
  AskForIndex();
  world_.Run();
  world_.config.database = state::StateDatabase::kLevelDb;
  world_.Start();
  world_.Commit(1);
  world_.Run();
  EXPECT_FALSE(HasIndex());
}

}  // namespace
}  // namespace grapevine::committer::testing
