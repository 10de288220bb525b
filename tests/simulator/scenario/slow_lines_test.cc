// Whole peers behind a slow line (docs/protocol/slow-links.md). Unless a test says otherwise, its bounds are 1.25 times
// the time and the bytes of one copy.
#include <gtest/gtest.h>

#include <string>

#include "scenario/reader.h"
#include "scenario/run.h"
#include "scenario/stage.h"

namespace grapevine::scenario {
namespace {

Outcome RunAsExpected(const std::string& text) {
  const auto scenario = ReadScenario(text + "\npatience: 10m", "test.yaml");
  EXPECT_TRUE(scenario) << scenario.error().message;
  Outcome outcome = scenario::Run(scenario.value(), 1);
  for (const Violation& violation : outcome.violations) {
    const FigureKind& kind = *FindFigure(violation.expectation.figure);
    ADD_FAILURE() << kind.name << " is " << FigureText(kind.unit, violation.found);
  }
  return outcome;
}

constexpr char kBranchWasAway[] = R"(
organizations: {head: {peers: 2, supply: orderers}, branch: {peers: 1, supply: orderers, core: {peer.gossip.state.enabled: true}}}
events: [{at: 0s, stop: branch, for: 30s}]
)";

TEST(SlowLines, StateTransferBringsEachBlockOnce) {
  RunAsExpected(std::string(kBranchWasAway) + R"(
lines: [{site: branch, bandwidth: 0.5 Mbit/s, latency: 600ms}]
links: [{from: branch, to: orderers, connects: no}]
blocks: {count: 20, size: 250 kB}
expect: {comeBack: 118s, lineBytes: 6.25 MB, falseDeaths: 0})");
}

TEST(SlowLines, ASecondSourceThatIsNoFasterIsCancelled) {
  RunAsExpected(std::string(kBranchWasAway) + R"(
lines: [{site: branch, bandwidth: 0.5 Mbit/s, latency: 20ms}]
links: [{from: branch, to: orderers, connects: no}]
blocks: {count: 1, size: 5 MB}
expect: {comeBack: 100s, lineBytes: 6.25 MB, falseDeaths: 0})");
}

TEST(SlowLines, StateTransferDoesNotFetchWhatTheOrdererIsSending) {
  RunAsExpected(std::string(kBranchWasAway) + R"(
lines: [{site: branch, bandwidth: 0.5 Mbit/s, latency: 20ms}]
blocks: {count: 20, size: 250 kB}
expect: {comeBack: 100s, lineBytes: 6.25 MB, falseDeaths: 0})");
}

// The orderers would need 160 s.
TEST(SlowLines, AFastPeerWinsAgainstASlowOrderer) {
  RunAsExpected(std::string(kBranchWasAway) + R"(
links: [{between: [branch, orderers], bandwidth: 0.25 Mbit/s}]
blocks: {count: 20, size: 250 kB}
expect: {comeBack: 40s})");
}

// The two peers have no third one that could pass alive messages on.
TEST(SlowLines, TheSenderOfALargeBlockStaysAliveAndLeader) {
  RunAsExpected(R"(
organizations: {org1: 2}
links: [{bandwidth: 0.5 Mbit/s, latency: 20ms}]
blocks: {count: 1, size: 4 MB}
expect: {catchUp: 160s, peerBytes: 5 MB, falseDeaths: 0, rivals: 0s})");
}

TEST(SlowLines, RepairBringsEachBlockOnce) {
  RunAsExpected(R"(
organizations: {org1: {peers: 3, core: {peer.gossip.state.enabled: false}}}
lines: [{site: peer2.org1, bandwidth: 0.5 Mbit/s, latency: 20ms}]
blocks: {count: 10, size: 500 kB}
events: [{at: 0s, stop: peer2.org1, for: 40s}]
expect: {comeBack: 100s, lineBytes: 6.25 MB, falseDeaths: 0})");
}

TEST(SlowLines, PushedBlocksCrossTheLineOnce) {
  RunAsExpected(R"(
organizations: {org1: 4}
lines: [{site: peer2.org1, bandwidth: 2 Mbit/s, latency: 20ms}]
blocks: {count: 10, every: 2s, size: 200 kB}
expect: {blockSlowest: 1s, lineBytes: 2.5 MB})");
}

// A peer that depended on repair would have its block after 450 ms at the earliest.
TEST(SlowLines, OneTreeReachesEveryPeerOfALargeOrganization) {
  RunAsExpected(R"(
organizations: {org1: 12}
blocks: {count: 10, every: 200ms, size: 100 kB}
expect: {blockSlowest: 20ms, bytes: 15 MB})");
}

// Blocks leave the window after 0.1 s, before the children of the dead peer can repair.
TEST(SlowLines, AnAnnouncedBlockIsPushedBeforeItLeavesTheWindow) {
  RunAsExpected(R"(
organizations: {org1: {peers: 12, core: {peer.gossip.state.enabled: false}}}
blocks: {count: 60, every: 10ms, size: 70 kB}
events: [{at: 0s, powerLoss: peer5.org1}]
expect: {catchUp: 5s})");
}

TEST(SlowLines, MissedPrivateDataComesOnce) {
  for (const std::string supply : {"orderers", "leader"}) {
    SCOPED_TRACE(supply);
    RunAsExpected("organizations: {org1: {peers: 4, supply: " + supply + R"(}}
privateData: org1
lines: [{site: peer2.org1, bandwidth: 0.5 Mbit/s, latency: 20ms}]
blocks: {count: 17, size: 1 kB, privateSize: 250 kB}
events: [{at: 0s, stop: peer2.org1, for: 40s}]
expect: {recovery: 80s, privateCatchUp: 80s, lineBytes: 5 MB, falseDeaths: 0})");
  }
}

// The comparison of commit hashes asks for the same block.
TEST(SlowLines, ALargePrivateValueOfTheNewestBlockComesOnce) {
  RunAsExpected(R"(
organizations: {org1: {peers: 3, supply: orderers}}
privateData: org1
lines: [{site: peer2.org1, bandwidth: 0.5 Mbit/s, latency: 20ms}]
blocks: {count: 2, every: 15s, size: 100 B, privateSize: 5 MB}
events: [{at: 40s, join: peer2.org1}]
expect: {privateCatchUp: 105s, lineBytes: 6.25 MB})");
}

// Each stream gets less than the lowest rate.
TEST(SlowLines, BftChannelsShareAThinLine) {
  RunAsExpected(R"(
organizations: {org1: {peers: 1, supply: orderers}}
orderers: 4
consensus: BFT
channels: {a: [org1], b: [org1], c: [org1], d: [org1]}
lines: [{site: org1, bandwidth: 100 kbit/s, latency: 20ms}]
blocks: {count: 1, size: 150 kB}
expect: {catchUp: 62s, lineBytes: 0.78 MB})");
}

// No peer can supply the others, so each gets 6 MB from the orderers in the end.
TEST(SlowLines, BlocksThatTheReceiverHasDoNotFillAnUplink) {
  RunAsExpected(R"(
organizations: {org1: 3}
lines:
  - {site: peer0.org1, bandwidth: 16 Mbit/s, upload: 500 kbit/s, latency: 20ms}
  - {site: peer1.org1, bandwidth: 16 Mbit/s, upload: 500 kbit/s, latency: 20ms}
  - {site: peer2.org1, bandwidth: 16 Mbit/s, upload: 500 kbit/s, latency: 20ms}
blocks: {count: 60, every: 2s, size: 100 kB}
expect: {lineBytes: 40 MB})");
}

constexpr char kNoDirectPath[] = R"(
organizations: {org1: {peers: 4, supply: orderers}}
links: [{between: [peer2.org1, peer3.org1], connects: no}]
blocks: 1
duration: 2m
expect: {settled: 3m})";

