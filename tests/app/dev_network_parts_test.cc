// Parts of a development network that need no running nodes; tests/dev has the whole.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "app/temporary_folder.h"
#include "dev/dev_files.h"
#include "dev/dev_world.h"
#include "dev/saved_states.h"
#include "runtime/platform/read_file.h"
#include "simulation/scheduler.h"

namespace grapevine::app {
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
}  // namespace grapevine::app
