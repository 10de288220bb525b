// Which missing sets clients wait for.
#include "privatedata/awaited_sets.h"

#include <gtest/gtest.h>

#include "simulation/scheduler.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;

class AwaitedSetsTest : public ::testing::Test {
 protected:
  static SetPlace At(std::uint64_t block, std::uint64_t index) { return {block, index, "cc", "prices"}; }
  void Miss(const SetPlace& place, bool is_valid = true, bool is_new = true) {
    StoreOutcome outcome;
    outcome.gathered.missing.emplace_back().place = place;
    outcome.gathered.missing.back().is_valid = is_valid;
    outcome.gathered.new_missing = is_new ? 1 : 0;
    awaited_.Update(outcome);
  }
  void Find(const SetPlace& place) {
    StoreOutcome outcome;
    outcome.found = {place};
    awaited_.Update(outcome);
  }
  bool IsExpectedBelow(const std::string& collection, std::uint64_t height) const {
    return awaited_.IsExpected({"cc", collection}, {}, {height - 1, UINT64_MAX});
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  int timeouts_ = 0;
  AwaitedSets awaited_{executor_, 60s, [this] { ++timeouts_; }, /*max_sets=*/2};
};

TEST_F(AwaitedSetsTest, OnlyListenersWaitForInvalidTransactionsAndNobodyForOldBlocks) {
  Miss(At(3, 0), /*is_valid=*/true, /*is_new=*/false);
  EXPECT_FALSE(awaited_.InBlock(3));
  Miss(At(5, 0), /*is_valid=*/false);
  EXPECT_TRUE(awaited_.InBlock(5));
  EXPECT_FALSE(awaited_.InTransaction(5, 0));
  EXPECT_FALSE(IsExpectedBelow("prices", 6));
  Miss(At(6, 1));
  EXPECT_TRUE(awaited_.InTransaction(6, 1));
  EXPECT_FALSE(awaited_.InTransaction(6, 0));
  EXPECT_TRUE(IsExpectedBelow("prices", 7));
  EXPECT_FALSE(IsExpectedBelow("prices", 6));
  EXPECT_FALSE(IsExpectedBelow("other", 7));
}

TEST_F(AwaitedSetsTest, ACollectionIsAwaitedUntilItsLastSetIsStoredOrOverdue) {
  for (std::uint64_t index = 0; index < 2; ++index) Miss(At(1, index));
  Find(At(1, 0));
  Find(At(1, 0));
  EXPECT_TRUE(IsExpectedBelow("prices", 2));
  Find(At(1, 1));
  EXPECT_FALSE(IsExpectedBelow("prices", 2));
  Miss(At(2, 0));
  EXPECT_TRUE(IsExpectedBelow("prices", 3));
  scheduler_.RunFor(61s);
  EXPECT_FALSE(IsExpectedBelow("prices", 3));
}

TEST_F(AwaitedSetsTest, EachBlockHasItsOwnTimeout) {
  Miss(At(1, 0));
  scheduler_.RunFor(30s);
  Miss(At(2, 0));
  scheduler_.RunFor(31s);
  EXPECT_EQ(timeouts_, 1);
  EXPECT_FALSE(awaited_.InBlock(1));
  EXPECT_TRUE(awaited_.InBlock(2));
  Find(At(2, 0));
  EXPECT_FALSE(awaited_.InBlock(2));
  scheduler_.RunFor(1min);
  EXPECT_EQ(timeouts_, 1);
}

TEST_F(AwaitedSetsTest, BeyondTheBoundAWholeBlockIsAwaitedUntilItsTimeout) {
  for (std::uint64_t index = 0; index < 3; ++index) Miss(At(1, index));
  for (std::uint64_t index = 0; index < 2; ++index) Find(At(1, index));
  EXPECT_TRUE(awaited_.InTransaction(1, 2));
  EXPECT_TRUE(IsExpectedBelow("other", 2));
  scheduler_.RunFor(61s);
  EXPECT_FALSE(IsExpectedBelow("other", 2));
  EXPECT_FALSE(awaited_.InBlock(1));
  Miss(At(2, 0));
  EXPECT_FALSE(awaited_.InTransaction(2, 1)) << "the places are free again";
}

}  // namespace
}  // namespace grapevine::privatedata
