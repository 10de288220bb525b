// Elections without rivals, and while a large message delays a peer's declaration.
#include <gtest/gtest.h>

#include "election/elector_world.h"

namespace grapevine::election {
namespace {

TEST_F(ElectorTest, ALoneLeaderNeitherStandsAsideNorOffers) {
  StartElector();
  elector_->SetStandsAside(true);
  RunTo(6s);
  ASSERT_TRUE(elector_->is_leader());
  TakeLog();
  EXPECT_FALSE(elector_->Resign());
  elector_->WithdrawOffer();
  EXPECT_TRUE(TakeLog().empty());
}

TEST_F(ElectorTest, ANewPeerWaitsForARivalsLargeMessageForAQuarterOfAnHour) {
  Add(7);
  is_arriving_ = true;
  StartElector();
  RunTo(14min);
  EXPECT_FALSE(elector_->is_leader());
  RunTo(16min);
  EXPECT_TRUE(elector_->is_leader());
}

TEST_F(ElectorTest, AFailedProbeDoesNotCountIfTheLeaderHasBegunToSend) {
  Add(3);
  reachable_ = false;
  StartFollowing(3);
  RunTo(ElectionConfig().late_declaration() + 1ms);
  is_arriving_ = true;
  RunTo(20s);
  EXPECT_EQ(TakeLog(), std::vector<std::string>{"6000 reach"});
}

}  // namespace
}  // namespace grapevine::election
