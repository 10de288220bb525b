// Checks how long applications and listeners wait for missing sets (docs/develop/applications.md#late-private-data).
#include "privatedata/waiting/block_fetches.h"

#include <gtest/gtest.h>

#include "privatedata/waiting/outage.h"
#include "simulation/world.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;

// The threshold is 20 s.
class FetchWaitsTest : public ::testing::Test {
 protected:
  FetchWaitsTest() { Start(); }

  void Start(const StoreConfig& config = {}, std::size_t max_sets = BlockFetches::kMaxSets) {
    const auto reaches = [this](const Holders& holders) {
      EXPECT_EQ(holders.endorsers.size(), 1U);
      EXPECT_TRUE(holders.organizations.contains("Org1MSP"));
      return reaches_;
    };
    readers_ = std::make_shared<ReaderHeights>();
    fetches_.emplace(
        host_.environment(), "a", 20s, [this] { ++timeouts_; }, max_sets, FetchRules{config, reaches, readers_});
  }
  static SetPlace At(std::uint64_t block, std::uint64_t transaction = 0) { return {block, transaction, "cc", "c"}; }
  static MissingSet Set(const SetPlace& place, std::uint64_t block_to_live = 0, bool is_valid = true) {
    return {place,
            "id",
            "hash",
            {"Org1MSP"},
            {wire::PkiId()},
            is_valid,
            block_to_live == 0 ? 0 : place.block + block_to_live + 1};
  }
  void Miss(const std::vector<MissingSet>& sets, bool are_new = true) {
    StoreOutcome outcome;
    outcome.gathered = {.missing = sets, .new_missing = are_new ? sets.size() : 0};
    fetches_->Update(outcome);
  }
  void Remove(const OvertakenSet& set) {
    StoreOutcome outcome;
    outcome.overtaken = {set};
    if (!set.has_rest) outcome.found = {set.place};
    fetches_->Update(outcome);
  }
  // Returns a letter for each block from 1 to 4: all applications wait (A), only listeners (L), or none (-).
  std::string WaitsAfter(base::Duration time) {
    world_.scheduler().RunFor(time);
    std::string waits;
    for (std::uint64_t block = 1; block <= 4; ++block) {
      waits += fetches_->FindAwaited({block, 0}, {block, 9}) ? 'A' : fetches_->IsPending(block) ? 'L' : '-';
    }
    return waits;
  }
  // Returns the height that is shown in the place of each one from 1 to 9.
  std::string ShownHeights() const {
    std::string heights;
    for (std::uint64_t height = 1; height <= 9; ++height) heights += std::to_string(fetches_->SkipGap(height));
    return heights;
  }
  std::uint64_t OutageAfter(base::Duration time) {
    world_.scheduler().RunFor(time);
    return readers_->outage();
  }
  std::int64_t Gauge() {
    return host_.metrics().GetGauge("grapevine_private_listener_wait_block", "", {{"channel", "a"}}).value();
  }

  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("peer");
  std::shared_ptr<ReaderHeights> readers_;
  std::optional<BlockFetches> fetches_;
  bool reaches_ = false;
  int timeouts_ = 0;
};

TEST_F(FetchWaitsTest, TheKindOfASetDecidesWhichWaitsARoundEnds) {
  const struct {
    const char* name;
    MissingSet set;
    const char* waits;  // The letters show the start, and the rounds that ask no member, one member and all members.
    StoreConfig config{};
  } cases[] = {
      {"lasting", Set(At(1)), "AAAA"},
      {"beyond the margin", Set(At(1), 11), "AAAA"},
      {"within the margin", Set(At(1), 10), "AA--"},
      {"invalid", Set(At(1), 0, false), "LLL-"},
      {"invalid and skipped", Set(At(1), 0, false), "L---", {.skips_invalid_transactions = true}},
      {"approval", Set({1, 0, "_lifecycle", "c"}), "ALLL"},
      {"one round", Set(At(1)), "ALLL", {.waits_one_round = true}},
  };
  for (const auto& one : cases) {
    SCOPED_TRACE(one.name);
    Start(one.config);
    Miss({one.set});
    std::string waits = WaitsAfter(0s).substr(0, 1);
    for (std::size_t asked = 0; asked < 3; ++asked) {
      reaches_ = asked == 2;
      const bool has_ended = fetches_->EndRound(one.set, std::vector<wire::PkiId>(asked));
      waits += WaitsAfter(0s)[0];
      EXPECT_EQ(has_ended, waits[asked] != waits[asked + 1]);
    }
    EXPECT_EQ(waits, one.waits);
    EXPECT_EQ(fetches_->TakeOverdue().size(), waits.ends_with('-') ? 1U : 0U);
    EXPECT_EQ(OutageAfter(2s), waits.ends_with('-') ? kNoOutage : 1);
  }
}

