// Parts of a development network that need no running nodes; tests/dev has the whole.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/temporary_folder.h"
#include "dev/dev_files.h"
#include "dev/dev_log.h"
#include "dev/dev_world.h"
#include "dev/running_networks.h"
#include "dev/saved_states.h"
#include "endorsement/proposal_log.h"
#include "os/read_file.h"
#include "simulation/scheduler.h"
#include "wire/field_writer.h"

namespace grapevine::tools {
namespace {

class DevPartsTest : public ::testing::Test {
 protected:
  void Put(const std::string& path, const std::string& content) const {
    ASSERT_TRUE(PutFile(layout_.root + "/" + path, content));
  }
  std::string Get(const std::string& path) const {
    return runtime::ReadFile(layout_.root + "/" + path, "a file").value_or("missing");
  }

  const std::unique_ptr<TemporaryFolder> folder_ = TemporaryFolder::Make("test").value();
  const DevLayout layout_{.root = folder_->path()};
  DevPlan plan_ = TestNetworkPlan({"A", "B", "C"}, {"c"});
};

TEST_F(DevPartsTest, ARestoreThatWasKilledIsFinishedByTheNextStart) {
  const std::string orderer = "grapevine-dev/nodes/orderer.example.com/data";
  const std::string peer = "grapevine-dev/nodes/peer0.org3.example.com/data";
  const SavedStates states(layout_, plan_);
  Put(orderer + "/blocks", "old");
  Put(peer + "/ledgersData/blocks", "old");
  ASSERT_TRUE(states.Save("old"));
  Put(orderer + "/blocks", "new");
  Put(peer + "/ledgersData/blocks", "new");
  Put(peer + "/grapevine/private_data/sets", "new");
  ASSERT_TRUE(states.PrepareRestore("old"));
  std::filesystem::remove_all(layout_.root + "/" + orderer);
  std::filesystem::rename(layout_.nodes() + "/restored/orderer.example.com/data", layout_.root + "/" + orderer);

  ASSERT_TRUE(states.FinishRestore());
  ASSERT_TRUE(states.FinishRestore());
  EXPECT_EQ(Get(orderer + "/blocks"), "old");
  EXPECT_EQ(Get(peer + "/ledgersData/blocks"), "old");
  EXPECT_EQ(Get(peer + "/grapevine/private_data/sets"), "missing");
  plan_.channels[0].name = "another";
  EXPECT_THAT(SavedStates(layout_, plan_).PrepareRestore("old").error().message,
              ::testing::HasSubstr("it has channel c"));
}

// Another user could replace the control sockets in such a folder.
TEST_F(DevPartsTest, AFolderOfEntriesThatOthersControlIsRefused) {
  namespace fs = std::filesystem;
  const char* const variable = std::getenv("TMPDIR");
  const base::Handle restore([earlier = variable == nullptr ? std::nullopt : std::optional<std::string>(variable)] {
    earlier ? setenv("TMPDIR", earlier->c_str(), 1) : unsetenv("TMPDIR");
  });
  ASSERT_EQ(setenv("TMPDIR", folder_->path().c_str(), 1), 0);
  const fs::path entries = folder_->path() + "/grapevine-dev-" + std::to_string(geteuid());
  const auto expect_refusals = [&](const char* cause) {
    const auto error_of = [](const auto& result) { return result ? "" : result.error().message; };
    for (int round = 0; round < 2; ++round) {
      EXPECT_THAT(error_of(NetworkEntry::Make(1)), ::testing::HasSubstr("is not this user's alone")) << cause;
      EXPECT_THAT(error_of(FindRunningNetwork("")), ::testing::HasSubstr("is not this user's alone")) << cause;
    }
    fs::remove_all(entries);
    EXPECT_TRUE(ListRunningNetworks()) << cause;
  };
  fs::create_directory_symlink(folder_->path(), entries);
  expect_refusals("a link");
  fs::permissions(entries, fs::perms::group_write, fs::perm_options::add);
  expect_refusals("the group may write");
  fs::permissions(entries, fs::perms::others_write, fs::perm_options::add);
  expect_refusals("others may write");
  if (geteuid() != 0) GTEST_SKIP() << "only root can give files to another user";
  constexpr uid_t kOtherUser = 65534;
  ASSERT_EQ(chown(entries.c_str(), kOtherUser, kOtherUser), 0);
  expect_refusals("another owner");
}

TEST_F(DevPartsTest, TheTerminalGetsTheWarningsThatTheLogOfCallsLacks) {
  const auto proposal_for = [](const std::string& chaincode) {
    std::string bytes = chaincode;
    for (const std::uint32_t field : {2U, 2U, 7U, 1U, 1U, 1U}) bytes = wire::FieldWriter().Bytes(field, bytes).Take();
    return bytes;
  };
  std::vector<std::string> shown;
  DevLog sink(layout_.root + "/log", runtime::ParseLogSpec("info").value(),
              {.chaincode_said = {}, .warned = [&](std::string_view line) { shown.emplace_back(line); }});
  const base::Logger log(&sink, "gossip");
  endorsement::LogRefusal(log, proposal_for("cc"), "a call");
  endorsement::LogFailure(log, proposal_for("cc"), "a call");
  endorsement::LogRefusal(log, proposal_for("cc"), "too many", /*is_observed=*/false);
  endorsement::LogRefusal(log, proposal_for("qscc"), "channel 'c' not found");
  endorsement::LogFailure(log, proposal_for("qscc"), "channel 'c' not found");
  using ::testing::EndsWith;
  EXPECT_THAT(shown, ::testing::ElementsAre(EndsWith("too many"), EndsWith("--channel NAME"), EndsWith("not found")));
  EXPECT_THAT(Get("log"), ::testing::HasSubstr(": a call\n"));
}

TEST(DevWaitingNotesTest, AWaitIsNotedUntilItEnds) {
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor(scheduler, 1);
  int notes = 0;
  base::Handle waiting = NoteWhileWaiting(executor, [&] { ++notes; });
  scheduler.RunFor(kFirstWaitingNote + 2 * kNextWaitingNote);
  EXPECT_EQ(notes, 3);
  waiting.Reset();
  scheduler.RunFor(std::chrono::hours(1));
  EXPECT_EQ(notes, 3);
}

}  // namespace
}  // namespace grapevine::tools
