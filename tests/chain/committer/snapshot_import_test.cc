// A channel that begins with a snapshot: everything comes out as if the blocks before it were there.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "committer/committer_world.h"
#include "committer/key_history.h"
#include "committer/rebuild_check.h"
#include "committer/snapshot_folder.h"
#include "committer/snapshot_reader.h"
#include "committer/snapshot_writer.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"

namespace grapevine::committer {
namespace {

using testing::CommitterWorld;
using testing::FilesIn;
using ::testing::HasSubstr;
using testing::RecordedSnapshot;

// Where a peer that has validated the blocks below `height` has written its snapshot.
std::unique_ptr<CommitterWorld> MakeSnapshotAt(const std::string& chain, std::uint64_t height) {
  auto world = std::make_unique<CommitterWorld>(chain);
  world->Start();
  world->Commit(height);
  EXPECT_TRUE(world->Reaches(height));
  EXPECT_TRUE(world->disk.MakeFolder("snapshot"));
  const auto info =
      WriteSnapshot(world->disk, "snapshot", "mychannel", world->config.database, world->committer->blocks());
  EXPECT_TRUE(info) << info.error().message;
  return world;
}

// `world` has no ledger yet.
void BeginWith(CommitterWorld& maker, CommitterWorld& world) {
  const SnapshotSource snapshot{.files = &maker.disk, .folder = "snapshot"};
  const SnapshotInfo info = ReadSnapshotInfo(snapshot).value();
  world.folder.beginning = snapshot;
  world.start = {.first_block = info.last_block + 1, .previous_hash = info.last_block_hash};
}

class SnapshotImportTest : public ::testing::TestWithParam<std::string> {};

TEST_P(SnapshotImportTest, GoesOnAsIfAllBlocksWereThere) {
  const std::size_t all = testing::Golden(GetParam()).blocks().size();
  for (const std::size_t height : {std::size_t{1}, all / 3, 2 * all / 3, all - 1}) {
    SCOPED_TRACE(height);
    const auto maker = MakeSnapshotAt(GetParam(), height);
    CommitterWorld world(GetParam());
    BeginWith(*maker, world);
    world.Start();
    ASSERT_TRUE(world.Reaches(height)) << world.committer->status().reason;
    EXPECT_FALSE(world.committer->has_block());
    EXPECT_EQ(world.committer->config()->sequence(), maker->committer->config()->sequence());
    EXPECT_EQ(world.committer->config_number(), maker->committer->config_number());
    world.CommitAll();
    ASSERT_TRUE(world.Reaches(all)) << world.committer->status().reason;
    EXPECT_EQ(world.Compare(), "");

    // And its own snapshot is that of peers that have all blocks.
    ASSERT_TRUE(world.disk.MakeFolder("snapshot"));
    ASSERT_TRUE(WriteSnapshot(world.disk, "snapshot", "mychannel", world.config.database, world.committer->blocks()));
    const auto written = FilesIn(world.disk, "snapshot");
    for (const auto& [name, content] : RecordedSnapshot(GetParam())) {
      EXPECT_TRUE(written.contains(name) && written.at(name) == content) << name;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Chains, SnapshotImportTest,
                         ::testing::Values("policies", "state", "malformed", "legacy", "couch", "random", "large"),
                         [](const auto& chain) { return chain.param; });

TEST(SnapshotBeginningTest, AnIdThatOnlyTheSnapshotHasIsStillTaken) {
  const auto& blocks = testing::Golden("malformed").blocks();
  // The snapshot ends before the first block that repeats the id of an earlier block.
  std::set<std::string> ids;
  const auto repeats = std::ranges::find_if(blocks, [&](const base::Bytes& block) {
    const auto view = ledger::ParseBlock(block).value();
    std::set<std::string> own;
    for (const base::ByteView envelope : view.transactions) own.insert(ledger::TransactionId(envelope));
    own.erase("");
    ids.merge(own);  // leaves the repeated ones behind
    return !own.empty();
  });
  ASSERT_NE(repeats, blocks.end());
  const auto maker = MakeSnapshotAt("malformed", static_cast<std::uint64_t>(repeats - blocks.begin()));
  CommitterWorld world("malformed");
  BeginWith(*maker, world);
  world.Start();
  world.Commit(1);
  ASSERT_TRUE(world.Reaches(maker->committer->height() + 1)) << world.committer->status().reason;
  EXPECT_TRUE(world.committer->status().codes.transactions.contains("DUPLICATE_TXID"));
  EXPECT_EQ(world.Compare(), "");
}

TEST(SnapshotBeginningTest, ItsIdsAreKnownToFrozenStatesAndAfterARestart) {
  const auto maker = MakeSnapshotAt("state", 20);
  CommitterWorld world("state");
  BeginWith(*maker, world);
  const std::string id = ledger::TransactionId(ledger::ParseBlock(world.golden->blocks()[5]).value().transactions[0]);
  for (const char* start : {"first start", "second start"}) {
    SCOPED_TRACE(start);
    world.Start();
    world.CommitAll();
    ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
    const auto frozen = world.committer->blocks().Freeze().value();
    EXPECT_TRUE(frozen->HasTransaction(id).value());
    EXPECT_FALSE(frozen->HasTransaction("unknown").value());
    EXPECT_THAT(frozen->FindValidated(id).error().message, ::testing::HasSubstr("First available block = [20]"));
    EXPECT_EQ(frozen->FindValidated("unknown").error().code, base::ErrorCode::kNotFound);
  }
}

TEST(SnapshotBeginningTest, SurvivesCrashesAndDamage) {
  const auto maker = MakeSnapshotAt("state", 20);
  for (std::uint64_t operation = 1; operation < 40; operation += 3) {
    SCOPED_TRACE(operation);
    CommitterWorld world("state");
    BeginWith(*maker, world);
    world.disk.CrashAt(operation);
    if (world.Start()) {
      world.CommitAll();
      world.scheduler.RunUntil([&] { return world.disk.crashed(); }, std::chrono::minutes(1));
    }
    world.Crash(simulation::Unsynced::kScrambled);
    world.Start();
    world.CommitAll();
    ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
    EXPECT_EQ(world.Compare(), "");
  }
}

TEST(SnapshotBeginningTest, IsWhereTheStateIsBuiltAnewFrom) {
  const auto maker = MakeSnapshotAt("state", 20);
  CommitterWorld world("state");
  BeginWith(*maker, world);
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  world.committer->Rebuild("a test wants it");
  EXPECT_EQ(world.committer->height(), 0U);
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
  EXPECT_EQ(world.folder.removals, 1);
  EXPECT_EQ(world.Compare(), "");
}

// The channel was left, its ledger removed by hand.
TEST(SnapshotBeginningTest, AnOlderStateMakesRoom) {
  const auto maker = MakeSnapshotAt("state", 20);
  CommitterWorld world("state");
  world.Start();
  world.Commit(10);
  ASSERT_TRUE(world.Reaches(10));
  world.RemoveLedger();
  BeginWith(*maker, world);
  world.Start();
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
  EXPECT_EQ(world.Compare(), "");
}

// The peer joins again by a snapshot of its own, or by one that it has passed.
TEST(SnapshotBeginningTest, TheStateOfAnEarlierLedgerIsNotKept) {
  const auto maker = MakeSnapshotAt("state", 20);
  for (const std::uint64_t height : {20U, 22U}) {
    SCOPED_TRACE(height);
    CommitterWorld world("state");
    world.Start();
    world.Commit(height);
    ASSERT_TRUE(world.Reaches(height));
    ASSERT_FALSE(ReadKeyHistory(world.committer->blocks(), "s", "a").value().changes.empty());
    world.RemoveLedger();
    BeginWith(*maker, world);
    world.Start();
    world.CommitAll();
    ASSERT_TRUE(world.Reaches(world.golden->blocks().size())) << world.committer->status().reason;
    const auto history = ReadKeyHistory(world.committer->blocks(), "s", "a");
    ASSERT_TRUE(history) << history.error().message;
    EXPECT_FALSE(history->is_complete);
    for (const validation::KeyChange& change : history->changes) EXPECT_GE(change.version.block, 20U);
    const auto early = ledger::ParseBlock(world.golden->blocks()[5]).value();
    EXPECT_TRUE(world.committer->blocks().HasTransaction(ledger::TransactionId(early.transactions[0])).value());
  }
}

TEST(SnapshotBeginningTest, TellsWhichFileIsDamaged) {
  const auto maker = MakeSnapshotAt("state", 20);
  auto file = maker->disk.OpenForAppend("snapshot/public_state.data").value();
  ASSERT_TRUE(file->Truncate(file->Size().value() - 1));
  CommitterWorld world("state");
  BeginWith(*maker, world);
  world.Start();
  world.Run();
  EXPECT_EQ(world.committer->status().state, CommitterState::kStopped);
  EXPECT_THAT(world.committer->status().reason, HasSubstr("'snapshot/public_state.data' is damaged"));
}

// The changed file still decodes, so only its hash shows the damage. A second call undoes it.
void FlipLastBitOf(base::FileSystem& files, const std::string& path) {
  const auto file = files.OpenForAppend(path).value();
  std::string content = file->ReadAt(0, SIZE_MAX).value();
  content.back() ^= 1;
  ASSERT_TRUE(file->Truncate(0) && file->Append(content));
}

TEST(SnapshotBeginningTest, AChangedFileIsNotImported) {
  const auto maker = MakeSnapshotAt("state", 5);
  FlipLastBitOf(maker->disk, "snapshot/txids.data");
  CommitterWorld world("state");
  BeginWith(*maker, world);
  world.Start();
  world.Run();
  EXPECT_THAT(world.committer->status().reason, HasSubstr("'snapshot/txids.data' is damaged"));
}

TEST(SnapshotBeginningTest, TheStateStaysUntilItCanBeRebuilt) {
  const auto maker = MakeSnapshotAt("state", 5);
  for (const std::string path : {"snapshot/txids.data", "chains/mychannel/blockfile_000000"}) {
    CommitterWorld world("state");
    BeginWith(*maker, world);
    world.Start();
    world.Commit(2);
    ASSERT_TRUE(world.Reaches(7));
    base::FileSystem& files = path.starts_with("snapshot") ? maker->disk : world.disk;
    FlipLastBitOf(files, path);
    world.committer->Rebuild("a test wants it");
    world.scheduler.RunFor(std::chrono::minutes(1));
    EXPECT_EQ(world.folder.removals, 0);
    EXPECT_TRUE(world.committer->status().is_trouble());
    EXPECT_THAT(world.committer->status().reason, HasSubstr("is damaged"));
    FlipLastBitOf(files, path);
    ASSERT_TRUE(world.Reaches(7));
    EXPECT_EQ(world.committer->status().reason, "");
  }
}

class SnapshotCopyTest : public ::testing::Test {
 protected:
  SnapshotCopyTest() {
    EXPECT_TRUE(disk_.MakeFolder("snapshot"));
    EXPECT_TRUE(disk_.MakeFolder("copy"));
    for (const auto& [name, content] : RecordedSnapshot("state")) Write(name, content);
  }
  void Write(const std::string& name, const std::string& content) {
    const auto file = disk_.OpenForAppend("snapshot/" + name).value();
    EXPECT_TRUE(file->Truncate(0));
    EXPECT_TRUE(file->Append(content));
  }
  // The error; empty without one.
  std::string Copy(const std::stop_token& stop = {}) {
    const SnapshotSource snapshot{.files = &disk_, .folder = "snapshot"};
    const auto info = ReadSnapshotInfo(snapshot);
    if (!info) return info.error().message;
    const auto copied = CopySnapshot(snapshot, *info, disk_, "copy", stop);
    return copied ? "" : copied.error().message;
  }

  simulation::SimulatedDisk disk_;
};

TEST_F(SnapshotCopyTest, TakesFabricsSnapshots) {
  EXPECT_EQ(Copy(), "");
  EXPECT_EQ(FilesIn(disk_, "copy"), RecordedSnapshot("state"));
  const SnapshotSource copy{.files = &disk_, .folder = "copy"};
  EXPECT_EQ(ReadSnapshotConfig(copy, "mychannel").value()->channel_id(), "mychannel");
}

TEST_F(SnapshotCopyTest, NamesTheFileThatIsMissingCutOrAltered) {
  for (const auto& [name, content] : RecordedSnapshot("state")) {
    SCOPED_TRACE(name);
    Write(name, content.substr(0, content.size() - 1));
    EXPECT_THAT(Copy(), HasSubstr("'snapshot/" + name));
    std::string altered = content;
    altered[altered.size() / 2] ^= 1;
    Write(name, altered);
    EXPECT_THAT(Copy(), HasSubstr("'snapshot/" + name));
    ASSERT_TRUE(disk_.Remove("snapshot/" + name));
    EXPECT_THAT(Copy(), HasSubstr("'snapshot/" + name));
    Write(name, content);
  }
}

TEST_F(SnapshotCopyTest, ACheckInSmallStepsNamesEachFileUntilItIsRestored) {
  SnapshotCheck check({.files = &disk_, .folder = "snapshot"});
  const auto finish = [&] {
    auto is_done = check.Step(4000);
    while (is_done && !*is_done) is_done = check.Step(4000);
    return is_done ? "" : is_done.error().message;
  };
  for (const auto& [name, content] : RecordedSnapshot("state")) {
    FlipLastBitOf(disk_, "snapshot/" + name);
    EXPECT_THAT(finish(), HasSubstr(name));
    Write(name, content);
    EXPECT_EQ(finish(), "");
  }
}

TEST_F(SnapshotCopyTest, EndsWhenItIsToldTo) {
  std::stop_source stop;
  stop.request_stop();
  EXPECT_THAT(Copy(stop.get_token()), HasSubstr("the peer is stopping"));
}

}  // namespace
}  // namespace grapevine::committer
