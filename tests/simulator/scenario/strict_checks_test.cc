// The checks of strict runs report what is wrong, and the seeds that have once failed now pass.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "scenario/checkup.h"
#include "scenario/reader.h"
#include "scenario/summary.h"
#include "scenario/verdict.h"
#include "support/paths.h"

namespace grapevine::scenario {
namespace {

using ::testing::HasSubstr;

std::string FindingsText(const Outcome& outcome) {
  std::string text;
  for (const Violation& violation : outcome.violations) text += ViolationText(violation) + "\n";
  for (const Remark& finding : outcome.findings) text += finding.machine + " " + finding.text + "\n";
  return text;
}

Outcome RunOnePeerStrictly(const std::function<void()>& meanwhile) {
  const auto step = [&] {
    meanwhile();
    return false;
  };
  return Run(ReadScenario("strict: true\norganizations: {org1: 1}\nblocks: 2", "").value(), 1, {.stop = step});
}

TEST(StrictChecks, ABrokenInvariantFailsTheRun) {
  const Outcome outcome = RunOnePeerStrictly([sum = 3] { GRAPEVINE_INVARIANT(sum == 2); });
  EXPECT_EQ(outcome.violations.size(), 1U);
  EXPECT_THAT(FindingsText(outcome), HasSubstr("does not hold: sum == 2"));
}

TEST(StrictChecks, ABoundThatIsNotGivenBackFailsTheRun) {
  const Outcome outcome = RunOnePeerStrictly([this] { base::ReportHeld(this, "places", 1); });
  EXPECT_EQ(outcome.violations.size(), 1U);
  EXPECT_THAT(FindingsText(outcome), HasSubstr("holds places"));
}

TEST(StrictChecks, PullDoesNotHideThatPushIsBroken) {
  const Scenario scenario = ReadScenario("organizations: {org1: 2}", "").value();
  Stage stage(scenario, 1);
  InspectionMeter meter(stage);
  const WireCheck blind(stage, meter);  // It does not observe the stage, so it sees no push.
  stage.StartAll();
  stage.world().scheduler().RunFor(30s);
  RunCheckup(stage, blind, meter, [&] {
    stage.world().scheduler().RunFor(1s);
    return true;
  });
  Outcome outcome;
  meter.AddTo(outcome, {});
  EXPECT_EQ(outcome.figures.at("missedPushes").value, 1);
  EXPECT_EQ(outcome.figures.at("leftovers").value, 0);
}

TEST(StrictChecks, TheWireKnowsWhoMayReceiveWhat) {
  const Scenario scenario =
      ReadScenario("organizations: {a: 1, b: 1, c: 1}\norderers: 1\nchannels: {ab: [a, b], bc: [b, c]}", "").value();
  Stage stage(scenario, 1);
  const auto send = [&](MachineIndex to, wire::Content content, const std::string& channel) {
    InspectionMeter meter(stage);
    WireCheck(stage, meter)
        .Sent(1, to, wire::UnsignedEnvelope(wire::NewMessage(std::move(content), channel)).encoded());
    Outcome outcome;
    meter.AddTo(outcome, {});
    return FindingsText(outcome);
  };
  const wire::BlockPayload genesis{.block = stage.chains().at("ab").chain->block(0)};
  const wire::AliveMessage third{.membership = {.pki_id = stage.machines()[3].peer->pki_id()}, .timestamp = {1, 1}};
  EXPECT_EQ(send(2, wire::StateResponse{{genesis}}, "ab"), "");
  EXPECT_THAT(send(3, wire::StateResponse{{genesis}}, "ab"), HasSubstr("not in the channel"));
  EXPECT_THAT(send(2, wire::StateResponse{{{.number = 1, .block = genesis.block}}}, "ab"), HasSubstr("orderers'"));
  EXPECT_THAT(send(2, wire::DataMessage{genesis}, "ab"), HasSubstr("stay in their organisation"));
  EXPECT_THAT(send(2, wire::PrivateDataMessage{.collection = "c"}, "ab"), HasSubstr("not in the collection"));
  EXPECT_THAT(send(2, third, ""), HasSubstr("third organisation"));
}

TEST(StrictChecks, OnlyALargeSweepMustTakeAllRecoveryPaths) {
  std::vector<Outcome> outcomes(kSeedsForAllRecoveries - 1, RunOnePeerStrictly([] {}));
  EXPECT_TRUE(Summarize(outcomes).FindUnreached().empty());
  outcomes.emplace_back();
  const std::string verdict =
      ReachVerdict({}, outcomes, {.unreached = Summarize(outcomes).FindUnreached()}).sentences[0];
  EXPECT_THAT(verdict, ::testing::StartsWith("FAILED"));
  EXPECT_THAT(verdict, HasSubstr("block-copy-from-peer"));
  EXPECT_THAT(verdict, ::testing::Not(HasSubstr("block-repaired")));
}

TEST(StrictChecks, TheSummaryCountsTheSeedsThatMeetAKnownLimit) {
  const auto scenario = ReadScenario(R"(
strict: true
organizations: {org1: {peers: 1, supply: packaged}}
applications: {calls: [privateTransfer, privateList, purge], every: 1s, for: 40s, slow: 0%, hasty: 0%}
blocks: 0
events: [{at: 14.5s, losePrivate: mychannel}, {at: 29s, restart: peer0.org1, for: 1s}])",
                                     "");
  const Summary summary = Summarize({scenario::Run(scenario.value(), 1), Outcome()});
  EXPECT_TRUE(summary.failed.empty());
  EXPECT_EQ(summary.limited, std::vector<std::uint64_t>{1});
}

TEST(StrictChecks, KeptSeedsPass) {
  for (const auto& file : std::filesystem::directory_iterator(testing::TestData() / "swarm")) {
    const std::uint64_t seed = std::stoull(file.path().stem());
    SCOPED_TRACE(::testing::Message() << "grapevine simulate " << file.path() << " --seed " << seed);
    std::ostringstream text;
    text << std::ifstream(file.path()).rdbuf();
    const auto scenario = ReadScenario(text.str(), file.path());
    ASSERT_TRUE(scenario) << scenario.error().message;
    EXPECT_EQ(FindingsText(scenario::Run(*scenario, seed)), "");
  }
}

}  // namespace
}  // namespace grapevine::scenario
