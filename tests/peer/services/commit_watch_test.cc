#include "services/gateway/commit_watch.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "committer/committer_world.h"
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
  EXPECT_FALSE(world.ReadsNextBlock());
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
  struct StateWithoutBlocks final : committer::testing::EmptyState {
    std::uint64_t height() const override { return 20; }
    base::Result<ledger::TransactionLocation> FindValidated(base::ByteView id) const override {
      EXPECT_EQ(id, "t");
      return ledger::TransactionLocation{.block = 7, .index = 3, .validation_code = 11};
    }
  };
  GatewayWorld world;
  committer::ChannelView channel(
      world.peer.environment(),
      {.state = [] { return std::make_unique<StateWithoutBlocks>(); }, .current_height = std::identity()});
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

TEST(CommitWatchTest, OneClientDoesNotMakeAPeerReadTheBlocksOnWhichItCatchesUp) {
  struct GrowingState final : committer::testing::EmptyState {
    explicit GrowingState(std::uint64_t count) : blocks(count) {}
    std::uint64_t height() const override { return blocks; }
    base::Result<ledger::TransactionLocation> FindValidated(base::ByteView) const override {
      if (blocks <= 59) return base::Fail(base::ErrorCode::kNotFound, "not yet");
      return ledger::TransactionLocation{.block = 59, .index = 0, .validation_code = 11};
    }
    std::uint64_t blocks;
  };
  GatewayWorld world;
  std::uint64_t height = 20;
  committer::ChannelView channel(
      world.peer.environment(),
      {.state = [&] { return std::make_unique<GrowingState>(height); }, .current_height = std::identity()});
  channel.Advance({.height = height, .config = nullptr});
  OutcomeReader outcomes(world.peer.environment(), channel);
  CommitWatch watch(channel, outcomes);
  std::optional<base::Result<Commit>> told;
  const base::Handle waiting = watch.Wait("t", [&](const base::Result<Commit>& commit) { told = commit; });
  for (world.Settle(); height < 60; world.Settle()) {
    ASSERT_FALSE(told) << "this state has no blocks, so reading one fails";
    height += 20;
    channel.Advance({.height = height, .config = nullptr});
  }
  ASSERT_TRUE(told && *told);
  EXPECT_EQ((*told)->block, 59U);
  EXPECT_EQ((*told)->code, 11);
}

TEST(CommitWatchTest, ADuplicateThatOvertakesTheSearchDoesNotHideTheFirstCommit) {
  GatewayWorld world;
  world.AddTransactions({{.id = "t"}});
  world.AddTransactions({{.id = "t", .code = 9}});
  // Its index names block 4 for every transaction.
  struct State final : committer::testing::EmptyState {
    explicit State(const ValidatedChain& of) : chain(of) {}
    base::Result<base::Bytes> Read(std::uint64_t number) const override { return chain.block(number); }
    base::Result<base::Bytes> ReadByTransactionId(base::ByteView) const override { return chain.block(4); }
    const ValidatedChain& chain;
  };
  // The first two jobs, which are the searches, take a second.
  struct SlowSearches final : base::Workers {
    explicit SlowSearches(simulation::Host& of) : host(of) {}
    base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override {
      if (++jobs > 2) return host.workers().Submit(kind, std::move(job), std::move(done));
      return host.executor().After(1s, [job = std::move(job), done = std::move(done)]() mutable {
        job();
        done();
      });
    }
    simulation::Host& host;
    int jobs = 0;
  } workers(world.peer);
  const base::Environment usual = world.peer.environment();
  committer::ChannelView channel(
      {usual.executor, workers, usual.random, usual.metrics, usual.log},
      {.state = [&] { return std::make_unique<State>(world.chain); }, .current_height = std::identity()});
  channel.Advance({.height = 5, .config = nullptr});
  OutcomeReader outcomes(world.peer.environment(), channel);
  CommitWatch watch(channel, outcomes);
  std::optional<Commit> committed;
  const base::Handle waiting = watch.Wait("t", [&](const base::Result<Commit>& commit) { committed = commit.value(); });
  bool has_failed = false;
  const base::Handle misplaced = watch.Wait("u", [&](const base::Result<Commit>& commit) { has_failed = !commit; });
  channel.Advance({.height = 6, .config = nullptr});
  world.Settle();
  EXPECT_EQ(committed.value().block, 4U);
  EXPECT_TRUE(has_failed) << "the index has named a block without that transaction";
}

