// Networks and faults that chance makes: no promise is broken meanwhile, and all is well afterwards.
#include "scenario/swarm.h"

#include <gtest/gtest.h>

#include <set>
#include <span>

#include "config/source.h"
#include "scenario/library.h"
#include "scenario/reader.h"
#include "scenario/run.h"
#include "scenario/settings.h"
#include "scenario/spares.h"
#include "support/seeds.h"

namespace grapevine::scenario {
namespace {

constexpr std::size_t kSeeds = 200;
constexpr std::size_t kParts = 4;             // run side by side
constexpr std::size_t kApplicationSeeds = 2;  // Each part runs so many, because real signatures are slow.

void ExpectSwarmIsWell(const Scenario& scenario, std::uint64_t seed) {
  const Outcome outcome = scenario::Run(scenario, seed);
  for (const Violation& violation : outcome.violations) {
    const FigureKind& kind = *FindFigure(violation.expectation.figure);
    ADD_FAILURE() << kind.name << " is " << FigureText(kind.unit, violation.found) << " at " << violation.found.where;
  }
}

class SwarmTest : public ::testing::TestWithParam<std::size_t> {};

TEST_P(SwarmTest, IsWellAfterAnyFaults) {
  std::size_t with_applications = 0;
  for (const std::uint64_t seed : testing::Seeds(testing::Quick() ? kParts : kSeeds)) {
    if (seed % kParts != GetParam()) continue;
    SCOPED_TRACE(::testing::Message() << "grapevine simulate swarm --seed " << seed);
    const auto scenario = ReadScenario(DrawSwarm(seed), "swarm");
    ASSERT_TRUE(scenario) << scenario.error().message;
    if (IsConsortiumSeed(seed) || (IsApplicationSeed(seed) && ++with_applications > kApplicationSeeds)) continue;
    ExpectSwarmIsWell(*scenario, seed);
  }
}

INSTANTIATE_TEST_SUITE_P(Part, SwarmTest, ::testing::Range<std::size_t>(0, kParts));

// Consortia take seconds each, so most are left to scripts/swarm.sh.
TEST(Swarm, ConsortiaAreWellAfterAnyFaults) {
  constexpr std::uint64_t kConsortia[] = {20, 30, 70};  // They have 7, 11 and 39 organisations.
  for (const std::uint64_t seed : std::span(kConsortia).first(testing::Quick() ? 1 : std::size(kConsortia))) {
    SCOPED_TRACE(::testing::Message() << "grapevine simulate swarm --seed " << seed);
    ExpectSwarmIsWell(ReadScenario(DrawSwarm(seed), "swarm").value(), seed);
  }
}

// Whatever the seed is: a network that can be, and the same one again.
TEST(Swarm, DrawsScenarios) {
  for (std::uint64_t seed = 1; seed <= (testing::Quick() ? 400U : 2000U); ++seed) {
    const std::string text = DrawSwarm(seed);
    const auto scenario = ReadScenario(text, "swarm");
    ASSERT_TRUE(scenario) << "seed " << seed << ": " << scenario.error().message << "\n" << text;
    ASSERT_EQ(text, DrawSwarm(seed));
  }
}

TEST(Swarm, AtLeastHalfOfItsOrganizationsAreNewInstallations) {
  int balance = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario scenario = ReadScenario(DrawSwarm(seed), "swarm").value();
    for (const Organization& one : scenario.organizations) {
      if (!one.name.starts_with("gone")) balance += one.supply == Supply::kPackaged ? 1 : -1;
    }
  }
  EXPECT_GE(balance, 0);
}

TEST(Swarm, ANewInstallationHasThePackagedKeys) {
  const Scenario scenario = ReadScenario("organizations: {org1: {supply: packaged}}", "").value();
  EXPECT_EQ(scenario.organizations.front().core, config::ReadCoreYaml(std::string(PackagedCoreYaml())).value());
  EXPECT_TRUE(UnmodelledKeys(scenario).empty());
}

TEST(Swarm, ARetiredKeyIsOnlyAWarning) {
  const Scenario scenario =
      ReadScenario("organizations: {org1: {core: {grapevine: {compatibility: '0.7'}}}}", "").value();
  ASSERT_EQ(scenario.warnings.size(), 1U);
  EXPECT_TRUE(scenario.warnings.front().contains("is retired")) << scenario.warnings.front();
}

TEST(Swarm, SomeNetworksWithSparesAndWithoutHaveOneKindOfCall) {
  std::set<bool> found;
  for (std::uint64_t seed = 1; seed <= 600 && found.size() < 2; ++seed) {
    if (!IsApplicationSeed(seed)) continue;
    if (ReadScenario(DrawSwarm(seed), "swarm")->applications.calls.size() == 1) found.insert(IsSpareSeed(seed));
  }
  EXPECT_EQ(found.size(), 2U);
}

TEST(Swarm, AHealthyPeerThatWaitsTooLongFailsTheRun) {
  const auto scenario = ReadScenario(R"(
organizations: {org1: 2}
blocks: {count: 20, size: 1 kB}
events: [{at: 2s, powerLoss: leader.org1}]
expect: {followerWait: 3s})",
                                     "");
  const Outcome outcome = scenario::Run(scenario.value(), 1);
  ASSERT_EQ(outcome.violations.size(), 1U);
  EXPECT_EQ(outcome.violations.front().expectation.figure, "followerWait");
}

}  // namespace
}  // namespace grapevine::scenario
