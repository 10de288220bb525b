#include "committer/snapshot_writer.h"

#include <gtest/gtest.h>

#include <memory>
#include <stop_token>

#include "committer/committer_world.h"
#include "committer/snapshot_folder.h"

namespace grapevine::committer {
namespace {

using testing::CommitterWorld;
using testing::FilesIn;
using testing::RecordedSnapshot;

class SnapshotWriterTest : public ::testing::TestWithParam<std::string> {};

TEST_P(SnapshotWriterTest, WritesWhatFabricsPeersWrite) {
  CommitterWorld world(GetParam());
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  ASSERT_TRUE(world.disk.MakeFolder("snapshot"));
  const auto info =
      WriteSnapshot(world.disk, "snapshot", "mychannel", world.config.database, world.committer->blocks());
  ASSERT_TRUE(info) << info.error().message;
  EXPECT_EQ(info->last_block + 1, world.golden->blocks().size());
  const auto written = FilesIn(world.disk, "snapshot");
  const auto recorded = RecordedSnapshot(GetParam());
  EXPECT_EQ(written.size(), recorded.size());
  for (const auto& [name, content] : recorded) {
    ASSERT_TRUE(written.contains(name)) << name;
    EXPECT_TRUE(written.at(name) == content) << name;
  }
}

INSTANTIATE_TEST_SUITE_P(Chains, SnapshotWriterTest,
                         ::testing::Values("policies", "state", "malformed", "legacy", "couch", "random", "large"),
                         [](const auto& chain) { return chain.param; });

TEST(SnapshotWriterMomentTest, LeavesOutWhatTheLedgerHasBeyondTheState) {
  CommitterWorld world("state");
  world.Start();
  world.Commit(20);
  ASSERT_TRUE(world.Reaches(20));
  const ValidatedBlocks early = world.committer->blocks();
  ASSERT_TRUE(world.disk.MakeFolder("first"));
  ASSERT_TRUE(WriteSnapshot(world.disk, "first", "mychannel", world.config.database, early));

  world.folder.refuses = true;  // blocks are stored, and not validated
  world.Start();
  world.Commit(5);
  ASSERT_TRUE(world.scheduler.RunUntil([&] { return world.ledger->height() == 25; }, std::chrono::minutes(1)));
  const ValidatedBlocks late(world.ledger->reader(), std::make_shared<OpenState>(world.disk.OpenIndex("state").value()),
                             20);
  ASSERT_TRUE(world.disk.MakeFolder("second"));
  ASSERT_TRUE(WriteSnapshot(world.disk, "second", "mychannel", world.config.database, late));
  EXPECT_EQ(FilesIn(world.disk, "first"), FilesIn(world.disk, "second"));
}

TEST(SnapshotWriterErrorTest, EndsWhenItIsToldTo) {
  CommitterWorld world("state");
  world.Start();
  world.Commit(20);
  ASSERT_TRUE(world.Reaches(20));
  ASSERT_TRUE(world.disk.MakeFolder("snapshot"));
  std::stop_source stop;
  stop.request_stop();
  const auto info = WriteSnapshot(world.disk, "snapshot", "mychannel", world.config.database, world.committer->blocks(),
                                  stop.get_token());
  ASSERT_FALSE(info);
  EXPECT_EQ(info.error().code, base::ErrorCode::kCancelled);
}

TEST(SnapshotWriterErrorTest, TellsOfAFullDisk) {
  CommitterWorld world("state");
  world.Start();
  world.Commit(20);
  ASSERT_TRUE(world.Reaches(20));
  ASSERT_TRUE(world.disk.MakeFolder("snapshot"));
  world.disk.SetCapacity(0);
  const auto info =
      WriteSnapshot(world.disk, "snapshot", "mychannel", world.config.database, world.committer->blocks());
  ASSERT_FALSE(info);
  EXPECT_EQ(info.error().code, base::ErrorCode::kIo);
}

}  // namespace
}  // namespace grapevine::committer