TEST_F(FetchWaitsTest, AShortLivedSetIsGivenUpEarlyOnlyIfAHolderIsUnreachable) {
  Miss({Set(At(1), 5), Set(At(2)), Set(At(4), 5)});
  fetches_->Found(At(4));
  EXPECT_EQ(WaitsAfter(3s), "AA--");
  Miss({Set(At(3), 5)});
  reaches_ = true;
  EXPECT_FALSE(fetches_->EndFleeting());
  reaches_ = false;
  EXPECT_TRUE(fetches_->EndFleeting());
  EXPECT_EQ(WaitsAfter(0s), "-AA-");
  EXPECT_TRUE(fetches_->IsPending(3));
  EXPECT_EQ(WaitsAfter(21s), "----");

  Start({.waits_one_round = true});
  Miss({Set(At(1), 5)});
  EXPECT_EQ(WaitsAfter(4s), "A---");
  EXPECT_FALSE(fetches_->EndFleeting());
}

TEST_F(FetchWaitsTest, AReadWaitsOnlyForItsCollectionAndItsTransactions) {
  Miss({Set(At(2, 2))});
  for (const CollectionName& name : {CollectionName("cc", "c"), {"cc", "other"}, {"other", "c"}}) {
    EXPECT_EQ(fetches_->FindAwaited({2, 2}, {2, 2}, &name) != nullptr, name == CollectionOf(At(2)));
  }
  EXPECT_FALSE(fetches_->FindAwaited({2, 3}, {9, 0}) || fetches_->FindAwaited({}, {2, 1}));
}

TEST_F(FetchWaitsTest, BeyondTheBoundOldSetsAreLeftOutAndNewOnesAreStillAwaited) {
  Start({}, /*max_sets=*/1);
  Miss({Set(At(1))});
  Miss({Set(At(2))}, /*are_new=*/false);
  EXPECT_FALSE(fetches_->IsWanted(At(2)) || fetches_->Has({2, 0, "", ""}));
  Miss({Set(At(3, 1), 5), Set(At(3, 2), 5), Set(At(1))});
  fetches_->Found(At(1));
  EXPECT_EQ(WaitsAfter(5s), "--A-");
  EXPECT_FALSE(fetches_->Has(At(3, 1)) || fetches_->EndFleeting() || fetches_->empty());
  EXPECT_EQ(WaitsAfter(16s), "----");
}

TEST_F(FetchWaitsTest, OnlyAnAwaitedArrivalRestartsTheTimeoutOfItsBlockAndLaterOnes) {
  reaches_ = true;
  Miss({Set(At(1)), Set(At(1, 1), 0, false), Set(At(1, 2)), Set(At(2)), Set(At(2, 1)), Set(At(3)), Set(At(3, 1))});
  EXPECT_EQ(WaitsAfter(5s), "AAA-");
  fetches_->Found(At(3, 1));
  EXPECT_EQ(WaitsAfter(5s), "AAA-");
  fetches_->Found(At(2, 1));
  fetches_->Found(At(1, 1));
  Remove({At(1, 2), 5});
  EXPECT_EQ(WaitsAfter(11s), "-AA-");
  EXPECT_EQ(WaitsAfter(8s), "-AA-");
  EXPECT_EQ(WaitsAfter(2s).find('A'), std::string::npos);
  EXPECT_EQ(timeouts_, 2);
}

TEST_F(FetchWaitsTest, BlocksFromAWriteToItsRemovalAreShownTogether) {
  Miss({Set(At(1)), Set(At(2)), Set(At(3)), Set(At(4)), Set(At(7))});
  Remove({At(7), 9});
  Remove({At(4), 7});
  Remove({At(2), 4, /*has_rest=*/true});
  EXPECT_EQ(ShownHeights(), "124477799");
  Remove({At(3), 5});
  EXPECT_EQ(ShownHeights(), "127777799");
  EXPECT_EQ(WaitsAfter(0s), "AA--");
  for (const std::uint64_t block : {1U, 2U}) fetches_->Found(At(block));
  EXPECT_EQ(ShownHeights(), "123456789");
}

