// Commands that change the data folder of a node that does not run, as scripts for Fabric's peers call them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "cli/validating_peer.h"
#include "datafolder/data_folder_check.h"
#include "datafolder/disk_space.h"
#include "ledger/sealed_files.h"
#include "os/folder_owner.h"
#include "runtime/operations_peer.h"

namespace grapevine::tools {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr uid_t kNobody = 65534;

class OfflineCommandTest : public ValidatingPeer {
 protected:
  void Stop() {
    admin_.reset();
    peer_.reset();
  }
  // `grapevine node ARGUMENTS` for the peer's data folder.
  Outcome Change(std::vector<std::string> arguments) const {
    const fs::path config = world_.folder / "core.yaml";
    std::ofstream(config) << "peer:\n  fileSystemPath: " << (world_.folder / "peer").string() << "\n";
    arguments.insert(arguments.begin(), "node");
    arguments.insert(arguments.end(), {"--config", config.string()});
    std::ostringstream out;
    std::ostringstream err;
    const int status = RunCommandLine({.version = "", .commit = ""}, arguments, out, err);
    return {.status = status, .out = out.str(), .err = err.str()};
  }
  // Gives the test's folder with all that is in it to kNobody. Only root can.
  void GiveAway() const {
    EXPECT_EQ(lchown(world_.folder.c_str(), kNobody, kNobody), 0);
    for (const auto& entry : fs::recursive_directory_iterator(world_.folder)) {
      EXPECT_EQ(lchown(entry.path().c_str(), kNobody, kNobody), 0);
    }
  }
  fs::path Ledger() const { return world_.folder / "peer/ledgersData/chains/chains/mychannel"; }
  std::uint64_t Height() { return peer_->FindLedger("mychannel")->height(); }
};

TEST_F(OfflineCommandTest, ARunningNodeIsLeftAlone) {
  Follow("state");
  for (const std::vector<std::string>& command :
       std::vector<std::vector<std::string>>{{"rollback", "-c", "mychannel", "-b", "5"},
                                             {"reset"},
                                             {"pause", "-c", "mychannel"},
                                             {"resume", "-c", "mychannel"},
                                             {"unjoin", "-c", "mychannel"},
                                             {"rebuild-dbs"}}) {
    const Outcome refused = Change(command);
    EXPECT_EQ(refused.status, 1) << command[0];
    EXPECT_THAT(refused.err, HasSubstr("as another peer node command is executing, wait for that command to complete "
                                       "its execution or terminate it before retrying"));
  }
  EXPECT_EQ(Height(), height_);
}

TEST_F(OfflineCommandTest, RolledBackBlocksAreFetchedAndValidatedAgain) {
  Follow("state");
  const std::string value = Run({"state", "get", "-c", "mychannel", "s", "a"}).out;
  Stop();
  EXPECT_EQ(Change({"rollback", "--channelID", "mychannel", "--blockNumber", "6"}).out,
            "The channel [mychannel] has been successfully rolled back to the block number [6]\n");
  EXPECT_EQ(ContentOf(Ledger() / "__preResetHeight"), std::to_string(height_));
  EXPECT_EQ(Change({"rollback", "-c", "mychannel", "-b", "6"}).err,
            "Error: target block number [6] should be less than the biggest block number [6]\n");
  Start("peer");
  EXPECT_EQ(Height(), 7U);
  EXPECT_THAT(Run({"node", "status"}).out,
              HasSubstr("endorses nothing in any channel until it has validated 46 blocks"));
  EXPECT_EQ(runtime::CheckHealth(*peer_).at(0).component, "endorser");
  Offer(7, height_);
  EXPECT_TRUE(world_.AdvanceUntil([&] { return !fs::exists(Ledger() / "__preResetHeight"); }));
  EXPECT_EQ(Run({"state", "get", "-c", "mychannel", "s", "a"}).out, value);
  EXPECT_TRUE(world_.AdvanceUntil([&] { return runtime::CheckHealth(*peer_).empty(); }));

  Stop();
  EXPECT_EQ(Change({"reset"}).status, 0);
  Start("peer");
  EXPECT_EQ(Height(), 1U);
  Offer(1, height_);
  EXPECT_EQ(Run({"state", "get", "-c", "mychannel", "s", "a"}).out, value);
}

// `node import` of earlier releases gave files of a Fabric peer a second name.
TEST_F(OfflineCommandTest, ResetLeavesAFileAloneThatIsAFabricPeersToo) {
  Follow("state");
  Stop();
  const fs::path other = world_.folder / "blockfile_of_a_fabric_peer";
  fs::create_hard_link(Ledger() / "blockfile_000000", other);
  const std::string content = ContentOf(other);
  EXPECT_EQ(Change({"reset"}).status, 0);
  Start("peer");
  EXPECT_EQ(Height(), 1U);
  Offer(1, height_);
  EXPECT_EQ(ContentOf(other), content);
}

TEST_F(OfflineCommandTest, UnpackRestoresTheFilesOfAStoppedPeer) {
  Follow("state");
  std::ostringstream out;
  const auto run = [&](const char* command) {
    return RunCommandLine({.version = "", .commit = ""}, std::vector<std::string>{"ledger", command, Ledger()}, out,
                          out);
  };
  EXPECT_EQ(run("unpack"), 1);
  EXPECT_THAT(out.str(), HasSubstr("only the files of a stopped peer"));
  Stop();
  const std::string content = ContentOf(Ledger() / "blockfile_000000");
  std::ofstream(Ledger() / "blockfile_000001").close();
  ASSERT_TRUE(ledger::SealFullBlockFiles(world_.files, Ledger()));
  for (const char* command : {"verify", "audit", "unpack"}) EXPECT_EQ(run(command), 0) << out.str();
  EXPECT_THAT(out.str(), HasSubstr(": 1 files unpacked"));
  EXPECT_TRUE(ContentOf(Ledger() / "blockfile_000000") == content);

  config::Configuration configuration;
  configuration.data_folder = world_.folder / "peer";
  std::ofstream(Ledger() / "blockfile_000000") << std::string(3'500'000, 'x');
  EXPECT_EQ(datafolder::CheckCompression(world_.files, configuration).at(0).rule,
            "compressed block files would save about 3 MB");
}

TEST_F(OfflineCommandTest, APausedChannelStaysClosedUntilItIsResumed) {
  Follow("state");
  Stop();
  EXPECT_EQ(Change({"pause", "-c", "mychannel"}).status, 0);
  Start("peer");
  EXPECT_THAT(peer_->Channels(), IsEmpty());
  const std::string remedy = "paused: stop the peer and run `grapevine node resume -c mychannel`";
  EXPECT_THAT(Run({"node", "status"}).out, HasSubstr("mychannel: " + remedy));
  EXPECT_EQ(RunJson({"node", "status"})["channels"][0]["paused"], true);
  EXPECT_THAT(Run({"channel", "list"}).out, HasSubstr("mychannel is " + remedy));
  EXPECT_THAT(Run({"channel", "getinfo", "-c", "mychannel"}).err, HasSubstr(remedy));
  EXPECT_THAT(world_.log.lines, ::testing::Contains(HasSubstr("mychannel is " + remedy)));
  EXPECT_THAT(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")).error().message,
              HasSubstr("ledger [mychannel] already exists with state [INACTIVE]"));
  Stop();
  EXPECT_EQ(Change({"rollback", "-c", "mychannel", "-b", "9"}).status, 0) << "also while it is paused";
  EXPECT_EQ(Change({"resume", "-c", "mychannel"}).status, 0);
  Start("peer");
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
  EXPECT_EQ(Height(), 10U);
}

TEST_F(OfflineCommandTest, NothingIsLeftOfAnUnjoinedChannel) {
  Follow("state");
  Stop();
  const fs::path requests = world_.folder / "peer/grapevine/snapshot_requests";
  fs::create_directories(requests);
  std::ofstream(requests / "mychannel") << "5000\n";
  EXPECT_EQ(Change({"unjoin", "-c", "mychannel"}).status, 0);
  EXPECT_FALSE(fs::exists(Ledger()));
  EXPECT_FALSE(fs::exists(requests / "mychannel"));
  EXPECT_EQ(Change({"unjoin", "-c", "mychannel"}).err,
            "Error: unjoin channel [mychannel]: cannot update ledger status, ledger [mychannel] does not exist\n");
  Start("peer");
  EXPECT_THAT(peer_->Channels(), IsEmpty());
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Offer(1, height_);
}

TEST_F(OfflineCommandTest, AnInterruptedUnjoinSucceedsWhenItIsRepeated) {
  Follow("state");
  Stop();
  fs::create_directories(world_.folder / "peer/grapevine/removed_channels");
  std::ofstream(world_.folder / "peer/grapevine/removed_channels/mychannel") << "";
  EXPECT_EQ(Change({"unjoin", "-c", "mychannel"}).status, 0);
  EXPECT_FALSE(fs::exists(Ledger()));
}

TEST_F(OfflineCommandTest, AnUnjoinRemovesDamagedPrivateFilesOrNamesThem) {
  Follow("state");
  Stop();
  const fs::path store = world_.folder / "peer/grapevine/private_data";
  fs::create_directories(store / "recovering");
  fs::create_directory(Ledger().parent_path() / "other");
  EXPECT_THAT(Change({"unjoin", "-c", "other"}).err, HasSubstr("damaged' may still have its private values"));
  EXPECT_TRUE(fs::exists(store / "damaged"));
  EXPECT_EQ(Change({"unjoin", "-c", "mychannel"}).status, 0);
  EXPECT_FALSE(fs::exists(store / "damaged"));
}

// The blocks are there, and all else follows from them.
TEST_F(OfflineCommandTest, DatabasesAreMadeAnew) {
  Follow("state");
  Stop();
  EXPECT_EQ(Change({"rebuild-dbs"}).status, 0);
  Start("peer");
  EXPECT_EQ(Height(), height_);
  const committer::Committer* committer = peer_->FindChannel("mychannel")->committer();
  EXPECT_TRUE(world_.AdvanceUntil([&] { return committer->height() == height_; }));
  Stop();
  EXPECT_THAT(Change({"upgrade-dbs"}).err, HasSubstr("No upgrade is required"));
}

// A folder of a release that recorded no hashes gets them before its state goes.
TEST_F(OfflineCommandTest, ARebuildKeepsTheCommitHashesUnlessChangesAreAccepted) {
  Follow("state");
  Stop();
  const fs::path hashes = Ledger() / "grapevine_commit_hashes";
  const auto size = fs::file_size(hashes);
  fs::remove(hashes);
  EXPECT_THAT(Change({"rebuild-dbs", "--accept-changes", "other"}).err, HasSubstr("has no channel 'other'"));
  EXPECT_EQ(Change({"rebuild-dbs"}).status, 0);
  EXPECT_EQ(fs::file_size(hashes), size);
  EXPECT_EQ(Change({"rebuild-dbs", "--accept-changes", "mychannel"}).status, 0);
  EXPECT_FALSE(fs::exists(hashes));
}

TEST_F(OfflineCommandTest, AResetKeepsTheCommitHashesOfAllBlocks) {
  Follow("state");
  Stop();
  const std::string recorded = ContentOf(Ledger() / "grapevine_commit_hashes");
  fs::remove(Ledger() / "grapevine_commit_hashes");
  EXPECT_EQ(Change({"reset"}).status, 0);
  Start("peer");
  EXPECT_TRUE(ContentOf(Ledger() / "grapevine_commit_hashes") == recorded);
}

TEST_F(OfflineCommandTest, AcceptingChangesNamesTheBlocksThatKeepTheirCodes) {
  Follow("state");
  Stop();
  EXPECT_EQ(Change({"rebuild-dbs", "--accept-changes", "mychannel"}).err, "");
  std::ofstream(Ledger() / "grapevine_trusted_blocks") << "5 hash\n";
  EXPECT_THAT(Change({"rebuild-dbs", "--accept-changes", "mychannel"}).err,
              HasSubstr("channel mychannel: the blocks below 5 keep the Fabric peer's validation codes"));
}

TEST_F(OfflineCommandTest, WrongArguments) {
  Start("peer");
  Stop();
  EXPECT_EQ(Change({"pause"}).err, "Error: Must supply channel ID\n");
  EXPECT_EQ(Change({"pause", "-c", "x"}).err, "Error: cannot update ledger status, ledger [x] does not exist\n");
  EXPECT_EQ(Change({"rollback", "-c", "../x", "-b", "1"}).err, "Error: ledgerID [../x] does not exist\n");
}

TEST_F(OfflineCommandTest, RootLeavesNoFileOfItsOwn) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can give files to another user";
  Follow("state");
  Stop();
  GiveAway();
  for (const std::vector<std::string>& command : std::vector<std::vector<std::string>>{
           {"rollback", "-c", "mychannel", "-b", "5"}, {"pause", "-c", "mychannel"}, {"rebuild-dbs"}}) {
    EXPECT_EQ(Change(command).err, "");
  }
  EXPECT_EQ(Change({"import", world_.folder / "nothing"}).status, 1);
  EXPECT_EQ(geteuid(), 0U);
  for (const auto& entry : fs::recursive_directory_iterator(world_.folder / "peer")) {
    struct stat state{};
    EXPECT_EQ(lstat(entry.path().c_str(), &state), 0);
    EXPECT_EQ(state.st_uid, kNobody) << entry.path();
  }
}

