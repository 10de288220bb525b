// A peer recovers by itself from faults of its disk.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "scenario/reader.h"
#include "scenario/run.h"
#include "scenario/stage.h"

namespace grapevine::scenario {
namespace {

TEST(HostFaults, EachHealsByItsOwnPath) {
  for (const auto& [fault, mark] :
       {std::pair("readOnlyStart", "ledger-opened-again"), std::pair("failingStores", "store-written-again"),
        std::pair("lostVolume", "declared-channel-joined")}) {
    SCOPED_TRACE(fault);
    const std::string text = "strict: true\norganizations: {org1: 2}\nblocks: 5\nevents: [{at: 2500ms, for: 12s, " +
                             std::string(fault) + ": peer1.org1}]";
    const Outcome outcome = scenario::Run(ReadScenario(text, "test.yaml").value(), 1);
    for (const Violation& violation : outcome.violations) ADD_FAILURE() << violation.expectation.figure;
    EXPECT_TRUE(outcome.recoveries.contains(mark));
  }
}

// No block comes, so only the supervisor can notice either change.
TEST(HostFaults, AnIdlePeerIsUnreadyWhileAStoreFails) {
  const Scenario given = ReadScenario("organizations: {org1: 1}\napplications: {every: 1s}", "test.yaml").value();
  Stage stage(given, 1);
  stage.StartAll();
  simulation::NodePeer& peer = *stage.machines().back().peer;
  const auto is_ready_after = [&](base::Duration time) {
    stage.world().scheduler().RunFor(time);
    return peer.is_ready();
  };
  ASSERT_TRUE(is_ready_after(1min));
  peer.disk().SetIndexesFailing(true);
  ASSERT_FALSE(peer.private_data().Write({}, true));
  EXPECT_FALSE(is_ready_after(5s));
  peer.disk().SetIndexesFailing(false);
  EXPECT_TRUE(is_ready_after(30s));
}

TEST(HostFaults, ALostVolumeIsRefusedWithPrivateCalls) {
  const auto refused =
      ReadScenario("applications: {every: 1s}\nevents: [{at: 1s, lostVolume: 1, for: 1s}]", "test.yaml");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains("cannot be checked with private calls"));
}

}  // namespace
}  // namespace grapevine::scenario
