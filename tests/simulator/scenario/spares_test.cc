// The swarm's check of networks with a spare for everything.
#include "scenario/spares.h"

#include <gtest/gtest.h>

#include "scenario/reader.h"

namespace grapevine::scenario {
namespace {

TEST(SpareCheck, CountsLateFailuresAtHealthyPeersInEveryDrawnNetwork) {
  ClientHistory history;
  history.members = {"org1", "org2"};
  history.acknowledgements = 1;
  history.blocks.resize(1);
  history.faults = {{.machine = "peer1.org2", .from = 10s}};
  const base::Status late{.code = base::StatusCode::kDeadlineExceeded, .message = {}, .details = {}};
  history.calls = {{.peer = "peer0.org1", .started = 12s, .ended = 17s, .status = late},
                   {.peer = "peer1.org2", .started = 13s, .ended = 18s, .status = late},
                   {.peer = "peer0.org2", .started = 13s, .ended = 18s, .status = late}};
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario scenario = ReadScenario(DrawSpares(seed), "swarm").value();
    const auto broken = CheckSpares(scenario, history);
    ASSERT_EQ(broken.size(), 1U) << "seed " << seed;
    EXPECT_EQ(broken.front().peer, "peer0.org2");
    scenario.organizations.back().peers = 1;
    EXPECT_TRUE(CheckSpares(scenario, history).empty()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace grapevine::scenario
