// Views heal, whatever other organisations have configured (docs/protocol/membership.md).
#include <gtest/gtest.h>

#include <string>

#include "scenario/reader.h"
#include "scenario/run.h"
#include "scenario/stage.h"

namespace grapevine::scenario {
namespace {

Scenario IdleScenario(const std::string& text) {
  return ReadScenario("orderers: 1\nblocks: 0\n" + text, "test.yaml").value();
}

void ExpectHealthy(const std::string& text, std::uint64_t seed = 1) {
  const Outcome outcome = scenario::Run(IdleScenario(text), seed);
  for (const Violation& violation : outcome.violations) {
    const FigureKind& kind = *FindFigure(violation.expectation.figure);
    ADD_FAILURE() << kind.name << " is " << FigureText(kind.unit, violation.found) << " with seed " << seed;
  }
}

TEST(Healing, APeerWithALongIntervalStaysAliveAtFabricsPeers) {
  ExpectHealthy(R"(
organizations:
  slow: {peers: 1, core: {peer.gossip.aliveTimeInterval: 45s}}
  fabric: {peers: 1, gossip: fabric, core: {peer.gossip.pullPeerNum: 1, peer.gossip.pullInterval: 20s}}
  others: 4
duration: 2m
expect: {falseDeaths: 0})");
}

TEST(Healing, APeerWithAShortTimeoutKeepsSeeingPeersWithTheDefaults) {
  ExpectHealthy(R"(
organizations: {fast: {peers: 1, core: {peer.gossip.aliveTimeInterval: 1s}}, a: 1, b: 1, c: 1, d: 2}
duration: 2m
expect: {falseDeaths: 0})");
}

TEST(Healing, APartitionOutlastsTheAnchorsWithLivingMembersOnBothSides) {
  ExpectHealthy(R"(
organizations: {a: 3, b: 3}
events: [{at: 0s, stop: [peer0.a, peer0.b]}, {at: 10s, cut: a, for: 15m}]
expect: {recovery: 1m})");
}

// The others hear of the far peer through its siblings, and their dials fail while its own are under way.
TEST(Healing, AFarPeerBehindAFirewallStaysAliveWhileItConnects) {
  for (const std::uint64_t seed : {12U, 26U, 48U}) {
    ExpectHealthy(R"(
organizations: {org1: 3, org2: 3, org3: 1, org4: 2}
links: [{from: [org2, org3, org4], to: org1, connects: no}]
lines: [{site: peer2.org1, bandwidth: 100 Mbit/s, latency: 600ms, idleTimeout: 30s}]
duration: 30s
expect: {falseDeaths: 0})",
                  seed);
  }
}

TEST(Healing, APeerThatWasUnjoinedWhileItWasStoppedIsDroppedUntilItJoinsAgain) {
  constexpr MachineIndex kLeaver = 1;
  const Scenario scenario =
      IdleScenario("organizations: {a: 1, b: {peers: 1, gossip: fabric}}\nchannels: {one: [a, b], two: [a, b]}");
  Stage stage(scenario, 1);
  const auto listed_later = [&](const std::string& channel) {
    stage.world().scheduler().RunFor(15s);
    return stage.machines().back().peer->gossip().PeersOfChannel(channel).size();
  };
  stage.StartAll();
  ASSERT_EQ(listed_later("one"), 1U);
  stage.Stop(kLeaver);
  stage.SetJoined(kLeaver, "one", false);
  stage.Start(kLeaver);
  EXPECT_EQ(listed_later("one"), 0U);
  EXPECT_EQ(listed_later("two"), 1U);
  stage.SetJoined(kLeaver, "one", true);
  EXPECT_EQ(listed_later("one"), 1U);
}

}  // namespace
}  // namespace grapevine::scenario
