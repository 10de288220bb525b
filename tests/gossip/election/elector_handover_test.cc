// Offers, takeovers and the rules for Fabric's peers (docs/protocol/election.md#handing-over).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "election/elector_world.h"

namespace grapevine::election {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(ElectorTest, OnlyASmallerFabricLeaderThatHasNotProposedGetsTwentySeconds) {
  struct Silence {
    int leader;
    bool has_proposed;
    const char* stands;
  };
  fabric_ = {3, 7};
  for (const int peer : {2, 3, 7}) Add(peer);
  for (const Silence& silence : {Silence{3, false, "20000 proposal"}, Silence{3, true, "10000 proposal"},
                                 Silence{7, false, "10000 proposal"}, Silence{2, false, "10000 proposal"}}) {
    StartFollowing(silence.leader);
    if (silence.has_proposed) Proposal(silence.leader);
    RunTo(20s);
    EXPECT_THAT(TakeLog(), Contains(silence.stands)) << silence.leader;
  }
}

TEST_F(ElectorTest, AnOfferToFabricsPeersIsSilentAndEndsWithTheirFirstProposal) {
  fabric_ = {7};
  StartLeading({7});
  Proposal(7);
  RunTo(30s);
  TakeLog();
  ASSERT_TRUE(elector_->OfferLeadership());
  Add(8);
  Proposal(8);
  EXPECT_THAT(TakeLog(), IsEmpty());
  Proposal(7);
  elector_->WithdrawOffer();
  EXPECT_THAT(TakeLog(), ElementsAre("30000 lost"));
  RunTo(61s);
  EXPECT_TRUE(elector_->is_leader()) << "the proposer has never declared itself";
}

TEST_F(ElectorTest, ALeaderThatIsCutOffSaysSoAtOnceAndStepsDownForAnyOtherThatIsNot) {
  StartLeading({7});
  RunTo(7s);
  elector_->SetCutOff(true);
  elector_->SetCutOff(true);
  EXPECT_TRUE(elector_->declares_cut_off());
  elector_->HandleCutOffDeclaration(Peer(7));
  EXPECT_THAT(TakeLog(), ElementsAre("7000 declaration"));
  Declaration(7);
  EXPECT_THAT(TakeLog(), ElementsAre("7000 lost"));
  EXPECT_FALSE(elector_->is_cut_off());
}

TEST_F(ElectorTest, TheOfferToAllFollowersReplacesThatOfALeaderThatIsCutOff) {
  StartLeading({7});
  elector_->SetCutOff(true);
  ASSERT_TRUE(elector_->OfferLeadership());
  EXPECT_FALSE(elector_->declares_cut_off());
}

TEST_F(ElectorTest, ASuccessorKeepsLeadingWhenItsDeclarationCrossesThatOfACutOffLeader) {
  Add(3);
  StartFollowing(3);
  elector_->HandleCutOffDeclaration(Peer(3));
  EXPECT_TRUE(elector_->is_leader_cut_off());
  elector_->TakeOver();
  elector_->HandleCutOffDeclaration(Peer(3));
  EXPECT_TRUE(elector_->is_leader());
  EXPECT_FALSE(elector_->is_leader_cut_off());
  Declaration(3);
  EXPECT_EQ(elector_->leader(), Peer(3)) << "it has reached an orderer in the meantime";
  EXPECT_FALSE(elector_->is_leader_cut_off());
}

TEST_F(ElectorTest, ADeclarationWithdrawsTheLeadersOffer) {
  Add(3);
  StartFollowing(3);
  EXPECT_FALSE(elector_->OfferLeadership());
  Proposal(3);
  EXPECT_TRUE(elector_->is_leader_offering());
  Declaration(3);
  EXPECT_FALSE(elector_->is_leader_offering());
  elector_->TakeOver();
  ASSERT_TRUE(elector_->is_leader());
  Declaration(3);
  EXPECT_EQ(elector_->leader(), Peer(3));
}

TEST_F(ElectorTest, ATakeoverBeginsOneTermWhateverTheFollowerWasWaitingFor) {
  reachable_ = false;
  for (const base::Duration time : {1000ms, 6005ms}) {
    Add(3);
    StartFollowing(3);
    RunTo(time);
    elector_->TakeOver();
    ASSERT_TRUE(elector_->is_leader());
    TakeLog();
    Add(3, 1000);  // The height of the replaced leader does not count.
    elector_->TakeOver();
    RunTo(30s);
    EXPECT_THAT(TakeLog(), ::testing::Each(::testing::EndsWith("declaration")));
  }
}

TEST_F(ElectorTest, APeerThatHasYieldedOfferedOrFallenBehindDoesNotTakeOver) {
  const auto takes_over = [this] {
    elector_->TakeOver();
    return elector_->is_leader();
  };
  StartLeading({7});
  elector_->Yield();
  EXPECT_FALSE(takes_over());
  Declaration(7);
  Add(7, 1000);
  EXPECT_FALSE(takes_over());
  Add(7);
  ASSERT_TRUE(takes_over());
  ASSERT_TRUE(elector_->OfferLeadership());
  Declaration(7);
  EXPECT_FALSE(takes_over());
  elector_->WithdrawOffer();
  EXPECT_TRUE(takes_over());
}

TEST_F(ElectorTest, APeerThatStandsAsideMakesNoProposalAndLeadsLast) {
  Add(3);
  Add(7);
  StartFollowing(3);
  elector_->SetStandsAside(true);
  RunTo(25s);
  EXPECT_THAT(TakeLog(), ElementsAre("6000 reach", "25000 gained", "25000 declaration"));
}

TEST_F(ElectorTest, ALeaderThatStepsDownFarBehindLeadsAgainIfNoOtherPeerStands) {
  StartLeading({});
  Add(7, 1000);
  RunTo(36s);
  EXPECT_THAT(TakeLog(), ElementsAre("11000 lost", "36000 gained", "36000 declaration"));
}

TEST_F(ElectorTest, ACandidateThatFallsFarBehindStillLeadsIfNoOtherPeerStands) {
  Add(3);
  Add(4);
  StartFollowing(3);
  RunTo(11s);
  Add(4, 1000);
  RunTo(25s);
  EXPECT_THAT(TakeLog(), Contains("25000 gained"));
}

TEST_F(ElectorTest, AProposalOfAnotherFollowerIsNoOfferAndDoesNotBringTheLeaderBack) {
  for (const int peer : {3, 4}) Add(peer);
  StartFollowing(4);
  Proposal(3);
  elector_->TakeOver();
  Declaration(3);
  EXPECT_EQ(elector_->leader(), Peer(3));
  view_ = {{3, 1}, {7, 1}};
  RunTo(10100ms);
  Proposal(7);
  RunTo(10500ms);
  EXPECT_TRUE(elector_->is_leader());
}

TEST_F(ElectorTest, AGreaterProposalDoesNotOutbid) {
  for (const int peer : {3, 4, 7}) Add(peer);
  StartFollowing(3);
  RunTo(12s);
  Proposal(7);
  RunTo(15s);
  EXPECT_TRUE(elector_->is_leader());
}

}  // namespace
}  // namespace grapevine::election
