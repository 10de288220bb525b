// A FollowedChannel behaves as in release 1fe1f001 while the follower's state is not open.
#include <gtest/gtest.h>

#include "follower/follower_world.h"
#include "follower/snapshot_writer.h"
#include "node/applications/followed_channel.h"

namespace grapevine::node::compat_test {
namespace {

using namespace std::chrono_literals;  // NOLINT
using follower::testing::FollowerWorld;

TEST(ClosedState, ReadStateFailsWithoutRunningTheJob) {
  FollowerWorld world("policies");
  ASSERT_TRUE(world.Start());
  world.Commit(3);
  ASSERT_TRUE(world.Reaches(3));
  FollowedChannel channel(*world.follower);
  int runs = 0;
  const auto read = [&](auto& state) {
    std::optional<base::Result<base::Bytes>> result;
    const base::Handle pending = state.ReadState(
        [&](const services::StateView&) -> base::Result<base::Bytes> { return base::Bytes(std::to_string(++runs)); },
        [&](base::Result<base::Bytes> answer) { result = std::move(answer); });
    EXPECT_TRUE(world.scheduler.RunUntil([&] { return result.has_value(); }, 10s));
    return result.value();
  };
  services::JudgedState& interface = channel;
  EXPECT_EQ(read(channel).value().ToString(), "1");
  EXPECT_EQ(read(interface).value().ToString(), "2");

  world.follower->Rebuild("the test closes the state");
  const auto direct = read(channel);
  ASSERT_TRUE(world.Reaches(3));
  world.follower->Rebuild("the test closes the state");
  const auto through_interface = read(interface);
  ASSERT_EQ(runs, 2);
  EXPECT_EQ(direct.error().code, base::ErrorCode::kUnavailable);
  EXPECT_EQ(through_interface.error().code, base::ErrorCode::kUnavailable);
}

TEST(ClosedState, TheLastBlockOfTheSnapshotStaysKnown) {
  FollowerWorld world("policies");
  ASSERT_TRUE(world.Start());
  world.Commit(3);
  ASSERT_TRUE(world.Reaches(3));
  ASSERT_TRUE(world.disk.MakeFolder("snapshot"));
  ASSERT_TRUE(WriteSnapshot(world.disk, "snapshot", "mychannel", world.config.database, world.follower->blocks()));
  const std::string hash = ledger::ParseBlock(world.golden->blocks()[2])->header.Hash().ToString();
  FollowerWorld joined("policies");
  joined.folder.beginning = {.files = &world.disk, .folder = "snapshot"};
  joined.start = {.first_block = 3, .previous_hash = hash};
  ASSERT_TRUE(joined.Start());
  ASSERT_TRUE(joined.Reaches(3));
  const FollowedChannel channel(*joined.follower);

  joined.follower->Rebuild("the test closes the state");
  ASSERT_FALSE(joined.follower->blocks().is_open());
  EXPECT_EQ(channel.snapshot_block().value().hash, hash);
}

}  // namespace
}  // namespace grapevine::node::compat_test