TEST_F(FetchWaitsTest, ASetThatBlocksDoNotWaitForLeavesNoGap) {
  Miss({Set(At(1)), Set(At(2), 5), Set(At(3), 0, false)});
  Miss({Set(At(4))}, /*are_new=*/false);
  for (std::uint64_t block = 2; block <= 5; ++block) Remove({At(block), 9});
  EXPECT_EQ(ShownHeights(), "123456789");
  Start({.waits_one_round = true});
  Miss({Set(At(1)), Set(At(2))});
  Remove({At(2), 9});
  EXPECT_EQ(ShownHeights(), "123456789");
}

TEST_F(FetchWaitsTest, ListenersGiveUpOneBlockPerThresholdAndCountRemovedOnes) {
  Miss({Set(At(1)), Set(At(2)), Set(At(3)), Set(At(4))});
  EXPECT_FALSE(readers_->TakeListenerWait());
  EXPECT_EQ(WaitsAfter(21s), "-LLL");
  EXPECT_EQ(Gauge(), 2);
  EXPECT_EQ(readers_->TakeListenerWait(), 2U);
  EXPECT_TRUE(fetches_->IsWanted(At(2)) && !fetches_->empty());
  Remove({At(2), 9});
  EXPECT_EQ(WaitsAfter(20s), "--LL");
  EXPECT_EQ(readers_->outage(), 2U);
  EXPECT_EQ(WaitsAfter(20s), "---L");
  EXPECT_EQ(WaitsAfter(20s), "----");
  EXPECT_EQ(timeouts_, 4);
  EXPECT_EQ(Gauge(), 0);
  EXPECT_EQ(readers_->TakeListenerWait(), kNoOutage);
}

TEST_F(FetchWaitsTest, ARestartContinuesBothKindsOfWait) {
  StoreOutcome outcome;
  for (std::uint64_t block = 1; block <= 4; ++block) {
    outcome.listed_missing.emplace_back(At(block), MissingRecord()).second.is_awaited = block == 4;
  }
  outcome.listener_wait = 2;
  fetches_->Update(outcome);
  EXPECT_EQ(readers_->outage(), 2U);
  EXPECT_EQ(WaitsAfter(19s), "-LLA");
  fetches_->Found(At(4));
  EXPECT_EQ(WaitsAfter(2s), "--L-");
  fetches_.reset();
  EXPECT_EQ(Gauge(), 0);
}

TEST_F(FetchWaitsTest, AnOutageBeginsWithALongWaitAndOutlastsIt) {
  Miss({Set(At(1))});
  EXPECT_EQ(OutageAfter(Outage::kShortest / 2), kNoOutage);
  fetches_->Found(At(1));
  EXPECT_EQ(OutageAfter(5s), kNoOutage);
  Miss({Set(At(2)), Set(At(3))});
  EXPECT_EQ(OutageAfter(Outage::kShortest + 1ms), 2U);
  fetches_->Found(At(2));
  EXPECT_EQ(OutageAfter(Outage::kCatchUpTime - 1ms), 2U);
  EXPECT_EQ(OutageAfter(2ms), 3U);
  fetches_->Found(At(3));
  EXPECT_EQ(OutageAfter(Outage::kCatchUpTime + 1ms), kNoOutage);
}

TEST_F(FetchWaitsTest, AShortWaitIsNoOutageEvenIfAnotherOneFollows) {
  Miss({Set(At(1))});
  fetches_->Found(At(1));
  EXPECT_EQ(OutageAfter(2s), kNoOutage);
  Miss({Set(At(2))});
  EXPECT_EQ(OutageAfter(2s), 2U);
  fetches_->Found(At(2));
  EXPECT_EQ(OutageAfter(1s), 2U);
}

TEST_F(FetchWaitsTest, ABlockKeepsItsTurnBehindOthersAndAGapThatHasEndedHasNone) {
  Miss({Set(At(1))});
  Remove({At(1), 2});
  Miss({Set(At(2)), Set(At(3))});
  EXPECT_EQ(WaitsAfter(5s), "-AA-");
  Miss({Set(At(4))});
  EXPECT_EQ(WaitsAfter(16s), "--LA");
  reaches_ = true;
  EXPECT_EQ(WaitsAfter(5s), "--LL");
  for (const std::uint64_t block : {3U, 4U}) EXPECT_TRUE(fetches_->EndRound(Set(At(block)), {}));
  EXPECT_EQ(WaitsAfter(60s), "----");
  EXPECT_EQ(timeouts_, 2);
}

}  // namespace
}  // namespace grapevine::privatedata
