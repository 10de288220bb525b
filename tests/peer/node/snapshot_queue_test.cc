// Snapshots that are asked for, of blocks that are there and of blocks to come.
#include "node/blocks/snapshot_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <map>
#include <memory>
#include <string>

#include "committer/committer_world.h"

namespace grapevine::node {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// On virtual workers: each job takes one event.
class GivenFolder final : public SnapshotFolder {
 public:
  base::Result<std::set<std::uint64_t>> ReadRequests(const std::string& /*channel*/) override { return requests; }
  base::Result<void> WriteRequests(const std::string& /*channel*/, const std::set<std::uint64_t>& blocks) override {
    if (refuses) return base::Fail(base::ErrorCode::kIo, "the disk is full");
    requests = blocks;
    return {};
  }
  bool Has(const std::string& /*channel*/, std::uint64_t block) override { return made.contains(block); }
  base::Result<void> Make(const std::string& /*channel*/, const committer::ValidatedBlocks& blocks) override {
    if (is_full) return base::Fail(base::ErrorCode::kIo, "the disk is full");
    const auto savepoint = blocks.state()->ReadSavepoint();
    EXPECT_EQ((*savepoint)->block + 1, blocks.height());
    made.insert(blocks.height() - 1);
    return {};
  }

  std::set<std::uint64_t> requests;
  std::set<std::uint64_t> made;
  bool refuses = false;
  bool is_full = false;  // for snapshots
};

class SnapshotQueueTest : public ::testing::Test {
 protected:
  // As a node that starts.
  void Start() {
    queue_.reset();
    ASSERT_TRUE(world_.Start());
    queue_ = std::make_unique<SnapshotQueue>(world_.environment(), folder_, "mychannel", *world_.committer);
    world_.Run();
  }
  void TearDown() override { queue_.reset(); }
  void Commit(std::size_t count) {
    world_.Commit(count);
    world_.Run();
  }
  std::string Submit(std::uint64_t block) {
    std::string text = "no answer";
    queue_->Submit(block, [&](const base::Result<void>& done) { text = done ? "" : done.error().message; });
    world_.Run();
    return text;
  }
  std::string Cancel(std::uint64_t block) {
    std::string text = "no answer";
    queue_->Cancel(block, [&](const base::Result<void>& done) { text = done ? "" : done.error().message; });
    world_.Run();
    return text;
  }

