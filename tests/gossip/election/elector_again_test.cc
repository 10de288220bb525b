// What an elector remembers, and forgets in time for the next election.
#include "election/elector_world.h"

namespace grapevine::election {
namespace {

using Log = std::vector<std::string>;

// Whoever was gone and proposes is back: a smaller PKI-ID outbids this node like any other.
TEST_F(ElectorTest, ALeaderThatWasGoneAndProposesIsWaitedFor) {
  Add(3);
  Add(7);
  StartFollowing(3);
  RunTo(10200ms);
  Proposal(3);
  RunTo(14999ms);
  EXPECT_EQ(TakeLog(), (Log{"6000 reach", "10000 proposal"}));
  Declaration(3);
  EXPECT_EQ(elector_->leader(), Peer(3));
}

// Nobody waits for a smaller PKI-ID that has left the view meanwhile.
TEST_F(ElectorTest, AnElectionEndsWhenTheBetterOneHasLeft) {
  Add(3);
  Add(7);
  Add(8);
  StartFollowing(8);
  RunTo(11s);
  view_.erase(3);
  Proposal(7);
  EXPECT_EQ(TakeLog(), (Log{"6000 reach", "10000 proposal", "11000 gained", "11000 declaration"}));
}

// One that stood in for others while it was far behind is treated like any peer once somebody else has led.
TEST_F(ElectorTest, WhoStoodInOnceDoesNotLeadFarBehindForEver) {
  Add(7, 1000);
  Add(8, 1000);
  StartFollowing(8);
  RunTo(26s);
  EXPECT_EQ(TakeLog(), (Log{"6000 reach", "25000 gained", "25000 declaration"}));
  own_height_ = 1000;
  Declaration(3);
  RunTo(33s);  // nobody has seen it in the view
  EXPECT_EQ(TakeLog(), (Log{"26000 lost", "32000 proposal", "32500 gained", "32500 declaration"}));
  Add(7, 5000);
  Add(8, 5000);
  RunTo(38s);
  EXPECT_EQ(TakeLog(), Log{"37500 lost"});
}

// However long the leader led before it went: others get their time from then on.
TEST_F(ElectorTest, WhoIsFarBehindWaitsFromTheLastDeclaration) {
  Add(7, 1000);
  Add(8, 1000);
  StartFollowing(8);
  for (int i = 1; i <= 20; ++i) {
    RunTo(i * 5s);
    Declaration(8);
  }
  RunTo(124999ms);
  EXPECT_EQ(TakeLog(), Log{"106000 reach"});
  RunTo(125s);
  EXPECT_EQ(TakeLog(), (Log{"125000 gained", "125000 declaration"}));
}

// It was alone for an hour, and does not take over again before those it has met could.
TEST_F(ElectorTest, WhoStepsDownBecauseItIsFarBehindLeavesTimeToTheOthers) {
  StartLeading({});
  RunTo(1h);
  TakeLog();
  Add(7, 1000);
  RunTo(1h + 25s);
  EXPECT_EQ(TakeLog(), Log{"3601000 lost"});
}

// How far the others are may show only while it stands.
TEST_F(ElectorTest, WhoTurnsOutToBeFarBehindDoesNotLead) {
  Add(7);
  Add(8);
  StartFollowing(7);
  RunTo(10100ms);
  Add(8, 5000);
  RunTo(12s);
  Proposal(8);
  RunTo(20s);
  EXPECT_EQ(TakeLog(), (Log{"6000 reach", "10000 proposal"}));
}

TEST_F(ElectorTest, ALeaderInTheMiddleOfAMessageIsWaitedFor) {
  Add(3);
  StartFollowing(3);
  is_arriving_ = true;
  reachable_ = false;
  RunTo(60500ms);
  is_arriving_ = false;
  RunTo(62s);
  EXPECT_EQ(TakeLog(), (Log{"61000 proposal", "61000 gained", "61000 declaration"}));
}

TEST_F(ElectorTest, EndlessMessagesDoNotKeepTheLeadership) {
  Add(3);
  StartFollowing(3);
  is_arriving_ = true;
  RunTo(15min + 1s);
  EXPECT_TRUE(elector_->is_leader());
}

TEST_F(ElectorTest, ALeaderThatHasOfferedIsNotWaitedFor) {
  Add(3);
  StartFollowing(3);
  is_arriving_ = true;
  Proposal(3);
  RunTo(11s);
  EXPECT_TRUE(elector_->is_leader());
}

TEST_F(ElectorTest, ALeaderThatHasOfferedAndLeftIsReplacedAtOnce) {
  Add(3);
  StartFollowing(3);
  Proposal(3);
  RunTo(2s);
  EXPECT_FALSE(elector_->is_leader());
  view_.erase(3);
  RunTo(2100ms);
  EXPECT_TRUE(elector_->is_leader());
}

TEST_F(ElectorTest, AnOfferThatNoPeerTakesLeavesNoGap) {
  StartLeading({7});
  ASSERT_TRUE(elector_->OfferLeadership());
  Proposal(7);
  RunTo(42s);
  EXPECT_EQ(TakeLog(), (Log{"6000 declaration", "6000 proposal", "41000 declaration"}));
}

TEST_F(ElectorTest, AfterAnOfferOthersStandFirst) {
  StartLeading({7, 8});
  ASSERT_TRUE(elector_->OfferLeadership());
  Declaration(7);
  RunTo(31s);
  EXPECT_EQ(TakeLog(), (Log{"6000 declaration", "6000 proposal", "6000 lost", "12000 reach"}));
  RunTo(36s);
  EXPECT_TRUE(elector_->is_leader());
}

TEST_F(ElectorTest, ALeaderConcedesToARivalThatPersistsAndLetsOthersStandFirst) {
  StartLeading({7, 8});
  for (base::Duration time = 10s; time <= 30s; time += 5s) {
    RunTo(time);
    ASSERT_TRUE(elector_->is_leader());
    Declaration(7);
  }
  EXPECT_EQ(elector_->leader(), Peer(7));
  TakeLog();
  RunTo(54s);
  EXPECT_EQ(TakeLog(), (Log{"36000 reach"}));
}

TEST_F(ElectorTest, ALeaderDoesNotConcedeToARivalThatStepsDownEachTime) {
  StartLeading({7});
  for (base::Duration time = 10s; time <= 5min; time += 11s) {
    RunTo(time);
    Declaration(7);
    ASSERT_TRUE(elector_->is_leader());
  }
}

TEST_F(ElectorTest, ALeaderThatHasResignedStaysSilentUntilItHearsItsSuccessor) {
  StartLeading({7});
  ASSERT_TRUE(elector_->Resign());
  RunTo(1h);
  EXPECT_FALSE(elector_->OfferLeadership());
  Declaration(7);
  EXPECT_EQ(TakeLog(), (Log{"6000 declaration", "6000 proposal", "3600000 lost"}));
}

TEST_F(ElectorTest, ASmallerPkiIdDoesNotWinBackWhatItHasOfferedWhileItIsBehind) {
  Add(3);
  StartFollowing(3);
  Proposal(3);
  own_height_ = 2;
  for (base::Duration time = 20s; time <= 6min; time += 5s) {
    RunTo(time);
    ASSERT_TRUE(elector_->is_leader());
    Declaration(3);
    if (time == 5min) Add(3, own_height_);
  }
  EXPECT_FALSE(elector_->is_leader());
}

TEST_F(ElectorTest, TheProposalOfALeaderThatHasRestartedIsNoOffer) {
  Add(3);
  StartFollowing(3);
  RunTo(2s);
  Proposal(3);
  RunTo(20s);
  ASSERT_TRUE(elector_->is_leader());
  Declaration(3);
  EXPECT_FALSE(elector_->is_leader());
}

TEST_F(ElectorTest, AnOfferCanBeWithdrawn) {
  StartLeading({7});
  ASSERT_TRUE(elector_->OfferLeadership());
  elector_->WithdrawOffer();
  Declaration(7);
  EXPECT_TRUE(elector_->is_leader());
}

}  // namespace
}  // namespace grapevine::election
