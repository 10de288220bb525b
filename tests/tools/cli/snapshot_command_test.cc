// `grapevine snapshot` and `grapevine channel join --snapshot`, with real peers and Fabric's files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "cli/validating_peer.h"
#include "datafolder/snapshot_maker.h"
#include "os/folder_draft.h"
#include "os/posix_files.h"

namespace grapevine::tools {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

std::map<std::string, std::string> FilesOf(const fs::path& folder) {
  std::map<std::string, std::string> files;
  for (const auto& entry : fs::directory_iterator(folder)) files[entry.path().filename()] = ContentOf(entry.path());
  return files;
}

class SnapshotCommandTest : public ValidatingPeer {
 protected:
  std::vector<std::string> LedgersOf(const std::string& peer) const {
    std::vector<std::string> names;
    for (const auto& entry : fs::directory_iterator(world_.folder / peer / "ledgersData/chains/chains")) {
      names.push_back(entry.path().filename());
    }
    return names;
  }
  Outcome Join(const fs::path& snapshot) { return Run({"channel", "join", "--snapshot", snapshot.string()}); }
  // A copy of Fabric's snapshot that a test may damage.
  fs::path Copy() const {
    const fs::path copy = world_.folder / "copy";
    fs::remove_all(copy);
    fs::copy(chain_ / "snapshot", copy);
    fs::permissions(copy, fs::perms::owner_all);
    for (const auto& entry : fs::directory_iterator(copy)) fs::permissions(entry.path(), fs::perms::owner_all);
    return copy;
  }
};

TEST_F(SnapshotCommandTest, MakesWhatFabricsPeersMake) {
  Follow("state");
  const fs::path folder = world_.folder / "new" / "snapshot";
  const Outcome made = Run({"snapshot", "-c", "mychannel", "--out", folder.string()});
  EXPECT_EQ(made.status, 0) << made.err;
  EXPECT_THAT(made.out, AllOf(HasSubstr("channel mychannel after block 45: " + folder.string() + "\n"),
                              HasSubstr("66eb532271411fdb9b040fd2e26d794dd221621bb6d5a030035fea1f58012fbe\n"),
                              HasSubstr("09aa429d98a0b012fa9c4ff1b14c7bd1c423b9e41e1f62332330f936d7af70b0\n")));
  EXPECT_TRUE(FilesOf(folder) == FilesOf(chain_ / "snapshot"));
  EXPECT_EQ(std::distance(fs::directory_iterator(folder.parent_path()), {}), 1);

  const fs::path own = world_.folder / "peer/snapshots/completed/mychannel/45";
  EXPECT_EQ(RunJson({"snapshot", "-c", "mychannel"})["folder"], own.string());
  EXPECT_TRUE(FilesOf(own) == FilesOf(folder));

  EXPECT_THAT(Run({"snapshot", "-c", "mychannel"}).err, HasSubstr("45' exists already: there is no newer block"));
  EXPECT_THAT(Run({"snapshot", "-c", "mychannel", "--out", folder.string()}).err, HasSubstr("name another folder"));
  EXPECT_EQ(Run({"snapshot", "-c", "other"}).err, "Error: the peer is not in channel 'other'; it is in mychannel\n");
}

// `peer snapshot submitrequest` and this command may be due at the same moment, and a crash may leave gigabytes.
TEST_F(SnapshotCommandTest, KeepsNoRequestedSnapshotFromBeingMade) {
  Follow("state");
  runtime::PosixFileSystem files;
  const fs::path temp = world_.folder / "peer/snapshots/temp/mychannel";
  const fs::path completed = world_.folder / "peer/snapshots/completed/mychannel";
  auto draft = runtime::FolderDraft::Make(files, temp / runtime::kDraftEnd).value();
  datafolder::SnapshotStore store(files, peer_->configuration());
  fs::create_directories(completed / "_unfinished");  // earlier releases have their drafts there
  for (const fs::path& place : {temp, completed}) {
    fs::create_directory(place / "requested_unfinished");
    std::ofstream(place / "requested_unfinished/public_state.data") << "left by a crash";
  }
  ASSERT_TRUE(store.ReadRequests("mychannel"));
  EXPECT_FALSE(fs::exists(temp / "requested_unfinished"));
  EXPECT_TRUE(fs::is_empty(completed));
  EXPECT_TRUE(fs::exists(draft->path())) << "somebody works on it";
  const auto moment = peer_->FindChannel("mychannel")->committer()->blocks().AtOneMoment();
  const auto made = store.Make("mychannel", *moment);
  EXPECT_TRUE(made) << made.error().message;
  EXPECT_TRUE(fs::exists(completed / "45/public_state.data"));
}

// Operators' scripts take whatever appears below `completed`.
TEST_F(SnapshotCommandTest, WritesNothingBelowCompletedBeforeItIsComplete) {
  Follow("state");
  runtime::PosixFileSystem files;
  datafolder::SnapshotStore store(files, peer_->configuration());
  store.Stop();
  EXPECT_FALSE(store.Make("mychannel", *peer_->FindChannel("mychannel")->committer()->blocks().AtOneMoment()));
  EXPECT_TRUE(fs::exists(world_.folder / "peer/snapshots/temp"));
  EXPECT_FALSE(fs::exists(world_.folder / "peer/snapshots/completed"));
}

TEST_F(SnapshotCommandTest, ABackupHasTheSnapshotOfAJoin) {
  Read("state");
  Start("early");
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Offer(1, 5);
  ASSERT_EQ(Run({"snapshot", "--out", world_.folder / "snapshot"}).status, 0);
  ASSERT_EQ(Run({"backup", world_.folder / "before"}).status, 0);
  Start("peer");
  ASSERT_EQ(Join(world_.folder / "snapshot").status, 0);
  const fs::path folder = world_.folder / "backup";
  EXPECT_THAT(Run({"backup", folder}).out, HasSubstr("channel mychannel: height 5\n"));
  EXPECT_EQ(RunJson({"backup", "--verify", folder})["verified"], true);
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    EXPECT_EQ(entry.status().permissions() & (fs::perms::group_all | fs::perms::others_all), fs::perms::none) << entry;
  }
  fs::copy(folder, world_.folder / "without-blocks", fs::copy_options::recursive);
  Offer(5, 7);
  EXPECT_EQ(RunJson({"backup", folder})["channels"][0]["height"], 7);
  const auto verified = Run({"backup", "--verify", folder});
  EXPECT_EQ(verified.status, 0) << verified.err;
  EXPECT_THAT(verified.out, ::testing::Not(HasSubstr("the orderers' signatures")));
  EXPECT_THAT(Run({"backup", world_.folder / "before"}).err,
              HasSubstr("before its rejoin at block 5, which the peer lacks: keep this backup"));
  Start("without-blocks");
  Offer(5, 6);
  Start("backup");
  Offer(7, 8);
}

