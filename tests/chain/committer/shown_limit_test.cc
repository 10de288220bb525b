// A committer that restarts while blocks wait shows the state that it has shown before.
#include "committer/shown_limit.h"

#include <gtest/gtest.h>

#include "committer/committer_world.h"
#include "state/state_keys.h"
#include "support/seeds.h"

namespace grapevine::committer {
namespace {

// The blocks from `first_late` on lack their private data.
struct LateBlocksWorld : testing::CommitterWorld {
  LateBlocksWorld() : CommitterWorld("random") {}

  void Begin() {
    if (!Start()) return;
    committer->ShowAfter([this](std::uint64_t, std::uint64_t end) { return end > first_late; },
                         [](std::uint64_t, base::SteadyTime since) { return since + std::chrono::hours(1); });
    Settle();
  }
  void Settle() { scheduler.RunFor(std::chrono::seconds(3)); }
  void Arrive(std::uint64_t below) {
    first_late = below;
    committer->AwaitedChanged();
    Settle();
  }
  std::map<std::string, std::string> ShownRecords() const {
    std::map<std::string, std::string> records;
    const auto& shown = static_cast<const FrozenChain&>(committer->shown());
    EXPECT_TRUE(shown.state->index->Scan({}, [&](base::ByteView key, base::ByteView value) {
      if (!key.starts_with(state::kUndoKind)) records.emplace(key, value);
      return true;
    }));
    return records;
  }
  bool HasUndoRecords() {
    bool found = false;
    EXPECT_TRUE(disk.OpenIndex("state").value()->Scan(state::kUndoKind, [&](auto, auto) { return found = true; }));
    return found;
  }

  std::uint64_t first_late = 3;
};

TEST(ShownLimit, ARestartRestoresEveryRecord) {
  LateBlocksWorld world;
  world.Begin();
  for (int round = 0; round < 3; ++round) {
    world.Commit(10);
    world.Settle();
    world.Commit(5);
    world.Arrive(world.first_late + 2);
    const std::uint64_t shown = world.committer->shown().height;
    const auto records = world.ShownRecords();
    ASSERT_LT(shown, world.committer->height());
    world.Crash(simulation::Unsynced::kLost);
    world.Begin();
    ASSERT_EQ(world.committer->shown_height(), shown);
    EXPECT_TRUE(world.ShownRecords() == records);
  }
  EXPECT_TRUE(world.HasUndoRecords());
  world.Arrive(UINT64_MAX);
  world.CommitAll();
  world.Run();
  EXPECT_EQ(world.Compare(), "");
  EXPECT_FALSE(world.HasUndoRecords());
}

TEST(ShownLimit, NoCrashOrFailedWriteTakesAShownBlockBack) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(4)) {
    SCOPED_TRACE(fmt::format("GRAPEVINE_SEED={}", seed));
    LateBlocksWorld world;
    world.random = base::Random(seed);
    world.Begin();
    for (int round = 0; round < 6; ++round) {
      world.Commit(5);
      world.Settle();
      const std::uint64_t operation = world.disk.operations() + 1 + world.random.Below(8);
      world.random.Below(2) == 0 ? world.disk.CrashAt(operation) : world.disk.FailAt(operation, round % 2 == 0);
      world.Arrive(world.committer->shown().height + 1 + world.random.Below(4));
      const std::uint64_t shown = world.committer->shown().height;
      world.disk.CrashAt(0);
      world.disk.FailAt(0);
      world.Crash(static_cast<simulation::Unsynced>(world.random.Below(3)));
      world.first_late = 0;  // The crash also loses the data that had arrived.
      world.Begin();
      ASSERT_GE(world.committer->shown().height, shown);
    }
    world.Arrive(UINT64_MAX);
    EXPECT_EQ(world.committer->shown().height, world.ledger->height());
    EXPECT_EQ(world.Compare(), "");
  }
}

TEST(ShownLimit, AFailedFirstWriteIsRepeated) {
  for (std::uint64_t failing = 1; failing <= 8; ++failing) {
    SCOPED_TRACE(failing);
    LateBlocksWorld world;
    world.Begin();
    world.Commit(5);
    world.scheduler.RunFor(std::chrono::milliseconds(100));
    const std::uint64_t shown = world.committer->shown().height;
    ASSERT_LT(shown, world.committer->height());
    world.disk.FailAt(world.disk.operations() + failing);
    world.Settle();
    world.disk.FailAt(0);
    // A failed write to the state reopens it, which ends the wait.
    const bool waits = world.committer->shown().height == shown;
    EXPECT_EQ(world.ledger->reader().ReadNote(kShownLimitNote), waits ? std::to_string(shown) : "");
  }
}

TEST(ShownLimit, IsDroppedIfAnEarlierReleaseHasWrittenBlocks) {
  LateBlocksWorld world;
  world.Begin();
  world.Commit(15);
  world.Settle();
  ASSERT_TRUE(world.HasUndoRecords());
  world.committer->HoldAt(15);
  world.Commit(1);
  world.Settle();
  const auto builder = StateBuilder::Open(world.folder, world.ledger->reader(), 16, "mychannel", world.config.database);
  NextBlock next;
  next.number = 15;
  next.bytes = world.golden->blocks()[15];
  ASSERT_EQ(builder.value()->Validate({next}).chain.height, 16U);
  world.Begin();
  EXPECT_EQ(world.committer->shown().height, 16U);
  EXPECT_FALSE(world.HasUndoRecords());
  EXPECT_EQ(world.ledger->reader().ReadNote(kShownLimitNote), "");
}

}  // namespace
}  // namespace grapevine::committer
