// Networks and faults that chance makes: no promise is broken meanwhile, and all is well afterwards.
#include "scenario/swarm.h"

#include <gtest/gtest.h>

#include <span>

#include "scenario/reader.h"
#include "scenario/run.h"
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
  constexpr std::uint64_t kConsortia[] = {20, 40, 70};  // They have 7, 19 and 41 organisations.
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

}  // namespace
}  // namespace grapevine::scenario
