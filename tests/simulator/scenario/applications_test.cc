// Small networks with applications, each with one fault that must not reach the clients of healthy peers.
#include <gtest/gtest.h>

#include "scenario/reader.h"
#include "scenario/run.h"

namespace grapevine::scenario {
namespace {

Outcome ExpectGuarantees(const std::string& text) {
  const auto scenario = ReadScenario(text.contains("blocks:") ? text : text + "\nblocks: 0", "test.yaml");
  if (!scenario) {
    ADD_FAILURE() << scenario.error().message;
    return {};
  }
  Outcome outcome = scenario::Run(*scenario, 1);
  for (const Violation& violation : outcome.violations) {
    ADD_FAILURE() << violation.expectation.figure << " is " << violation.found.value;
  }
  for (const Remark& call : outcome.broken_guarantees) {
    ADD_FAILURE() << FigureText(Unit::kTime, call.time.count()) << " " << call.machine << " " << call.text;
  }
  EXPECT_GT(outcome.figures["calls"].value, outcome.figures["failedCalls"].value + 10);
  return outcome;
}

TEST(ScenarioApplications, ReportsTheSameFailedCallsForTheSameSeed) {
  const std::string text = R"(
organizations: {org1: 1, org2: 1}
applications: {for: 10s}
events: [{at: 5s, crash: org2, for: 3s}])";
  const Outcome first = ExpectGuarantees(text);
  const Outcome second = ExpectGuarantees(text);
  ASSERT_FALSE(first.failed_calls.empty());
  EXPECT_EQ(std::ssize(first.failed_calls), first.figures.at("failedCalls").value);
  ASSERT_EQ(first.failed_calls.size(), second.failed_calls.size());
  EXPECT_EQ(first.failed_calls.back().time, second.failed_calls.back().time);
  EXPECT_EQ(first.figures.at("bytes").value, second.figures.at("bytes").value);
}

TEST(ScenarioApplications, ARepeatReplacesTheCancelledProposalAtAnotherEndorser) {
  ExpectGuarantees(R"(
organizations: {org1: {peers: 1, supply: orderers}, org2: {peers: 1, supply: orderers}}
applications: {calls: open, every: 300ms, for: 8s, slow: 99%, hasty: 99%}
events: [{at: 0s, lag: peer0.org2, by: 100ms, for: 8s}])");
}

TEST(ScenarioApplications, ABrokenGuaranteeFailsTheRun) {
  const char* const text = "organizations: {org1: 1}\napplications: {calls: open, for: 3s, within: 1ms}\nblocks: 0";
  webui::Record record({.title = "test"});
  const Outcome outcome = scenario::Run(ReadScenario(text, "test.yaml").value(), 1, {.record = &record});
  EXPECT_TRUE(record.ToJson().contains("it must succeed within 1 ms"));
  ASSERT_EQ(outcome.violations.size(), 1U);
  EXPECT_EQ(outcome.violations.front().expectation.figure, "unprovokedFailures");
  EXPECT_FALSE(outcome.broken_guarantees.empty());
}

TEST(ScenarioRecord, HasTheElectionOfANewLeader) {
  const char* const text = "organizations: {org1: 2}\nevents: [{at: 1s, powerLoss: leader.org1}]";
  webui::Record record({.title = "test"});
  (void)scenario::Run(ReadScenario(text, "test.yaml").value(), 1, {.record = &record});
  EXPECT_TRUE(record.ToJson().contains("Elected as a leader"));
}

// The damaged peer is gone before it has compared hashes itself, which Fabric's peer never does.
TEST(ScenarioApplications, ADamagedPeerDoesNotStopItsSibling) {
  ExpectGuarantees(R"(
organizations: {org1: 2}
applications: {calls: balance, for: 60s, slow: 0%, hasty: 0%}
events:
  - {at: 1s, damage: peer1.org1}
  - {at: 29s, lag: peer1.org1, by: 1s}
  - {at: 30s, configure: mychannel}
  - {at: 41s, stop: peer1.org1})");
}

TEST(ScenarioApplications, OnlyTheClientsOfADamagedMinorityAreRefused) {
  const Outcome outcome = ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1, org3: 1}
applications: {calls: open, every: 3s, for: 50s, slow: 0%, hasty: 0%}
events: [{at: 1s, damage: org3}])");
  ASSERT_FALSE(outcome.failed_calls.empty());
  EXPECT_GT(outcome.failed_calls.back().time, 40s);
}

// The peer's GOAWAY leaves together with its overdue messages.
TEST(ScenarioApplications, AHungPeerDrainsWhenItResumes) {
  ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: open, every: 300ms, for: 20s}
events: [{at: 1s, freeze: org2, for: 17s}, {at: 11s, drain: org2, for: 25s}])");
}

TEST(ScenarioApplications, AHungEndorserDoesNotStopReads) {
  ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: [open, balance], every: 100ms, for: 6s, size: 1 MB, slow: 0%, hasty: 0%, within: 1s}
