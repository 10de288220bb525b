// Checks how long applications and listeners wait for missing sets (docs/develop/applications.md#late-private-data).
#include "privatedata/waiting/missing_table.h"

#include <gtest/gtest.h>

#include "privatedata/missing_table_check.h"
#include "simulation/world.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;

// The threshold is 20 s.
class FetchWaitsTest : public ::testing::Test {
 protected:
  FetchWaitsTest() { Start(); }

  void Start(const privatestore::PrivateDataConfig& config = {.btl_pull_margin_blocks = 10},
             const privatestore::PrivateDataLimits& limits = {}) {
    table_.emplace(20s, config, limits);
    overdue_ = 0;
    Act();
  }
  base::SteadyTime Now() { return world_.scheduler().Now(); }
  // Carries out the table's actions, and returns whether it has reported a change.
  bool Act() {
    const MissingTable::Actions actions = table_->Take();
    EXPECT_EQ(MissingTableCheck::Of(*table_), "");
    outage_ = actions.outage;
    overdue_ += actions.overdue.size();
    for (const privatestore::MissingSet& set : actions.ask) asked_ += std::to_string(set.place.block);
    timer_.Reset();
    if (actions.deadline == MissingTable::kNever) return actions.has_changed;
    timer_ = host_.executor().After(actions.deadline - Now(), [this] {
      Reach();
      table_->Advance(Now());
      timeouts_ += Act() ? 1 : 0;
    });
    return actions.has_changed;
  }
  // The holders are unreachable if either the endorser or the organisation is.
  void Reach() {
    Holders reached{{wire::PkiId()}, {"Org1MSP"}};
    if (!reaches_) (lacks_endorser_ = !lacks_endorser_) ? reached.endorsers.clear() : reached.organizations.clear();
    table_->SetReached(reached);
  }
  void Update(const privatestore::StoreOutcome& outcome) {
    table_->Update(outcome, Now());
    Act();
  }
  void Found(const privatestore::SetPlace& place) {
    privatestore::StoreOutcome outcome;
    outcome.received = {true};
    outcome.found = outcome.arrived = {place};
    table_->Update(outcome, Now());
    table_->Received(place, Now());
    Act();
  }
  // Lets the next retry or round ask for the set in vain.
  bool EndRound(const privatestore::MissingSet& set, std::size_t asked_peers = 0) {
    if (table_->Find(set.place)->request == MissingTable::Request::kResting) WaitsAfter(1s);
    table_->Listed({set}, /*is_owed=*/false, Now());
    Act();
    if (table_->NeedsReached(set.place)) Reach();
    table_->NotFound(set.place, asked_peers, /*has_waited=*/false, Now());
    return Act();
  }
  bool EndFleeting() {
    Reach();
    table_->EndFleeting(Now());
    return Act();
  }
  bool IsWanted(const privatestore::SetPlace& place) const {
    return table_->Find(place) != nullptr && table_->Find(place)->wait <= MissingTable::Wait::kNobody;
  }
  static privatestore::SetPlace At(std::uint64_t block, std::uint64_t transaction = 0) {
    return {block, transaction, "cc", "c"};
  }
  static privatestore::MissingSet Set(const privatestore::SetPlace& place, std::uint64_t block_to_live = 0,
                                      bool is_valid = true) {
    return {place,
            "id",
            "hash",
            {"Org1MSP"},
            {wire::PkiId()},
            is_valid,
            block_to_live == 0 ? 0 : place.block + block_to_live + 1};
  }
  void Miss(const std::vector<privatestore::MissingSet>& sets, bool are_new = true) {
    privatestore::StoreOutcome outcome;
    outcome.gathered = {.missing = sets, .new_missing = are_new ? sets.size() : 0};
    Update(outcome);
  }
  void Remove(const privatestore::OvertakenSet& set) {
    privatestore::StoreOutcome outcome;
    outcome.overtaken = {set};
    if (!set.has_rest) outcome.found = {set.place};
    Update(outcome);
  }
  // Returns a letter for each block from 1 to 4: all applications wait (A), only listeners (L), or none (-).
  std::string WaitsAfter(base::Duration time) {
    world_.scheduler().RunFor(time);
    std::string waits;
    for (std::uint64_t block = 1; block <= 4; ++block) {
      waits += table_->FindAwaited({block, 0}, {block, 9}) ? 'A' : table_->IsPending(block) ? 'L' : '-';
    }
    return waits;
  }
  // Returns the height that is shown in the place of each one from 1 to 9.
  std::string ShownHeights() const {
    std::string heights;
    for (std::uint64_t height = 1; height <= 9; ++height) heights += std::to_string(table_->SkipGap(height));
    return heights;
  }
  std::uint64_t OutageAfter(base::Duration time) {
    world_.scheduler().RunFor(time);
    return outage_;
  }

  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("peer");
  std::optional<MissingTable> table_;
  std::uint64_t outage_ = privatestore::kNoOutage;
  base::Handle timer_;
  std::string asked_;  // This has the block of each set that was asked for.
  std::size_t overdue_ = 0;
  bool lacks_endorser_ = false;
  bool reaches_ = false;
  int timeouts_ = 0;
};