TEST(SlowLines, EveryFalseDeathIsCounted) {
  const Outcome outcome = RunAsExpected(kNoDirectPath);
  EXPECT_EQ(outcome.figures.at("presumedDead").value, 2);
  EXPECT_GT(outcome.figures.at("falseDeaths").value, 10);
}

TEST(SlowLines, APeerThatOnlyOthersReachIsReportedOnceWithTheReason) {
  struct Lines : StageObserver {
    void Said(MachineIndex /*machine*/, base::LogLevel level, const std::string& line) override {
      if (line.contains("cannot be reached")) ++all;
      if (level == base::LogLevel::kWarn && line.contains("dialling peer3.org1:7051: not reachable")) ++warnings;
    }
    int all = 0;
    int warnings = 0;
  } lines;
  const Scenario scenario = ReadScenario(kNoDirectPath, "test.yaml").value();
  Stage stage(scenario, 1);
  stage.Observe(lines);
  stage.StartAll();
  stage.world().scheduler().RunFor(2min);
  EXPECT_EQ(lines.warnings, 1);
  EXPECT_EQ(lines.all, 6);  // each of the two logs two deaths and the warning
}

TEST(SlowLines, AFarBootstrapPeerIsNotReportedAsSilent) {
  struct Lines : StageObserver {
    void Said(MachineIndex /*machine*/, base::LogLevel /*level*/, const std::string& line) override {
      EXPECT_FALSE(line.contains("no contact")) << line;
      if (line.contains("made for bootstrap")) ++contacts;
    }
    int contacts = 0;
  } lines;
  const Scenario scenario = ReadScenario("{organizations: {org1: 2}, links: [{latency: 600ms}]}", "test.yaml").value();
  Stage stage(scenario, 1);
  stage.Observe(lines);
  stage.StartAll();
  stage.world().scheduler().RunFor(20s);
  EXPECT_GT(lines.contacts, 0);
}

}  // namespace
}  // namespace grapevine::scenario
