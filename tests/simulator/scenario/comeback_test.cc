// A peer that comes back is used again within two seconds, and the swarm's check of that.
#include "scenario/comeback.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "scenario/reader.h"
#include "scenario/run.h"
#include "support/seeds.h"

namespace grapevine::scenario {
namespace {

// Each private write of these two peers needs the other one.
Scenario PairWithFault(const std::string& organizations, const std::string& fault, int second = 2) {
  const std::string text = fmt::format(
      "strict: true\nblocks: 0\norganizations: {{{}}}\nevents: [{{at: {}s, {}}}]\n"
      "applications: {{calls: [privateTransfer], requiredPeerCount: 1, every: 1s, for: {}s, slow: 0%, hasty: 0%}}",
      organizations, second, fault, second + 8);
  return ReadScenario(text, "test.yaml").value();
}

// The second peer has a fault at 2 s and a new stream at 5 s. Writes of the first one fail every second until 9 s.
ClientHistory HistoryOfFailedWrites() {
  ClientHistory history;
  history.members = {"org1"};
  history.acknowledgements = 1;
  history.peers = {{"peer0.org1", {}}, {"peer1.org1", {}}};
  history.faults = {{.machine = "peer1.org1", .from = 2s}};
  history.streams = {{1s, "peer0.org1", "peer1.org1"}, {5s, "peer1.org1", "peer0.org1"}};
  for (base::Duration time = 1s; time <= 9s; time += 1s) {
    history.calls.push_back({.method = ClientCall::Method::kEndorse,
                             .peer = "peer0.org1",
                             .operation = {.function = Operation::Function::kTransfer, .first = "p0", .second = "p1"},
                             .started = time,
                             .ended = time,
                             .status = {.code = base::StatusCode::kAborted, .message = {}, .details = {}}});
  }
  return history;
}

TEST(ComebackCheck, CountsFromTwoSecondsAfterTheNewStream) {
  const Scenario scenario = PairWithFault("org1: 2", "move: peer1.org1, for: 1s");
  ClientHistory history = HistoryOfFailedWrites();
  EXPECT_EQ(CheckComeback(scenario, history).size(), 2U);
  history.streams.pop_back();
  EXPECT_EQ(CheckComeback(scenario, history).size(), 0U);
}

TEST(ComebackCheck, CountsFromTheReturnOfAProxyThatHasRestarted) {
  const ClientHistory history = HistoryOfFailedWrites();
  EXPECT_EQ(CheckComeback(PairWithFault("org1: 2", "refuse: all, for: 1.5s"), history).size(), 6U);
  EXPECT_EQ(CheckComeback(PairWithFault("org1: 2", "refuse: peer1.org1, for: 2s"), history).size(), 2U);
}

void ExpectComebackIsWell(const Scenario& scenario, std::uint64_t seed) {
  const Outcome outcome = scenario::Run(scenario, seed);
  for (const Violation& violation : outcome.violations) {
    ADD_FAILURE() << "seed " << seed << ": " << violation.expectation.figure << " at " << violation.found.where;
  }
  for (const Remark& call : outcome.broken_guarantees) ADD_FAILURE() << call.text;
}

// One of the two peers has opened the stream that the move leaves behind.
TEST(Comeback, APeerThatHasMovedGetsPushesOnItsNewStream) {
  for (const char* fault : {"move: peer0.org1, for: 1s", "move: peer0.org2, for: 1s"}) {
    SCOPED_TRACE(fault);
    ExpectComebackIsWell(PairWithFault("org1: 1, org2: 1", fault), testing::Seeds(1).front());
  }
}

// Calls keep the connection to the earlier machine busy, and pings would end it only after 80 s.
TEST(Comeback, TheGatewayReachesTheOnlyEndorserSoonAfterItHasMoved) {
  const auto scenario = ReadScenario(
      "organizations: {org1: 1, org2: 1}\nblocks: 1\nevents: [{at: 5s, move: peer0.org2, for: 1s}]\n"
      "applications: {every: 500ms, for: 20s, slow: 0%, hasty: 0%, calls: [open]}",
      "");
  const std::uint64_t seed = testing::Seeds(1).front();
  const Outcome outcome = scenario::Run(scenario.value(), seed);
  const auto is_of_org1 = [](const Remark& call) { return call.text.contains(" by org1"); };
  EXPECT_TRUE(std::ranges::any_of(outcome.failed_calls, is_of_org1)) << "seed " << seed;
  for (const Remark& call : outcome.failed_calls) {
    EXPECT_FALSE(is_of_org1(call) && call.time > 25s) << "seed " << seed << ": " << call.text;
  }
}

// The moved peer's sibling goes on relaying its alive messages, so the peer behind the firewall never misses one.
TEST(Comeback, APeerThatCannotBeDialledReplacesItsStreamToAMovedMember) {
  const auto scenario = ReadScenario(
      "strict: true\norganizations: {org1: 1, org2: 2}\nlinks: [{from: org2, to: org1, connects: no}]\nblocks: 1\n"
      "events: [{at: 5s, move: peer1.org2, for: 700ms}]\nduration: 2m\nexpect: {unprovokedDeaths: 0}",
      "");
  ExpectComebackIsWell(scenario.value(), testing::Seeds(1).front());
}

// A Fabric peer depends on the heartbeats that this stream carries, and pings would notice its loss only after 80 s.
TEST(Comeback, ASwallowedStreamToAForeignMemberIsReplacedWithinAMinute) {
  const auto scenario = ReadScenario(
      "strict: true\norganizations: {org1: 1, org2: 3}\nlinks: [{from: org2, to: org1, connects: no}]\nblocks: 1\n"
      "events: [{at: 5s, swallow: peer2.org2, for: 1s}]\nduration: 1m",
      "");
  const std::uint64_t seed = testing::Seeds(1).front();
  EXPECT_TRUE(scenario::Run(scenario.value(), seed).recoveries.contains("silent-stream-closed")) << "seed " << seed;
}

TEST(Comeback, ASiblingThatCannotBeDialledReplacesItsStreamToAMovedMember) {
  const auto scenario = ReadScenario(
      "strict: true\norganizations: {org1: 4}\nblocks: 1\nduration: 4m\nexpect: {unprovokedDeaths: 0}\n"
      "links: [{from: [peer0.org1, peer1.org1, peer2.org1], to: peer3.org1, connects: no}]\n"
      "events: [{at: 5s, move: peer1.org1, for: 700ms}]",
      "");
  ExpectComebackIsWell(scenario.value(), testing::Seeds(1).front());
}

// The fault comes when the peers have been running for 15 s, and no longer wait for their first receivers.
TEST(Comeback, NoPrivateWriteFailsAfterTheProxyOfTwoSiblingsHasRestarted) {
  ExpectComebackIsWell(PairWithFault("org1: 2", "refuse: all, for: 1.5s", 12), testing::Seeds(1).front());
}

// Both peers first reach themselves with one seed in four.
TEST(Comeback, PeersThatKnowOnlyTheirBalancerMeet) {
  const auto scenario = ReadScenario("organizations: {org1: {peers: 2, balancer: yes, anchors: []}}\nblocks: 1", "");
  for (const std::uint64_t seed : testing::Seeds(12)) ExpectComebackIsWell(scenario.value(), seed);
}

}  // namespace
}  // namespace grapevine::scenario
