// Released programs may move a DataFolder out of the pointer that Open returns.
#include <gtest/gtest.h>

#include "runtime/peer_world.h"
#include "storage/data_folder.h"

namespace grapevine::runtime {
namespace {

TEST(MovedDataFolder, KeepsTheLockAndWrites) {
  test::PeerWorld world;
  DataFolder moved = std::move(*DataFolder::Open(world.files, world.folder / "data").value());
  EXPECT_FALSE(DataFolder::Open(world.files, world.folder / "data"));
  ASSERT_TRUE(moved.WriteIncarnation(7));
  EXPECT_EQ(moved.ReadIncarnation().value(), 7U);
  EXPECT_EQ(moved.private_data().Get("key").value(), std::nullopt);
}

}  // namespace
}  // namespace grapevine::runtime