TEST_F(FetchWaitsTest, TheKindOfASetDecidesWhichWaitsARoundEnds) {
  const struct {
    const char* name;
    privatestore::MissingSet set;
    const char* waits;  // The letters show the start, and the rounds that ask no member, one member and all members.
    privatestore::PrivateDataConfig config{.btl_pull_margin_blocks = 10};
  } cases[] = {
      {"lasting", Set(At(1)), "AAAA"},
      {"beyond the margin", Set(At(1), 11), "AAAA"},
      {"within the margin", Set(At(1), 10), "AA--"},
      {"invalid", Set(At(1), 0, false), "LLL-"},
      {"invalid and skipped", Set(At(1), 0, false), "L---", {.skip_pulling_invalid_transactions = true}},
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
      const bool has_ended = EndRound(one.set, asked);
      waits += WaitsAfter(0s)[0];
      EXPECT_EQ(has_ended, asked == 0 || waits[asked] != waits[asked + 1]) << "the first attempt ends too";
    }
    EXPECT_EQ(waits, one.waits);
    EXPECT_EQ(overdue_, waits.ends_with('-') ? 1U : 0U);
    if (waits == "LLL-") OutageAfter(MissingTable::kCatchUpTime);  // The two retries have made it a long wait.
    EXPECT_EQ(OutageAfter(2s), waits.ends_with('-') ? privatestore::kNoOutage : 1);
  }
}

TEST_F(FetchWaitsTest, AShortLivedSetIsGivenUpEarlyOnlyIfAHolderIsUnreachable) {
  Miss({Set(At(1), 5), Set(At(2)), Set(At(4), 5)});
  Found(At(4));
  EXPECT_EQ(WaitsAfter(3s), "AA--");
  Miss({Set(At(3), 5)});
  reaches_ = true;
  EXPECT_FALSE(EndFleeting());
  reaches_ = false;
  EXPECT_TRUE(EndFleeting());
  EXPECT_EQ(WaitsAfter(0s), "-AA-");
  EXPECT_TRUE(table_->IsPending(3));
  EXPECT_EQ(WaitsAfter(21s), "----");

  Start({.waits_one_round = true});
  Miss({Set(At(1), 5)});
  EXPECT_EQ(WaitsAfter(4s), "A---");
  EXPECT_FALSE(EndFleeting());
}

TEST_F(FetchWaitsTest, AReadWaitsOnlyForItsCollectionAndItsTransactions) {
  Miss({Set(At(2, 2))});
  for (const privatestore::CollectionName& name :
       {privatestore::CollectionName("cc", "c"), {"cc", "other"}, {"other", "c"}}) {
    EXPECT_EQ(table_->FindAwaited({2, 2}, {2, 2}, &name) != nullptr, name == privatestore::CollectionOf(At(2)));
  }
  EXPECT_FALSE(table_->FindAwaited({2, 3}, {9, 0}) || table_->FindAwaited({}, {2, 1}));
}