// Counts how often blocks are read from their files.
struct ReadCountingBlocks final : committer::ValidatedBlocks {
  ReadCountingBlocks(const ValidatedBlocks& blocks, std::size_t& count) : ValidatedBlocks(blocks), reads(count) {}
  base::Result<base::Bytes> Read(std::uint64_t number) const override {
    ++reads;
    return ValidatedBlocks::Read(number);
  }
  base::Result<ledger::BlockRun> ReadRun(std::uint64_t first, std::uint64_t last,
                                         std::size_t max_bytes) const override {
    ++reads;
    return ValidatedBlocks::ReadRun(first, last, max_bytes);
  }

  std::size_t& reads;
};

class HeldBlockTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world_.Start());
    world_.Commit(1);
    world_.Run();
    channel_.emplace(
        world_.environment(),
        committer::ChannelView::Sources{
            .state = [this] { return std::make_unique<ReadCountingBlocks>(world_.committer->shown_blocks(), reads_); },
            .current_height = std::identity()});
    const auto follow = [this] { channel_->Advance({.height = world_.committer->shown().height, .config = nullptr}); };
    follow();
    growth_ = world_.committer->OnGrowth(follow);
    outcomes_.emplace(world_.environment(), *channel_);
    watch_.emplace(*channel_, *outcomes_);
    waiting_ = watch_->Wait("never", [](const base::Result<Commit>&) { ADD_FAILURE(); });
  }
  void Report(std::uint64_t number) { watch_->BlockStored(number, world_.golden->blocks().at(number)); }
  BlockOutcomePtr CommitAndRead(std::uint64_t number) {
    world_.Commit(1);
    world_.Run();
    BlockOutcomePtr outcome;
    const base::Handle reading = outcomes_->Read(number, [&](const auto& read) { outcome = read.value(); });
    world_.Run();
    return outcome;
  }

  committer::testing::CommitterWorld world_{"policies"};
  std::size_t reads_ = 0;
  std::optional<committer::ChannelView> channel_;
  base::Handle growth_;
  std::optional<OutcomeReader> outcomes_;
  std::optional<CommitWatch> watch_;
  base::Handle waiting_;
};

TEST_F(HeldBlockTest, HasThePeersCodesWithoutBeingRead) {
  bool saw_invalid = false;
  for (std::uint64_t number = 1; !saw_invalid; ++number) {
    Report(number);
    const BlockOutcomePtr outcome = CommitAndRead(number);
    const BlockOutcomePtr expected = ReadOutcome(world_.committer->blocks().Read(number).value()).value();
    for (const auto& [id, transaction] : expected->transactions) {
      EXPECT_EQ(outcome->transactions.at(id).code, transaction.code);
      saw_invalid = saw_invalid || transaction.code != 0;
    }
  }
  EXPECT_EQ(reads_, 0U);
}

TEST_F(HeldBlockTest, IsHeldOnlyWhileAClientWaits) {
  Report(1);
  waiting_.Reset();
  Report(2);
  CommitAndRead(1);
  CommitAndRead(2);
  EXPECT_EQ(reads_, 2U);
}

TEST_F(HeldBlockTest, IsReadIfThereWasNoRoom) {
  watch_->BlockStored(1, base::Bytes(std::string(std::size_t{9} << 20, 'x')));
  for (std::uint64_t number = 2; number <= 10; ++number) Report(number);
  for (std::uint64_t number = 1; number <= 10; ++number) EXPECT_EQ(CommitAndRead(number)->number, number);
  EXPECT_EQ(reads_, 2U) << "the first is too large, and the last is one too many";
}

}  // namespace
}  // namespace grapevine::services
