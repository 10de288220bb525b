// The serving state of one channel, over time.
#include "node/serving_rule.h"

#include <gtest/gtest.h>

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class ServingRuleTest : public ::testing::Test {
 protected:
  // Updates the rule now and after `time`, and returns the name of the second state.
  std::string After(base::Duration time) {
    rule_.Update(now_, facts_);
    now_ += time;
    return NameOf(rule_.Update(now_, facts_).state);
  }

  base::SteadyTime now_;
  ServingRule rule_{{}, now_};
  ServingFacts facts_{.progress = {.judged = 100, .known = 100}};
};

TEST_F(ServingRuleTest, OrderersAndOrganisationsThatAreDownOnlyDelayTheStart) {
  facts_.unknown_organizations = "Org2MSP";
  facts_.progress.judged = 79;
  EXPECT_EQ(After(1h), "catchingUp");
  facts_.progress.judged = 80;
  EXPECT_EQ(After(9s), "catchingUp");
  EXPECT_EQ(After(1s), "connecting");
  EXPECT_EQ(After(9s), "connecting");
  EXPECT_EQ(After(1s), "serving");
}

TEST_F(ServingRuleTest, KnownHeightsShortenTheStart) {
  facts_.progress.is_compared = true;
  facts_.knows_chaincodes = false;
  EXPECT_EQ(After(1s), "catchingUp");
  EXPECT_EQ(After(1s), "connecting");
  facts_.progress.is_compared = false;
  facts_.knows_chaincodes = true;
  EXPECT_EQ(After(0s), "serving");
}

TEST_F(ServingRuleTest, LoadNeitherEndsServingNorPreventsItsReturn) {
  ASSERT_EQ(After(10s), "serving");
  facts_.progress.known = 10'000;
  facts_.sibling_height = 100;
  EXPECT_EQ(After(1h), "serving");
  facts_.peer_fault = "the disk is full";
  EXPECT_EQ(After(0s), "peerFault");
  facts_.refusal = ServingState::kDisputed;
  EXPECT_EQ(After(0s), "disputed");
  facts_.refusal.reset();
  facts_.peer_fault.clear();
  EXPECT_EQ(After(0s), "serving");
}

TEST_F(ServingRuleTest, OnlyAPeerThatStandsStillBehindASiblingIsStalled) {
  ASSERT_EQ(After(10s), "serving");
  facts_.sibling_height = facts_.progress.known = 1000;
  EXPECT_EQ(After(29s), "serving");
  ++facts_.progress.judged;
  EXPECT_EQ(After(29s), "serving");
  EXPECT_EQ(After(1s), "stalled");
  ++facts_.progress.judged;
  EXPECT_EQ(After(0s), "catchingUp");
  facts_.sibling_height = 0;
  EXPECT_EQ(After(0s), "serving") << "the sibling is gone";
}

}  // namespace
}  // namespace grapevine::node
