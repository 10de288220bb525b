// Who is asked for endorsements, and who then.
#include "services/gateway/endorsement_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace grapevine::services {
namespace {

using enum Standing;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

// Endorsers 0 and 1 are of the first organisation, 2 and 3 of the second, 4 of the third.
EndorsementPlan TwoOfThree(std::vector<Standing> standings) {
  return EndorsementPlan(std::move(standings), {{0, 1}, {2, 3}, {4}}, {{1, 2}, {0, 1}, {0, 2}});
}

TEST(EndorsementPlan, TakesTheWayInWhichSomebodyHasEndorsedAlready) {
  EndorsementPlan plan = TwoOfThree({kNew, kEndorsed, kNew, kNew, kNew});
  EXPECT_THAT(plan.team(), UnorderedElementsAre(1, 2));
  EXPECT_THAT(plan.Ask(), ElementsAre(2));
  EXPECT_THAT(plan.Ask(), IsEmpty());
  EXPECT_FALSE(plan.is_complete());
  plan.Endorsed(2);
  EXPECT_TRUE(plan.is_complete());
}

TEST(EndorsementPlan, AnotherOfTheSameOrganisationThenAnotherOrganisation) {
  EndorsementPlan plan = TwoOfThree({kEndorsed, kNew, kNew, kNew, kNew});
  EXPECT_THAT(plan.Ask(), ElementsAre(2));
  plan.Failed(2);
  EXPECT_THAT(plan.Ask(), ElementsAre(3));
  plan.Failed(3);
  EXPECT_THAT(plan.Ask(), ElementsAre(4));
  plan.Failed(4);
  EXPECT_THAT(plan.team(), IsEmpty());
  EXPECT_FALSE(plan.is_complete());
}

TEST(EndorsementPlan, WhoeverIsAtWorkIsWaitedForRatherThanSomebodyNewAsked) {
  EndorsementPlan plan(std::vector(4, kNew), {{0}, {1}, {2}, {3}}, {{0, 1}, {1, 2}, {2, 3}});
  EXPECT_THAT(plan.Ask(), UnorderedElementsAre(0, 1));
  plan.Failed(0);
  EXPECT_THAT(plan.Ask(), ElementsAre(2));
  EXPECT_THAT(plan.team(), UnorderedElementsAre(1, 2));
}

TEST(EndorsementPlan, WhoeverCouldNotBeReachedIsTheLastChoice) {
  EXPECT_THAT(TwoOfThree({kEndorsed, kNew, kDoubtful, kNew, kNew}).team(), UnorderedElementsAre(0, 3));
  EXPECT_THAT(TwoOfThree({kEndorsed, kNew, kDoubtful, kDoubtful, kNew}).team(), UnorderedElementsAre(0, 4));
  EXPECT_THAT(TwoOfThree({kEndorsed, kNew, kDoubtful, kFailed, kFailed}).team(), UnorderedElementsAre(0, 2));
}

// Any peer and one particular one: who is both must not take the place of the first.
TEST(EndorsementPlan, GroupsThatOverlap) {
  EndorsementPlan plan({kEndorsed, kNew, kNew}, {{0, 1, 2}, {0}}, {{0, 1}});
  EXPECT_THAT(plan.team(), ElementsAre(1, 0)) << "who fits everywhere comes last";
  plan.Failed(1);
  EXPECT_THAT(plan.team(), ElementsAre(2, 0));
  plan.Failed(2);
  EXPECT_THAT(plan.team(), IsEmpty());
}

TEST(EndorsementPlan, SeveralOfOneGroup) {
  EndorsementPlan plan({kNew, kNew, kNew}, {{0, 1, 2}}, {{0, 0}});
  EXPECT_THAT(plan.Ask(), ElementsAre(0, 1));
  plan.Failed(0);
  EXPECT_THAT(plan.Ask(), ElementsAre(2));
  plan.Failed(1);
  EXPECT_THAT(plan.team(), IsEmpty());
}

}  // namespace
}  // namespace grapevine::services