events: [{at: 0s, freeze: org2, for: 15s}])");
}

TEST(ScenarioApplications, ADefinitionThatAwaitsValidationStopsOnlyCallsOfChangedCollections) {
  for (const char* rest : {"balance, collection: org1}\nevents: [{at: 4s, upgrade: mychannel, admit: org2},",
                           "privateBalance}\nevents: [{at: 4s, upgrade: mychannel},"}) {
    const Outcome outcome = ExpectGuarantees(std::string(R"(
strict: true
organizations: {org1: {peers: 1, supply: packaged}, org2: {peers: 1, supply: packaged}}
applications: {for: 12s, slow: 0%, hasty: 0%, calls: )") +
                                             rest + " {at: 1s, lag: peer0.org1, by: 5s, for: 10s}]");
    EXPECT_EQ(outcome.figures.at("failedCalls").value, 0) << rest;
  }
}

TEST(ScenarioApplications, ALostPrivateValueDoesNotStopRanges) {
  ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: [privateTransfer, privateList], for: 15s, slow: 0%, hasty: 0%}
events: [{at: 5s, losePrivate: mychannel}])");
}

TEST(ScenarioApplications, ALaggingEndorserDoesNotDelayEndorsements) {
  ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: open, for: 10s, slow: 0%, hasty: 0%, within: 1500ms}
events: [{at: 0s, lag: org2, by: 3s, for: 12s}])");
}

TEST(ScenarioApplications, PeersServeWhileBlocksComeFasterThanTheyValidate) {
  ExpectGuarantees(R"(
organizations: {org1: 2}
applications: {calls: balance, every: 200ms, for: 25s, slow: 0%, hasty: 0%}
blocks: {count: 125, every: 200ms, size: 100 B}
events: [{at: 0s, lag: all, by: 5s, for: 25s}])");
}

TEST(ScenarioApplications, ARepeatedProposalCommitsOneWholeExecution) {
  ExpectGuarantees(R"(
organizations: {org1: 1}
applications: {calls: transfer, every: 2s, for: 50s, slow: 99%, hasty: 99%})");
}

TEST(ScenarioApplications, EvaluationsStayInAnOrganizationThatIsBehind) {
  ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: [privateTransfer, privateList, balance], collection: org1, for: 20s, slow: 0%, hasty: 0%}
blocks: {count: 20, size: 100 B}
events: [{at: 5s, lag: org1, by: 2s, for: 15s}])");
}

TEST(ScenarioApplications, NoOtherOrganizationAnswersPrivateCallsWhileTheChaincodeIsDown) {
  const Outcome outcome = ExpectGuarantees(R"(
organizations: {org1: 1, org2: 1}
applications: {calls: [privateTransfer, privateList], for: 20s, slow: 0%, hasty: 0%}
events: [{at: 8s, crashChaincode: org1, for: 6s}])");
  const auto is_discarded = [](const auto& call) { return call.text.contains("is discarded"); };
  EXPECT_TRUE(std::ranges::any_of(outcome.failed_calls, is_discarded));
}

TEST(ScenarioApplications, AKeyLevelPolicyProlongsAPrivateValue) {
  ExpectGuarantees(R"(
organizations: {org1: 1}
applications: {calls: [privateTransfer, privateProtect, privateList], blockToLive: 3, for: 40s, slow: 0%, hasty: 0%})");
}

TEST(ScenarioApplications, APurgeDoesNotShowWithinAnInvocation) {
  ExpectGuarantees(R"(
organizations: {org1: 1}
applications: {calls: [privateTransfer, purge, privateList], every: 200ms, for: 12s, slow: 50%, hasty: 0%})");
}

TEST(ScenarioApplications, AFalseHeightOfASiblingDoesNotKeepARestartedPeerUnready) {
  ExpectGuarantees(R"(
organizations: {org1: {peers: 1, supply: orderers}}
applications: {calls: height, every: 2s, for: 80s, slow: 0%, hasty: 0%}
events: [{at: 1s, crash: peer0.org1, for: 3s}, {at: 2s, hostile: 1, for: 80s}])");
}

// The orderers stop, so that only the second channel has blocks that wait for validation.
TEST(ScenarioApplications, JoiningAChannelDoesNotAffectAnother) {
  ExpectGuarantees(R"(
organizations: {org1: 1, org2: {peers: 1, supply: orderers}}
channels: {first: [org1, org2], second: org2}
applications: {calls: open, every: 2s, for: 55s, slow: 0%, hasty: 0%}
blocks: {count: 50, every: 100ms, size: 100 B}
events:
  - {at: 0s, leave: org2, channel: second, for: 10s}
  - {at: 10s, lag: org2, by: 20s, for: 45s}
  - {at: 10.1s, stop: orderers, for: 50s})");
}

}  // namespace
}  // namespace grapevine::scenario
