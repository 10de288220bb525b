#include "services/gateway/commit_watch.h"

#include <gtest/gtest.h>

#include <optional>

#include "services/gateway_world.h"

namespace grapevine::services {
namespace {

TEST(CommitWatchTest, WhoGoesWhileABlockIsReadHoldsUpNobody) {
  GatewayWorld world;
  OutcomeReader outcomes(world.peer.environment(), world.chain);
  CommitWatch watch(world.chain, outcomes);
  base::Handle first = watch.Wait("never", [](const base::Result<Commit>&) { ADD_FAILURE(); });
  world.Settle();
  const std::size_t reads = world.chain.reads();
  world.AddTransactions({{.id = "other"}});
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return world.chain.reads() > reads; }, 1s));
  first.Reset();
  std::optional<Commit> committed;
  const base::Handle second = watch.Wait("t", [&](const base::Result<Commit>& commit) { committed = *commit; });
  world.Settle();
  world.AddTransactions({{.id = "t", .code = 11}});
  world.Settle();
  ASSERT_TRUE(committed);
  EXPECT_EQ(committed->block, world.chain.height() - 1);
  EXPECT_EQ(committed->code, 11);
  EXPECT_EQ(world.chain.subscribers(), 0U);
}

}  // namespace
}  // namespace grapevine::services
