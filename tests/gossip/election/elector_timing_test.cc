// The times in the table of rules (docs/protocol/election.md#grapevines-rules).
#include <gmock/gmock.h>

#include "election/elector_world.h"

namespace grapevine::election {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ElectorTimingTest : public ElectorTest {
 protected:
  void ProposalAt(base::Duration time, int from) {
    RunTo(time);
    Proposal(from);
  }

  // Returns the events until this peer leads.
  std::string EventsUntilLeading() {
    RunTo(16min);
    std::string events;
    for (const std::string& event : TakeLog()) {
      events += (events.empty() ? "" : ", ") + event;
      if (event.ends_with("gained")) break;
    }
    return events;
  }
};

TEST_F(ElectorTimingTest, ANewPeerWaitsFromWhenItFirstSawAnotherOne) {
  organization_is_alive_ = true;
  for (const bool is_behind : {false, true}) {
    view_.clear();
    StartElector();
    RunTo(3500ms);
    Add(7, is_behind ? 1000 : 1);
    EXPECT_EQ(EventsUntilLeading(), is_behind ? "29000 gained" : "5000 proposal, 14000 proposal, 14500 gained");
    EXPECT_EQ(kept_log_.With("far behind").size(), is_behind ? 1U : 0U);
  }
}

TEST_F(ElectorTimingTest, ANewPeerReactsToOneProposal) {
  struct Row {
    std::vector<int> view;  // The first peer proposes.
    base::Duration time;
    const char* events;
  };
  const Row rows[] = {
      {{7}, 2500ms, "2000 proposal, 2500 gained"},
      {{7, 8}, 11100ms, "2000 proposal, 11000 proposal, 11500 gained"},
      {{3}, 2999ms, "2000 proposal, 11000 proposal, 11500 gained"},
      {{3}, 3s, "2000 proposal, 3000 proposal, 11000 proposal, 11500 gained"},
      {{3}, 5s, "2000 proposal, 5000 proposal, 11000 proposal, 11500 gained"},
      {{3}, 6s, "2000 proposal, 6000 proposal, 12000 proposal, 17000 gained"},
      {{3}, 11100ms, "2000 proposal, 11000 proposal, 17100 proposal, 22100 gained"},
  };
  for (const Row& row : rows) {
    view_.clear();
    for (const int peer : row.view) Add(peer);
    StartElector();
    ProposalAt(row.time, row.view.front());
    EXPECT_EQ(EventsUntilLeading(), row.events) << row.time / 1ms;
  }
}

TEST_F(ElectorTimingTest, OnlyAPeerThatMayLeadIsAwaitedBehindALargeMessageAndForFifteenMinutes) {
  is_arriving_ = true;
  Add(3);
  StartFollowing(3);
  EXPECT_EQ(EventsUntilLeading(), "900000 proposal, 900000 gained");
  StartElector();
  EXPECT_EQ(EventsUntilLeading(), "2000 proposal, 902000 proposal, 902500 gained");
  StartElector();
  ProposalAt(2100ms, 3);
  EXPECT_EQ(EventsUntilLeading(), "2000 proposal, 11000 proposal, 11500 gained");
}

TEST_F(ElectorTimingTest, APeerThatHasListenedForTenSecondsProposesOnce) {
  for (const int peer : {3, 4}) Add(peer);
  StartElector();
  RunTo(1s);
  Declaration(3);
  EXPECT_EQ(EventsUntilLeading(), "7000 reach, 11000 proposal, 16000 gained");
}

TEST_F(ElectorTimingTest, AnOutbidPeerStandsAgainSixSecondsAfterTheLastBetterProposal) {
  for (const int peer : {3, 4, 7}) Add(peer);
  for (const auto& [earlier, later] : {std::pair{3, 4}, std::pair{4, 3}}) {
    StartFollowing(7);
    ProposalAt(12s, earlier);
    ProposalAt(14s, later);
    TakeLog();
    EXPECT_EQ(EventsUntilLeading(), "20000 proposal, 25000 gained") << earlier;
  }
}

TEST_F(ElectorTimingTest, ACandidateThatWasOutbidOrHasFallenBehindAnswersNoProposal) {
  for (const bool is_outbid : {false, true}) {
    for (const int peer : {3, 4}) Add(peer);
    StartFollowing(3);
    RunTo(12s);
    is_outbid ? Proposal(4) : Add(4, 1000);
    RunTo(16s);
    TakeLog();
    Proposal(4);
    EXPECT_THAT(TakeLog(), IsEmpty()) << is_outbid;
  }
}

TEST_F(ElectorTimingTest, ALeaderThatLeavesIsReplacedAtOnceOnlyWhileItsOfferStands) {
  for (const bool is_withdrawn : {false, true}) {
    Add(3);
    StartFollowing(3);
    Proposal(3);
    if (is_withdrawn) Declaration(3);
    view_.clear();
    RunTo(7s);
    if (is_withdrawn) {
      EXPECT_THAT(TakeLog(), Contains("6000 gained"));
    } else {
      EXPECT_THAT(TakeLog(), ElementsAre("100 proposal", "100 gained", "100 declaration", "5100 declaration"));
    }
  }
}

TEST_F(ElectorTimingTest, TheHeightOfALeaderThatHasReturnedCountsAgain) {
  for (const bool is_far_ahead : {false, true}) {
    Add(3, is_far_ahead ? 1000 : 1);
    StartFollowing(3);
    RunTo(10s);
    Declaration(3);
    elector_->TakeOver();
    EXPECT_EQ(elector_->is_leader(), !is_far_ahead);
  }
}

TEST_F(ElectorTimingTest, ALeaderConcedesAfterTwentySecondsWithoutAGapInOneTerm) {
  // Each letter takes 5 s: the rival declares itself (d), is silent (-), or declares itself in a new term (t).
  for (const std::string script : {"ddddd", "ddd-ddddd", "dddtdddd"}) {
    view_.clear();
    StartLeading({3, 7});
    base::Duration time = 6s;
    for (const char step : script) {
      ASSERT_TRUE(elector_->is_leader()) << script;
      RunTo(time += 5s);
      if (step == 't') {
        Declaration(3);
        elector_->TakeOver();
      }
      if (step != '-') Declaration(7);
    }
    EXPECT_EQ(elector_->leader(), Peer(7)) << script;
  }
  EventsUntilLeading();
  EXPECT_TRUE(elector_->is_leader());
  EXPECT_THAT(kept_log_.With("far behind"), IsEmpty());
}

TEST_F(ElectorTimingTest, ALargeElectionDoesNotBuildTheViewForEachProposal) {
  for (const base::Duration time : {10100ms, 11000ms}) {
    for (int peer = 6; peer < 50; ++peer) Add(peer);
    for (const int peer : {3, 4}) Add(peer);
    StartFollowing(3);
    RunTo(time);
    views_built_ = 0;
    for (int peer = 6; peer < 50; ++peer) Proposal(peer);
    EXPECT_LT(views_built_, 5);
  }
}

}  // namespace
}  // namespace grapevine::election
