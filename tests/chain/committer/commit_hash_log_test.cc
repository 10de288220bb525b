// A rebuild or a restore must not give an old block another result unnoticed. The chain "couch" has other codes under
// LevelDB's rules, which stand in here for those of another release.
#include "committer/commit_hash_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "committer/committer_world.h"
#include "committer/dispute_note.h"

namespace grapevine::committer::testing {
namespace {

using ::testing::HasSubstr;

class CommitHashLogTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kFirstDifference = 3;

  // Validates the whole chain under the earlier rules.
  CommitHashLogTest() {
    world_.config.database = state::StateDatabase::kLevelDb;
    world_.Start();
    world_.CommitAll();
    world_.Run();
    EXPECT_THAT(world_.Compare(), ::testing::StartsWith(fmt::format("block {},", kFirstDifference)));
    world_.Stop();
    world_.config.database = state::StateDatabase::kCouchDb;
  }

  void Start() {
    world_.Start();
    world_.Run();
  }
  void StartWithoutState() {
    world_.Stop();
    ASSERT_TRUE(world_.folder.Remove());
    Start();
  }
  std::string ReadLog() { return world_.disk.OpenForRead(path_).value()->ReadAt(0, SIZE_MAX).value(); }
  void WriteLog(const std::string& content) {
    ASSERT_TRUE(world_.disk.Remove(path_));
    ASSERT_TRUE(world_.disk.OpenForAppend(path_).value()->Append(content));
  }
  void ExpectStopAt(std::uint64_t block) {
    const CommitterStatus status = world_.committer->status();
    EXPECT_EQ(status.state, CommitterState::kStopped);
    EXPECT_EQ(status.height, block);
    EXPECT_THAT(status.reason, HasSubstr(fmt::format("block {} now has the commit hash", block)));
    EXPECT_THAT(status.reason, HasSubstr("rebuild-dbs --accept-changes mychannel"));
  }
  void ExpectWholeChain() {
    EXPECT_EQ(world_.committer->height(), world_.golden->blocks().size()) << world_.committer->status().reason;
  }

  CommitterWorld world_{"couch"};
  const std::string path_ = std::string("chains/mychannel/") + kCommitHashesFile;
};

TEST_F(CommitHashLogTest, AnUpgradeValidatesNoBlockAgain) {
  ASSERT_TRUE(world_.disk.Remove(path_));
  Start();
  ExpectWholeChain();
  EXPECT_EQ(world_.folder.removals, 0);
  EXPECT_TRUE(world_.committer->status().codes.transactions.empty());
  EXPECT_NE(world_.Compare(), "");
}

TEST_F(CommitHashLogTest, ARebuildStopsBeforeTheFirstOtherResultAlsoAfterARestart) {
  StartWithoutState();
  ExpectStopAt(kFirstDifference);
  Start();
  ExpectStopAt(kFirstDifference);
}

TEST_F(CommitHashLogTest, TheEarlierRulesGoOnFromTheStop) {
  StartWithoutState();
  world_.config.database = state::StateDatabase::kLevelDb;
  Start();
  ExpectWholeChain();
}

TEST_F(CommitHashLogTest, TheFirstStartRecordsTheHashesOfAnEarlierRelease) {
  ASSERT_TRUE(world_.disk.Remove(path_));
  Start();
  world_.committer->Rebuild("a test");
  world_.Run();
  ExpectStopAt(kFirstDifference);
}

TEST_F(CommitHashLogTest, ABackupWithoutHashesIsValidatedByTodaysRules) {
  ASSERT_TRUE(world_.disk.Remove(path_));
  StartWithoutState();
  ExpectWholeChain();
  EXPECT_EQ(world_.Compare(), "");
}

TEST_F(CommitHashLogTest, AnOutvotedResultIsReplaced) {
  Start();
  const std::string outvoted = ReadLog();
  ASSERT_TRUE(world_.ledger->reader().WriteNote(kDisputeNote, "3"));
  StartWithoutState();
  ExpectWholeChain();
  EXPECT_EQ(world_.Compare(), "");
  EXPECT_EQ(ReadLog().size(), outvoted.size());
  EXPECT_TRUE(ReadLog() != outvoted);
}

TEST_F(CommitHashLogTest, ATornOrZeroedEndIsWrittenAgain) {
  const std::string whole = ReadLog();
  for (const std::size_t zeros : {0, 5, 50}) {
    WriteLog(whole.substr(0, whole.size() - 50) + std::string(zeros, '\0'));
    Start();
    EXPECT_TRUE(ReadLog() == whole) << zeros;
  }
}

TEST_F(CommitHashLogTest, ADamagedEntryStopsNoRebuild) {
  std::string damaged = ReadLog();
  damaged.front() = static_cast<char>(damaged.front() ^ 1);
  WriteLog(damaged);
  world_.config.database = state::StateDatabase::kLevelDb;
  StartWithoutState();
  ExpectWholeChain();
}

TEST_F(CommitHashLogTest, FollowsAStateThatWasRebuiltWithoutIt) {
  const std::string outdated = ReadLog();
  ASSERT_TRUE(world_.disk.Remove(path_));
  StartWithoutState();
  const std::string current = ReadLog();
  WriteLog(outdated);
  Start();
  EXPECT_TRUE(ReadLog() == current);
}

// A rollback, a reset or a damaged file makes the peer fetch its blocks again.
TEST_F(CommitHashLogTest, OutlastsTheBlocks) {
  const std::string recorded = ReadLog();
  world_.RemoveLedger();
  ASSERT_TRUE(world_.disk.OpenForAppend(path_).value()->Append(recorded));
  StartWithoutState();
  world_.CommitAll();
  world_.Run();
  ExpectStopAt(kFirstDifference);
}

}  // namespace
}  // namespace grapevine::committer::testing
