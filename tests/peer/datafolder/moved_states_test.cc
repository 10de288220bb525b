// World states of an earlier release, whose folder cannot be moved because it is mounted, for one.
#include <gtest/gtest.h>

#include <filesystem>

#include "runtime/peer_world.h"
#include "support/paths.h"

namespace grapevine::runtime {
namespace {

// All is as on the disk below, but that the folder of the earlier release cannot be renamed.
class MountedStates final : public base::FileSystem {
 public:
  base::Result<void> Rename(const std::string& from, const std::string& to) override {
    if (!from.ends_with("/grapevine/state")) return disk_.Rename(from, to);
    ++refused;
    return base::Fail(base::ErrorCode::kIo, "cannot rename '{}': Device or resource busy", from);
  }
  base::Result<std::unique_ptr<base::File>> OpenForAppend(const std::string& path) override {
    return disk_.OpenForAppend(path);
  }
  base::Result<std::unique_ptr<base::File>> OpenForRead(const std::string& path) override {
    return disk_.OpenForRead(path);
  }
  base::Result<void> Remove(const std::string& path) override { return disk_.Remove(path); }
  base::Result<std::vector<std::string>> List(const std::string& folder) override { return disk_.List(folder); }
  base::Result<void> MakeFolder(const std::string& folder) override { return disk_.MakeFolder(folder); }
  base::Result<void> SyncFolder(const std::string& folder) override { return disk_.SyncFolder(folder); }
  base::Result<std::unique_ptr<base::FolderLock>> LockFolder(const std::string& folder) override {
    return disk_.LockFolder(folder);
  }

  int refused = 0;

 private:
  PosixFileSystem disk_;
};

class StoredFolderTest : public ::testing::Test {
 protected:
  StoredFolderTest() {
    std::filesystem::copy(testing::TestData() / "data-folder-2", world_.folder / "data",
                          std::filesystem::copy_options::recursive);
  }
  // Starts a peer, waits until it has validated all, and ends it.
  void Run() {
    auto peer =
        RealPeer::Open({.loop = world_.manual_time, .workers = world_.workers, .files = disk_, .log = world_.log},
                       world_.Options(0, 0, "data"));
    ASSERT_TRUE(peer) << peer.error().message;
    const auto started = (*peer)->Start();
    ASSERT_TRUE(started) << started.error().message;
    const committer::Committer* validated = (*peer)->FindChannel("mychannel")->committer();
    EXPECT_TRUE(world_.AdvanceUntil([&] { return validated->height() == 22; }));
  }

  test::PeerWorld world_;
  MountedStates disk_;
};

TEST_F(StoredFolderTest, AWorldStateThatCannotBeMovedIsBuiltAnewAndRemovedLater) {
  const auto earlier = world_.folder / "data/grapevine/state";
  ASSERT_NO_FATAL_FAILURE(Run());
  EXPECT_EQ(disk_.refused, 1);
  EXPECT_TRUE(std::filesystem::exists(earlier / "mychannel"));
  EXPECT_TRUE(std::filesystem::exists(world_.folder / "data/ledgersData/stateLeveldb/mychannel"));
  ASSERT_NO_FATAL_FAILURE(Run());
  EXPECT_EQ(disk_.refused, 1) << "what is newer stays";
  EXPECT_FALSE(std::filesystem::exists(earlier));
}

}  // namespace
}  // namespace grapevine::runtime