  committer::testing::CommitterWorld world_{"state"};
  GivenFolder folder_;
  std::unique_ptr<SnapshotQueue> queue_;
};

TEST_F(SnapshotQueueTest, EachIsOfTheMomentAfterItsBlockHoweverManyComeTogether) {
  Start();
  Commit(3);
  EXPECT_EQ(Submit(5), "");
  EXPECT_EQ(Submit(9), "");
  EXPECT_THAT(queue_->Pending(), ElementsAre(5, 9));
  EXPECT_THAT(folder_.requests, ElementsAre(5, 9));
  Commit(20);
  EXPECT_EQ(world_.committer->height(), 23U);
  EXPECT_THAT(folder_.made, ElementsAre(5, 9));
  EXPECT_THAT(folder_.requests, IsEmpty());
  EXPECT_THAT(queue_->Pending(), IsEmpty());
}

TEST_F(SnapshotQueueTest, TheNewestBlockAtOnce) {
  Start();
  Commit(4);
  EXPECT_EQ(Submit(0), "");
  EXPECT_THAT(folder_.made, ElementsAre(3));
  EXPECT_EQ(Submit(3), "snapshot already generated for block number 3");
  EXPECT_EQ(Submit(0), "snapshot already generated for block number 3");
  Commit(1);
  EXPECT_EQ(Submit(4), "");
  EXPECT_THAT(folder_.made, ElementsAre(3, 4));
}

TEST_F(SnapshotQueueTest, WhatCannotBeMadeIsRefusedInFabricsWords) {
  Start();
  EXPECT_THAT(Submit(1), HasSubstr("nothing of channel mychannel is validated"));
  Commit(4);
  EXPECT_EQ(Submit(2), "requested snapshot for block number 2 cannot be less than the last committed block number 3");
  EXPECT_EQ(Submit(8), "");
  EXPECT_EQ(Submit(8), "duplicate snapshot request for block number 8");
  EXPECT_EQ(Cancel(8), "");
  EXPECT_EQ(Cancel(8), "no snapshot request exists for block number 8");
  folder_.refuses = true;
  EXPECT_EQ(Submit(8), "the disk is full");
  EXPECT_THAT(queue_->Pending(), IsEmpty());
  Commit(10);
  EXPECT_EQ(world_.committer->height(), 14U) << "nothing holds it up";
}

TEST_F(SnapshotQueueTest, RequestsSurviveARestart) {
  Start();
  Commit(3);
  EXPECT_EQ(Submit(6), "");
  Start();
  EXPECT_THAT(queue_->Pending(), ElementsAre(6));
  Commit(10);
  EXPECT_THAT(folder_.made, ElementsAre(6));

  // The snapshot of block 2 was interrupted, and cannot be made any more. That of block 6 is complete.
  folder_.requests = {2, 6, 20};
  Start();
  EXPECT_THAT(queue_->Pending(), ElementsAre(2, 20));
  Commit(10);
  EXPECT_THAT(folder_.made, ElementsAre(6, 20));
  EXPECT_THAT(folder_.requests, ElementsAre(2)) << "it must not look fulfilled";
  EXPECT_EQ(Cancel(2), "");
  EXPECT_THAT(folder_.requests, IsEmpty());
}

TEST_F(SnapshotQueueTest, OneThatCannotBeWrittenHoldsNobodyUp) {
  Start();
  Commit(3);
  EXPECT_EQ(Submit(5), "");
  EXPECT_EQ(Submit(9), "");
  folder_.is_full = true;
  Commit(5);
  EXPECT_THAT(queue_->Pending(), ElementsAre(9));
  folder_.is_full = false;
  Commit(5);
  EXPECT_EQ(world_.committer->height(), 13U);
  EXPECT_THAT(folder_.made, ElementsAre(9));
  EXPECT_THAT(folder_.requests, IsEmpty());
}

// The state goes on without it, and the request is there when the channel comes back.
TEST_F(SnapshotQueueTest, NothingWaitsForAChannelThatWasRemoved) {
  Start();
  Commit(3);
  EXPECT_EQ(Submit(5), "");
  queue_.reset();
  Commit(10);
  EXPECT_EQ(world_.committer->height(), 13U);
  EXPECT_THAT(folder_.made, IsEmpty());
  EXPECT_THAT(folder_.requests, ElementsAre(5));
}

TEST_F(SnapshotQueueTest, TwoBlocksInARowEachGetTheirSnapshot) {
  Start();
  Commit(3);
  EXPECT_EQ(Submit(5), "");
  EXPECT_EQ(Submit(6), "");
  Commit(10);
  EXPECT_THAT(folder_.made, ElementsAre(5, 6));
  EXPECT_EQ(world_.committer->height(), 13U);
}

TEST_F(SnapshotQueueTest, ARequestThatIsRefusedIsNotWrittenByTheNext) {
  Start();
  Commit(4);
  EXPECT_EQ(Submit(0), "");
  EXPECT_THAT(folder_.made, ElementsAre(3));
  queue_->Submit(3, [](const base::Result<void>& done) { EXPECT_FALSE(done); });
  queue_->Submit(9, [](const base::Result<void>& done) { EXPECT_TRUE(done); });
  world_.Run();
  EXPECT_THAT(queue_->Pending(), ElementsAre(9));
  EXPECT_THAT(folder_.requests, ElementsAre(9));
}

}  // namespace
}  // namespace grapevine::node