TEST_F(FetchWaitsTest, BeyondTheBoundOldSetsAreLeftOutAndNewOnesAreStillAwaited) {
  Start({}, {.max_missing = 1});
  Miss({Set(At(1))});
  Miss({Set(At(2))}, /*are_new=*/false);
  EXPECT_FALSE(IsWanted(At(2)) || IsWanted({2, 0, "", ""}));
  Miss({Set(At(3, 1), 5), Set(At(3, 2), 5), Set(At(1))});
  Found(At(1));
  EXPECT_EQ(WaitsAfter(5s), "--A-");
  EXPECT_FALSE(IsWanted(At(3, 1)) || EndFleeting() || !table_->has_waits());
  EXPECT_EQ(WaitsAfter(16s), "----");
}

TEST_F(FetchWaitsTest, OnlyAnAwaitedArrivalRestartsTheTimeoutOfItsBlockAndLaterOnes) {
  reaches_ = true;
  Miss({Set(At(1)), Set(At(1, 1), 0, false), Set(At(1, 2)), Set(At(2)), Set(At(2, 1)), Set(At(3)), Set(At(3, 1))});
  EXPECT_EQ(WaitsAfter(5s), "AAA-");
  Found(At(3, 1));
  EXPECT_EQ(WaitsAfter(5s), "AAA-");
  Found(At(2, 1));
  Found(At(1, 1));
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
  for (const std::uint64_t block : {1U, 2U}) Found(At(block));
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

TEST_F(FetchWaitsTest, ListenersWaitNoLongerThanOtherApplications) {
  Miss({Set(At(1)), Set(At(2)), Set(At(3)), Set(At(4))});
  EXPECT_EQ(WaitsAfter(19s), "AAAA");
  EXPECT_EQ(WaitsAfter(2s), "----");
  EXPECT_FALSE(table_->has_waits());
}

TEST_F(FetchWaitsTest, ARestartContinuesOnlyTheWaitsThatHadNotEnded) {
  privatestore::StoreOutcome outcome;
  for (std::uint64_t block = 1; block <= 4; ++block) {
    outcome.listed_missing.emplace_back(At(block), privatestore::MissingRecord()).second.is_awaited = block == 4;
  }
  Update(outcome);
  EXPECT_EQ(WaitsAfter(19s), "---A");
  EXPECT_EQ(WaitsAfter(2s), "----");
}

TEST_F(FetchWaitsTest, AnOutageBeginsWithALongWaitAndOutlastsIt) {
  Miss({Set(At(1))});
  EXPECT_EQ(OutageAfter(MissingTable::kShortestOutage / 2), privatestore::kNoOutage);
  Found(At(1));
  EXPECT_EQ(OutageAfter(5s), privatestore::kNoOutage);
  Miss({Set(At(2)), Set(At(3))});
  EXPECT_EQ(OutageAfter(MissingTable::kShortestOutage + 1ms), 2U);
  Found(At(2));
  EXPECT_EQ(OutageAfter(MissingTable::kCatchUpTime - 1ms), 2U);
  EXPECT_EQ(OutageAfter(2ms), 3U);
  Found(At(3));
  EXPECT_EQ(OutageAfter(MissingTable::kCatchUpTime + 1ms), privatestore::kNoOutage);
}

TEST_F(FetchWaitsTest, AShortWaitIsNoOutageEvenIfAnotherOneFollows) {
  Miss({Set(At(1))});
  Found(At(1));
  EXPECT_EQ(OutageAfter(2s), privatestore::kNoOutage);
  Miss({Set(At(2))});
  EXPECT_EQ(OutageAfter(2s), 2U);
  Found(At(2));
  EXPECT_EQ(OutageAfter(1s), 2U);
}

TEST_F(FetchWaitsTest, ARemovalRestartsNoTimeoutEvenIfItLeavesNoGap) {
  reaches_ = true;
  Miss({Set(At(1)), Set(At(1, 1)), Set(At(2))});
  EXPECT_EQ(WaitsAfter(15s), "AA--");
  privatestore::StoreOutcome outcome;
  outcome.found = {At(1, 1)};
  Update(outcome);
  table_->Received(At(1, 1), Now());
  EXPECT_EQ(WaitsAfter(6s), "----");
}

TEST_F(FetchWaitsTest, NoApplicationWaitsForTheSetsOfAnOldBlock) {
  Miss({Set(At(1)), Set(At(1, 1))}, /*are_new=*/false);
  EXPECT_EQ(WaitsAfter(0s), "----");
  for (int i = 0; i < 2; ++i) Found(At(1));
  EXPECT_TRUE(!IsWanted(At(1)) && IsWanted(At(1, 1)));
}

TEST_F(FetchWaitsTest, BeyondTheBoundAWholeBlockIsAwaitedUntilItsTimeout) {
  Start({}, {.max_missing = 2});
  Miss({Set(At(1, 0)), Set(At(1, 1)), Set(At(1, 2))});
  for (const privatestore::SetPlace& place : {At(1, 0), At(1, 1)}) Found(place);
  const privatestore::CollectionName other("cc", "other");
  EXPECT_NE(table_->FindAwaited({1, 2}, {1, 2}, &other), nullptr);
  EXPECT_EQ(WaitsAfter(21s), "----");
  EXPECT_FALSE(table_->has_waits());
}

TEST_F(FetchWaitsTest, SetsBeyondTheBoundAreReadAgainAndRestartTheTimeoutToo) {
  Start({}, {.max_missing = 1});
  Miss({Set(At(1)), Set(At(2)), Set(At(3))});
  EXPECT_TRUE(table_->NextUnread(Now()) == (privatestore::SetPlace{1, 0, "", ""}));
  table_->Read({Set(At(2)), Set(At(3)), Set(At(9))}, Now());
  Act();
  EXPECT_EQ(asked_, "123");
  for (std::uint64_t block = 1; block <= 3; ++block) {
    EXPECT_EQ(WaitsAfter(15s)[block - 1], 'A');
    EXPECT_TRUE(table_->IsUrgent(At(block))) << block;
    Found(At(block));
  }
}

TEST_F(FetchWaitsTest, TheBacklogGoesFromTheNewestAndTakesNoRoomFromAwaitedSets) {
  Start({}, {.max_wanted = 2});
  Miss({Set(At(1)), Set(At(2)), Set(At(3))}, /*are_new=*/false);
  Miss({Set(At(6)), Set(At(5)), Set(At(4))});
  EXPECT_EQ(asked_, "3245");
  Found(At(3));
  EXPECT_EQ(asked_, "3245");
  EndRound(Set(At(4)));
  EXPECT_EQ(asked_, "32456") << "a resting set gives up its room";
}

TEST_F(FetchWaitsTest, OnlyPromptRefusalsOfEarlierAttemptsProlongARestAndOnlyUntilDataArrives) {
  for (const std::string event : {"refusal", "silence", "later attempt", "arrival"}) {
    Start();
    Miss({Set(At(1)), Set(At(2)), Set(At(4))});
    if (event != "later attempt") Miss({Set(At(3))});
    WaitsAfter(2s);
    EndRound(Set(At(1)), 1);
    WaitsAfter(500ms);
    if (event == "later attempt") Miss({Set(At(3))});
    if (event == "arrival") Found(At(2));
    table_->NotFound(At(3), event == "later attempt" ? 0 : 1, /*has_waited=*/event == "silence", Now());
    Act();
    asked_.clear();
    WaitsAfter(600ms);
    EXPECT_EQ(asked_, event == "refusal" ? "" : "13") << event;
    WaitsAfter(500ms);
    EXPECT_EQ(asked_, "13") << event;
  }
}

TEST_F(FetchWaitsTest, OnlyAnOwedRoundCutsARestShortAndItsRefusalsProlongTheRest) {
  Miss({Set(At(1)), Set(At(2)), Set(At(3))});
  for (const std::uint64_t block : {1U, 2U}) EndRound(Set(At(block)));
  WaitsAfter(500ms);
  for (const bool is_owed : {false, true}) {
    table_->Listed({Set(At(2))}, is_owed, Now());
    Act();
    EXPECT_EQ(asked_, is_owed ? "1232" : "123");
  }
  EndRound(Set(At(2)));
  WaitsAfter(900ms);
  EXPECT_EQ(asked_, "1232");
}

TEST_F(FetchWaitsTest, ManySetsRestLongerButAtMostATenthOfTheThreshold) {
  Start({}, {.max_wanted = 1});
  for (std::uint64_t block = 1; block <= 9; ++block) Miss({Set(At(block))});
  for (std::uint64_t block = 1; block <= 9; ++block) EndRound(Set(At(block)));
  WaitsAfter(1900ms);
  EXPECT_EQ(asked_, "123456789");
  WaitsAfter(200ms);
  EXPECT_EQ(asked_, "1234567891");
}

// No peer gives a set, and the chain's height is `chain_end_` whenever the table asks for it.
class ProlongedFetchTest : public FetchWaitsTest {
 protected:
  // Lets the next retry of the set fail.
  void AskInVain(const privatestore::MissingSet& set) {
    if (table_->Find(set.place)->request == MissingTable::Request::kResting) WaitsAfter(1s);
    table_->SetReached(reached_);
    table_->NotFound(set.place, 0, /*has_waited=*/false, Now());
    if (table_->Take().asks_chain_end) table_->SetChainEnd(chain_end_);
    Act();
  }
  // Block 1 waits from the start, and the table has the chain's end after 5 s. Block 2 comes after 15 s. Returns the
  // waits after 25 s.
  std::string WaitsWithLater(const privatestore::MissingSet& later) {
    const base::SteadyTime began = Now();
    Miss({Set(At(1))});
    WaitsAfter(5s);
    AskInVain(Set(At(1)));
    WaitsAfter(began + 15s - Now());
    Miss({later});
    AskInVain(later);
    return WaitsAfter(began + 25s - Now());
  }

  std::uint64_t chain_end_ = 2;
  Holders reached_;
};

TEST_F(ProlongedFetchTest, ALaterSetOfUnreachableEndorsersBeginsAllWaitsAgain) {
  EXPECT_EQ(WaitsWithLater(Set(At(2))), "AA--");
  EXPECT_EQ(WaitsAfter(9s), "AA--");
  EXPECT_EQ(WaitsAfter(1s), "----");
}

TEST_F(ProlongedFetchTest, ABlockThatWasOrderedBeforeTheWaitProlongsNothing) {
  chain_end_ = 3;
  EXPECT_EQ(WaitsWithLater(Set(At(2))), "-A--");
}

TEST_F(ProlongedFetchTest, ASetWithAReachableEndorserOrWithoutAnyProlongsNothing) {
  privatestore::MissingSet later = Set(At(2));
  later.endorsers.push_back(*wire::PkiId::From(std::string(32, 'r')));
  reached_.endorsers = {later.endorsers.back()};
  EXPECT_EQ(WaitsWithLater(later), "-A--");
  Start();
  later.endorsers.clear();
  EXPECT_EQ(WaitsWithLater(later), "-A--");
}

TEST_F(ProlongedFetchTest, ASetForWhichNoBlockWaitsLongProlongsNothing) {
  for (const auto& later : {Set(At(2), /*block_to_live=*/10), Set(At(2), 0, /*is_valid=*/false),
                            Set({2, 0, "_lifecycle", "_implicit_org_Org1MSP"})}) {
    Start();
    EXPECT_EQ(WaitsWithLater(later).front(), '-');
  }
}

TEST_F(ProlongedFetchTest, AnIncompleteCollectionProlongsNothing) {
  ASSERT_EQ(WaitsWithLater(Set(At(2))), "AA--");
  table_->SetIncomplete({{"cc", "other"}}, Now());
  EXPECT_FALSE(Act());
  table_->SetIncomplete({{"cc", "c"}}, Now());
  EXPECT_TRUE(Act());
  EXPECT_EQ(WaitsAfter(0s), "-A--");
}

}  // namespace
}  // namespace grapevine::privatedata
