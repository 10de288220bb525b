// Small strict scenarios, each with a fault that Fabric's peer survives.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "scenario/reader.h"
#include "scenario/run.h"

namespace grapevine::scenario {
namespace {

// Returns the figures that are too high, and then the first broken guarantee.
std::string StrictFailures(const std::string& text) {
  const auto scenario = ReadScenario("strict: true\norderers: 1\n" + text, "test.yaml");
  if (!scenario) return scenario.error().message;
  const Outcome outcome = scenario::Run(*scenario, 1);
  std::string failures;
  for (const Violation& violation : outcome.violations) failures += violation.expectation.figure + ";";
  return outcome.broken_guarantees.empty() ? failures : failures + outcome.broken_guarantees.front().text;
}

// The Fabric peer is peer0.
constexpr char kShortOrdererLoss[] = R"(
blocks: {count: 8, size: 100 B}
patience: 30s
events: [{at: 2s, link: {from: peer0.org1, to: orderers, connects: no}, for: 4s}, {at: 2.5s, reset: orderers}])";

TEST(BesideFabric, TheStandbyStrandsNoLeader) {
  EXPECT_EQ(
      StrictFailures(std::string("organizations: {org1: {peers: 2, fabric: 1, leader: fabric}}") + kShortOrdererLoss),
      "");
}

TEST(BesideFabric, ASecondLeaderThatPushesStrandsOnlyFabric3) {
  const auto run = [](int version, bool pushes) {
    return StrictFailures(
        fmt::format("organizations: {{org1: {{peers: 2, fabric: 1, fabricVersion: {}, supply: orderers, "
                    "peerCore: {{peer1: {{peer.deliveryclient.blockGossipEnabled: {}}}}}}}}}{}",
                    version, pushes, kShortOrdererLoss));
  };
  EXPECT_EQ(run(3, true), "stranded;");
  EXPECT_EQ(run(3, false), "");
  EXPECT_EQ(run(2, true), "");
}

TEST(BesideFabric, ABurstStrandsNoFollower) {
  EXPECT_EQ(StrictFailures(R"(
organizations:
  org1:
    peers: 2
    fabric: 1
    core: {peer.gossip.useLeaderElection: false, peer.gossip.state.enabled: false}
    peerCore: {peer1: {peer.gossip.orgLeader: true}}
blocks: {count: 40, every: 100ms, size: 100 B}
patience: 30s
events: [{at: 0s, stop: orderers, for: 5s}])"),
            "");
}

TEST(BesideFabric, AWithdrawnPeerAcknowledgesPrivateData) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: {peers: 2, fabric: 1, supply: orderers}}
applications: {calls: privateTransfer, requiredPeerCount: 1, every: 3s, for: 55s, slow: 0%, hasty: 0%}
blocks: {count: 30, every: 100ms, size: 100 B}
events: [{at: 0s, link: {from: peer1.org1, to: orderers, connects: no}, for: 55s}, {at: 0.1s, reset: orderers}])"),
            "");
}

TEST(StrictApplications, APartitionLeavesPrivateStatesWhole) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: [privateTransfer, privateList], every: 2s, for: 20s, slow: 0%, hasty: 0%}
blocks: 0
events: [{at: 2s, cut: org1, from: org2, for: 20s}])"),
            "");
}

TEST(StrictApplications, AMissedDeadlineDoesNotEndTheChaincode) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: 1}
applications: {calls: balance, every: 500ms, for: 8s, slow: 99%, hasty: 50%}
blocks: 0)"),
            "");
}

TEST(StrictApplications, ANewPeerIsFirstReadyNearTheEndOfTheChain) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: {peers: 1, supply: orderers}, org2: {peers: 1, supply: orderers}}
links: [{between: [org2, orderers], bandwidth: 100 kbit/s}]
applications: {calls: balance, for: 1s, slow: 0%, hasty: 0%}
blocks: {count: 60, every: 10ms, size: 4 kB}
events: [{at: 1s, join: org2}])"),
            "");
}

TEST(StrictApplications, APeerFarBehindItsSiblingIsNotReady) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: {peers: 2, supply: orderers}}
links: [{between: [peer1.org1, orderers], bandwidth: 100 kbit/s}]
applications: {calls: balance, for: 1s, slow: 0%, hasty: 0%}
blocks: {count: 60, every: 10ms, size: 20 kB})"),
            "");
}

TEST(StrictApplications, TheChaincodeCrashesAndIsUpgradedWithANewMember) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: [privateTransfer, privateList], collection: org1, every: 5s, slow: 50%, hasty: 0%}
blocks: 0
events: [{at: 5s, crashChaincode: org1, for: 5s}, {at: 20s, upgrade: mychannel, admit: org2}])"),
            "");
}

// The new ledger waits for the lost value, as the earlier one has.
TEST(StrictApplications, APeerThatHasLostItsVolumeAnswersNothingFromThePast) {
  EXPECT_EQ(StrictFailures(R"(
organizations: {org1: {peers: 1, supply: orderers, core: {peer.gossip.pvtData.pullRetryThreshold: 8s}}}
applications: {calls: [transfer, balance, height], every: 1s, for: 35s, slow: 0%, hasty: 0%}
blocks: 0
events: [{at: 1s, losePrivate: mychannel}, {at: 15s, lostVolume: org1, for: 1s}])"),
            "");
}

// Only valid transactions prolong a wait, and the bank has few keys. With this seed, both sides keep finding keys that
// no waiting block has written.
TEST(StrictApplications, NoQueryFailsInAPartitionOfSeveralThresholds) {
  const auto scenario = ReadScenario(R"(
strict: true
orderers: 1
organizations:
  org1: {peers: 1, core: {peer.gossip.pvtData.pullRetryThreshold: 20s}}
  org2: {peers: 1, core: {peer.gossip.pvtData.pullRetryThreshold: 20s}}
applications: {calls: [privateTransfer, purge, privateList], every: 2s, for: 55s, slow: 0%, hasty: 0%}
blocks: 0
events: [{at: 2s, cut: org1, from: org2, for: 50s}])",
                                     "test.yaml");
  const Outcome outcome = scenario::Run(scenario.value(), 3);
  EXPECT_TRUE(outcome.violations.empty());
  for (const Remark& call : outcome.failed_calls) EXPECT_TRUE(call.text.starts_with("CommitStatus")) << call.text;
}

}  // namespace
}  // namespace grapevine::scenario