TEST_F(SnapshotCommandTest, JoinsByFabricsSnapshot) {
  Read("state");
  Start("peer");
  const Outcome joined = Join(chain_ / "snapshot");
  EXPECT_THAT(joined.out, AllOf(StartsWith("joined channel mychannel: height 46\nnote: "),
                                HasSubstr("grapevine.acceptShortHistories")))
      << joined.err;
  const committer::Committer* committer = peer_->FindChannel("mychannel")->committer();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return committer->height() == height_; }));
  EXPECT_EQ(Run({"state", "get", "-c", "mychannel", "s", "a"}).out, "value    5\nversion  block 9, transaction 0\n");
  EXPECT_THAT(Run({"channel", "getinfo", "-c", "mychannel"}).out, HasSubstr("{\"height\":46,"));
  EXPECT_THAT(Run({"channel", "fetch", "newest", "-c", "mychannel"}).err, HasSubstr("no block yet"));
  EXPECT_EQ(Run({"node", "status"}).status, 0);
  const fs::path again = world_.folder / "again";
  EXPECT_EQ(Run({"snapshot", "-c", "mychannel", "--out", again.string()}).status, 0);
  EXPECT_TRUE(FilesOf(again) == FilesOf(chain_ / "snapshot"));
  EXPECT_THAT(Join(chain_ / "snapshot").err, HasSubstr("in channel 'mychannel' already"));

  // It goes on after a restart, and after leaving.
  Start("peer");
  EXPECT_THAT(Run({"channel", "list"}).out, HasSubstr("mychannel"));
  EXPECT_EQ(Run({"channel", "leave", "-c", "mychannel"}).status, 0);
  EXPECT_THAT(Join(chain_ / "snapshot").out, StartsWith("joined channel mychannel: height 46\n"));
  EXPECT_EQ(Run({"channel", "leave", "-c", "mychannel"}).status, 0);
  Read("random");
  EXPECT_THAT(Join(chain_ / "snapshot").err, HasSubstr("does not begin with this snapshot"));
}

