#include "services/gateway/commit_watch.h"

#include <gtest/gtest.h>

#include <memory>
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

TEST(CommitWatchTest, ANewWaiterDoesNotMakeAnEarlierOneMissItsBlock) {
  GatewayWorld world;
  OutcomeReader outcomes(world.peer.environment(), world.chain);
  CommitWatch watch(world.chain, outcomes);
  std::optional<Commit> committed;
  const base::Handle first = watch.Wait("t", [&](const base::Result<Commit>& commit) { committed = *commit; });
  world.Settle();
  world.AddTransactions({{.id = "t"}});
  const base::Handle second = watch.Wait("never", [](const base::Result<Commit>&) { ADD_FAILURE(); });
  world.Settle();
  ASSERT_TRUE(committed);
  EXPECT_EQ(committed->block, world.chain.height() - 1);
}

TEST(CommitWatchTest, AnEarlierCommitIsFoundWithoutItsBlock) {
  struct StateWithoutBlocks final : follower::JudgedState {
    std::uint64_t height() const override { return 20; }
    base::Result<ledger::TransactionLocation> FindValidated(base::ByteView id) const override {
      EXPECT_EQ(id, "t");
      return ledger::TransactionLocation{.block = 7, .index = 3, .validation_code = 11};
    }
  };
  GatewayWorld world;
  JudgedChannel channel(
      world.peer.environment(), [] { return std::make_unique<StateWithoutBlocks>(); }, [] { return 20; });
  channel.Advance({.height = 20, .config = nullptr});
  OutcomeReader outcomes(world.peer.environment(), channel);
  CommitWatch watch(channel, outcomes);
  std::optional<Commit> committed;
  const base::Handle waiting = watch.Wait("t", [&](const base::Result<Commit>& commit) { committed = *commit; });
  world.Settle();
  ASSERT_TRUE(committed);
  EXPECT_EQ(committed->block, 7U);
  EXPECT_EQ(committed->code, 11);
}

}  // namespace
}  // namespace grapevine::services
