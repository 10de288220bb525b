#include "base/work_queue.h"

#include <gtest/gtest.h>

#include <vector>

namespace grapevine::base {
namespace {

using Ids = std::vector<std::uint64_t>;

class WorkQueueTest : public ::testing::Test {
 protected:
  void Add(const std::vector<WorkKind>& kinds) {
    for (const WorkKind kind : kinds) queue_.Add(++last_, {kind, [] {}});
  }
  // All that may run now.
  Ids Begin() {
    Ids ids;
    while (const auto begun = queue_.Begin()) ids.push_back(begun->id);
    return ids;
  }

  WorkQueue queue_{2};
  std::uint64_t last_ = 0;
};

TEST_F(WorkQueueTest, JobsThatComputeShareTheProcessorsInTheirOrder) {
  Add({WorkKind::kVerify, WorkKind::kVerify, WorkKind::kVerify, WorkKind::kIdentity});
  EXPECT_EQ(Begin(), (Ids{1, 2}));
  queue_.End(WorkKind::kVerify);
  EXPECT_EQ(Begin(), Ids{3});
  queue_.End(WorkKind::kVerify);
  queue_.End(WorkKind::kVerify);
  EXPECT_EQ(Begin(), Ids{4});
}

TEST_F(WorkQueueTest, EveryLaneHasRoomForOneWhateverTheOthersDo) {
  Add({WorkKind::kBlock, WorkKind::kBlock, WorkKind::kBlock, WorkKind::kVerify, WorkKind::kVerify, WorkKind::kSign,
       WorkKind::kSign, WorkKind::kDisk, WorkKind::kResolve});
  EXPECT_EQ(Begin(), (Ids{1, 2, 4, 6, 8, 9}));
  queue_.End(WorkKind::kSign);
  EXPECT_EQ(Begin(), Ids{7}) << "more than two compute, so that only the lane that is empty goes on";
}

TEST_F(WorkQueueTest, ValidatingTakesNoRoomFromOthers) {
  Add(std::vector(4, WorkKind::kValidate));
  EXPECT_EQ(Begin(), (Ids{1, 2, 3}));
  Add({WorkKind::kBlock, WorkKind::kBlock, WorkKind::kBlock});
  EXPECT_EQ(Begin(), (Ids{5, 6}));
  queue_.End(WorkKind::kValidate);
  EXPECT_EQ(Begin(), Ids{4});
}

TEST_F(WorkQueueTest, HandshakesAndOtherJobsDoNotWaitForEachOther) {
  Add(std::vector(4, WorkKind::kHandshake));
  EXPECT_EQ(Begin(), (Ids{1, 2}));
  Add({WorkKind::kSign, WorkKind::kSign, WorkKind::kSign});
  EXPECT_EQ(Begin(), (Ids{5, 6}));
  queue_.End(WorkKind::kHandshake);
  EXPECT_EQ(Begin(), Ids{3});
}

TEST_F(WorkQueueTest, NoNumberOfQueriesTakesThePlaceOfAWrite) {
  Add(std::vector(100, WorkKind::kQuery));
  EXPECT_EQ(Begin().size(), WorkQueue::kMaxDiskJobs);
  Add({WorkKind::kDisk, WorkKind::kDisk, WorkKind::kValidate});
  EXPECT_EQ(Begin(), (Ids{101, 102, 103}));
}

TEST_F(WorkQueueTest, ErasuresRunOneAtATimeAndTakeNoPlaceOfAWrite) {
  Add(std::vector(20, WorkKind::kErase));
  EXPECT_EQ(Begin(), Ids{1});
  Add(std::vector(WorkQueue::kMaxDiskJobs, WorkKind::kDisk));
  EXPECT_EQ(Begin().size(), WorkQueue::kMaxDiskJobs);
  queue_.End(WorkKind::kErase);
  EXPECT_EQ(Begin(), Ids{2});
}

TEST_F(WorkQueueTest, QueriesFollowTheProcessors) {
  queue_.SetCores(16);
  Add(std::vector(100, WorkKind::kQuery));
  EXPECT_EQ(Begin().size(), 32U);
}

TEST_F(WorkQueueTest, DiskAndNamesHaveBoundsOfTheirOwn) {
  Add(std::vector(WorkQueue::kMaxDiskJobs + 1, WorkKind::kDisk));
  EXPECT_EQ(Begin().size(), WorkQueue::kMaxDiskJobs);
  Add(std::vector(WorkQueue::kMaxLookUps + 1, WorkKind::kResolve));
  EXPECT_EQ(Begin().size(), WorkQueue::kMaxLookUps);
}

TEST_F(WorkQueueTest, OnlyWhatWaitsCanBeTakenBack) {
  Add({WorkKind::kBlock, WorkKind::kBlock, WorkKind::kBlock, WorkKind::kBlock});
  EXPECT_EQ(Begin(), (Ids{1, 2}));
  EXPECT_FALSE(queue_.Cancel(1));
  EXPECT_TRUE(queue_.Cancel(3));
  EXPECT_FALSE(queue_.Cancel(3));
  queue_.End(WorkKind::kBlock);
  EXPECT_EQ(Begin(), Ids{4});
}

TEST_F(WorkQueueTest, CancelledJobsAreSkippedWhereverTheyStand) {
  Add(std::vector(8, WorkKind::kBlock));
  EXPECT_EQ(Begin(), (Ids{1, 2}));
  for (const std::uint64_t id : {7U, 4U, 3U, 5U}) EXPECT_TRUE(queue_.Cancel(id));
  for (int i = 0; i < 2; ++i) queue_.End(WorkKind::kBlock);
  EXPECT_EQ(Begin(), (Ids{6, 8}));
  EXPECT_FALSE(queue_.Cancel(8));
}

}  // namespace
}  // namespace grapevine::base