TEST_F(OfflineCommandTest, RootChecksAsTheOwner) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can give files to another user";
  Start("peer");
  Stop();
  GiveAway();
  ASSERT_EQ(chown((world_.folder / "peer/ledgersData/chains/index/CURRENT").c_str(), 0, 0), 0);
  const std::string said = Change({"check"}).out;
  EXPECT_THAT(said, HasSubstr("CURRENT' cannot be written: Permission denied; give the folder to the peer's user"));
  EXPECT_THAT(said, HasSubstr("so everything was checked as that user"));
}

// It would be /var/lib for a second node of the package.
TEST_F(OfflineCommandTest, TheCheckNeverAdvisesToGiveAwayTheFolderAbove) {
  const fs::path above = world_.folder / "above";
  fs::create_directory(above);
  fs::permissions(above, fs::perms::all & ~(fs::perms::owner_write | fs::perms::group_write | fs::perms::others_write));
  fs::permissions(world_.folder, fs::perms::others_read | fs::perms::others_exec, fs::perm_options::add);
  runtime::ActingUser user;  // Root could write there.
  if (geteuid() == 0) {
    ASSERT_TRUE(user.Become({.user = kNobody, .group = kNobody, .name = "nobody"}));
  }
  EXPECT_THAT(datafolder::CheckDataFolder(above / "two").obstacle.value().remedy,
              HasSubstr("install -d -o " + runtime::NameOfUser(geteuid()) + " " + (above / "two").string()));
}

