#include "os/remove_folder.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;

class RemoveFolderTest : public ::testing::Test {
 protected:
  // A folder that nobody may write to, as those of Go's module caches, with a file in it.
  fs::path MakeLocked(const fs::path& folder) const {
    fs::create_directories(folder);
    std::ofstream(folder / "file") << "content";
    fs::permissions(folder, fs::perms::owner_read | fs::perms::owner_exec);
    return folder;
  }

  const test::PeerWorld world_;
};

TEST_F(RemoveFolderTest, NothingIsLeftAndWhatLinksLeadToStays) {
  const fs::path folder = world_.folder / "folder";
  const fs::path outside = MakeLocked(world_.folder / "outside");
  const fs::perms permissions = fs::status(outside).permissions();
  MakeLocked(folder / "pkg/mod/module");
  fs::create_symlink(outside, folder / "to a folder");
  fs::create_symlink("nowhere", folder / "to nothing");
  for (int i = 0; i < 2; ++i) {
    const auto removed = RemoveFolder(folder);
    EXPECT_TRUE(removed) << removed.error().message;
    EXPECT_FALSE(fs::exists(folder));
  }
  EXPECT_TRUE(fs::exists(outside / "file"));
  EXPECT_EQ(fs::status(outside).permissions(), permissions);
  fs::permissions(outside, fs::perms::owner_all);
}

}  // namespace
}  // namespace grapevine::runtime