TEST_F(SnapshotCommandTest, GoesOnBehindAPeersSnapshot) {
  Read("state");
  Start("first");
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Offer(1, 20);
  const fs::path middle = world_.folder / "middle";
  EXPECT_EQ(Run({"snapshot", "-c", "mychannel", "--out", middle.string()}).status, 0);
  Start("second");
  EXPECT_THAT(Join(middle).out, StartsWith("joined channel mychannel: height 20\n"));
  fs::remove_all(middle);
  Offer(20, height_);
  const fs::path last = world_.folder / "last";
  EXPECT_EQ(Run({"snapshot", "-c", "mychannel", "--out", last.string()}).status, 0);
  EXPECT_TRUE(FilesOf(last) == FilesOf(chain_ / "snapshot"));
  EXPECT_THAT(Run({"tx", IdOf(5, 0)}).err, HasSubstr("no transaction"));
  EXPECT_EQ(RunJson({"state", "get", "-c", "mychannel", "s", "a", "--history"})["historyComplete"], false);

  const committer::Committer* committer = peer_->FindChannel("mychannel")->committer();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return committer->shown().height == height_; }, std::chrono::minutes(5)));
  // The failed command must leave no position that overrides --from.
  const std::string position = world_.folder / "position";
  const Outcome refused = Run({"channel", "tail", "-c", "mychannel", "--no-wait", "--resume", position});
  EXPECT_EQ(refused.status, 1);
  EXPECT_THAT(refused.err, HasSubstr("with --from 20"));
  EXPECT_THAT(Run({"channel", "tail", "-c", "mychannel", "--no-wait", "--resume", position, "--from", "20"}).out,
              HasSubstr(IdOf(20, 0)));
}

TEST_F(SnapshotCommandTest, LeavesNothingOfASnapshotThatIsNotWhole) {
  Read("state");
  Start("peer");
  const auto refused = [&](const fs::path& snapshot, const std::string& reason) {
    const Outcome joined = Join(snapshot);
    EXPECT_EQ(joined.status, 1);
    EXPECT_THAT(joined.err, HasSubstr(reason));
    EXPECT_THAT(LedgersOf("peer"), IsEmpty());
    EXPECT_THAT(peer_->Channels(), IsEmpty());
  };
  for (const char* name : {"public_state.data", "txids.metadata", "_snapshot_signable_metadata.json"}) {
    const fs::path missing = Copy();
    fs::remove(missing / name);
    refused(missing, name);
    const fs::path cut = Copy();
    fs::resize_file(cut / name, fs::file_size(cut / name) - 1);
    refused(cut, name);
  }
  refused(world_.folder / "nowhere", "nowhere");
  Read("couch");
  refused(chain_ / "snapshot", "set ledger.state.stateDatabase");
  EXPECT_THAT(Run({"channel", "join"}).err, HasSubstr("or a snapshot with --snapshot"));
}

// The world state of the earlier ledger is still there, and knows changes in blocks that are gone.
TEST_F(SnapshotCommandTest, TheHistoryBeginsWithTheSnapshotThatReplacesALedger) {
  Follow("state");
  EXPECT_EQ(Run({"channel", "leave", "-c", "mychannel"}).status, 0);
  Start("peer");
  fs::remove_all(world_.folder / "peer/ledgersData/chains/chains/mychannel");
  EXPECT_EQ(Join(chain_ / "snapshot").status, 0);
  Offer(height_, height_);
  const Outcome history = Run({"state", "get", "-c", "mychannel", "s", "a", "--history"});
  EXPECT_THAT(history.out, HasSubstr("the ledger begins with the snapshot of block 45")) << history.err;
  EXPECT_THAT(Run({"state", "get", "-c", "mychannel", "nocc", "a"}).err, HasSubstr("no chaincode 'nocc' is defined"));
}

}  // namespace
}  // namespace grapevine::tools