TEST_F(OfflineCommandTest, FoldersThatCannotBeDeletedKeepNoNodeFromStarting) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can give files to another user";
  Follow("state");
  Stop();
  GiveAway();
  const fs::path states = world_.folder / "peer/ledgersData/stateLeveldb";
  const fs::path draft = Ledger().parent_path() / (std::string("other") + runtime::kDraftEnd);
  for (const fs::path& folder : {Ledger(), draft, states / "earlier"}) {
    fs::create_directories(folder / "root");
    std::ofstream(folder / "root/file") << "stays";
  }
  std::ofstream(states / "judged_by") << "other rules\n";
  EXPECT_THAT(Change({"unjoin", "-c", "mychannel"}).err, HasSubstr("deleting ledger [mychannel]: cannot remove"));
  {
    runtime::ActingUser user;
    ASSERT_TRUE(user.Become(runtime::FindOtherOwner(world_.folder / "peer").value()));
    peer_ = world_.Start(world_.Options(0, 0, "peer"));
  }
  ASSERT_NE(peer_, nullptr);
  EXPECT_THAT(peer_->leftovers(), ElementsAre(HasSubstr(draft), HasSubstr(Ledger()), HasSubstr("earlier_stale")));
  EXPECT_THAT(peer_->StoppedChannels().at("mychannel").message, HasSubstr("was unjoined, but is not deleted yet"));

  // Root can delete it. The ledger that is begun then must survive the next start.
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Start("peer");
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
  EXPECT_THAT(peer_->leftovers(), IsEmpty());
}

TEST_F(OfflineCommandTest, AMarkOfARollbackThatCannotBeReadBlocksEndorsements) {
  Follow("state");
  Stop();
  std::ofstream(Ledger() / "__preResetHeight") << "many";
  Start("peer");
  EXPECT_THAT(Run({"node", "status"}).out, HasSubstr("rolled back from an unknown height"));
}

TEST_F(OfflineCommandTest, TheLedgerOfAnEarlierNetworkIsToldAtTheJoin) {
  Follow("state");
  EXPECT_THAT(world_.Join(*peer_, world_.blocks.genesis()).error().message,
              HasSubstr("belongs to another chain than this block"));
  Stop();
  EXPECT_EQ(Change({"unjoin", "-c", "mychannel"}).status, 0);
  Start("peer");
  EXPECT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
}

}  // namespace
}  // namespace grapevine::tools
