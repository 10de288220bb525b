#include "committer/key_history.h"

#include <gtest/gtest.h>

#include "committer/committer_world.h"

namespace grapevine::committer {
namespace {

TEST(KeyHistoryTest, SaysWhetherItIsComplete) {
  testing::CommitterWorld world("state");
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  const ValidatedBlocks blocks = world.committer->blocks();
  const auto read = [&](const KeyHistoryLimits& limits) { return ReadKeyHistory(blocks, "s", "a", limits).value(); };
  const validation::KeyHistory whole = read({});
  const std::size_t count = whole.changes.size();
  ASSERT_GT(count, 1U);
  EXPECT_TRUE(whole.is_complete);
  EXPECT_TRUE(read({.max_changes = count}).is_complete);
  const validation::KeyHistory newest = read({.max_changes = count - 1});
  EXPECT_EQ(newest.changes.size(), count - 1);
  EXPECT_EQ(newest.changes.front().transaction_id, whole.changes.front().transaction_id);
  EXPECT_FALSE(newest.is_complete);
  EXPECT_FALSE(read({.max_value_bytes = 0}).is_complete);
}

}  // namespace
}  // namespace grapevine::committer
