// Runs of scenarios: what is measured, that seeds repeat, and that the reason of a failure is found.
#include "scenario/run.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "scenario/event_kinds.h"
#include "scenario/reader.h"
#include "scenario/shrink.h"
#include "scenario/stage.h"
#include "scenario/summary.h"

namespace grapevine::scenario {
namespace {

Scenario Given(const std::string& text) {
  auto scenario = ReadScenario(text, "test.yaml");
  EXPECT_TRUE(scenario) << scenario.error().message;
  return std::move(*scenario);
}

std::int64_t Value(const Outcome& outcome, const char* figure) { return outcome.figures.at(figure).value; }

// Everything that an outcome says.
std::string TextOf(const Outcome& outcome) {
  std::string text;
  for (const auto& [name, figure] : outcome.figures) {
    text += fmt::format("{} {} {} {}\n", name, figure.value, figure.is_open, figure.where);
  }
  for (const Event& event : outcome.events) text += ToYaml(event) + "\n";
  for (const Remark& remark : outcome.remarks) text += remark.machine + remark.text + "\n";
  return text;
}

TEST(ScenarioRun, AnUndisturbedNetworkHasEveryBlockSoon) {
  const Outcome outcome = scenario::Run(Given("organizations: {org1: 3, org2: 2}\nblocks: 10"), 1);
  EXPECT_TRUE(outcome.violations.empty());
  EXPECT_LT(Value(outcome, "blockSlowest"), base::Duration(200ms).count());
  EXPECT_EQ(Value(outcome, "ordererCopies"), 2);
  EXPECT_EQ(Value(outcome, "missing"), 0);
  EXPECT_EQ(Value(outcome, "presumedDead"), 0);
  EXPECT_GT(Value(outcome, "bytes"), Value(outcome, "ordererBytes"));
}

TEST(ScenarioRun, MeasuresHowLongAnEndedPeerStaysListed) {
  const auto run = [](const std::string& event) {
    return scenario::Run(Given("organizations: {org1: 3}\nblocks: 0\nduration: 40s\nevents: [{at: 5s, " + event + "}]"),
                         1)
        .figures;
  };
  const Figures killed = run("crash: peer2.org1");
  EXPECT_GT(killed.at("firstDetection").value, 0);
  EXPECT_LE(killed.at("detection").value, base::Duration(4s).count());
  const Figures silent = run("powerLoss: peer2.org1");
  EXPECT_GE(silent.at("firstDetection").value, base::Duration(20s).count());
  EXPECT_FALSE(silent.at("detection").is_open);
  EXPECT_TRUE(run("powerLoss: peer2.org1, for: 5s").at("detection").is_open);
  EXPECT_FALSE(run("reset: peer2.org1").contains("detection"));
}

// The missing blocks take 6.4 s on the link, which is longer than repair waits for an answer.
TEST(ScenarioRun, RepairCatchesUpOverASlowLink) {
  const Scenario scenario = Given(R"(
organizations:
  org1: {peers: 3, core: {peer.gossip.state.enabled: false}}
links: [{bandwidth: 2 Mbit/s}]
blocks: {count: 8, every: 3s, size: 200 kB}
events: [{at: 0s, crash: peer2.org1, for: 60s}]
expect: {recovery: 30s}
)");
  const Outcome outcome = scenario::Run(scenario, 1);
  EXPECT_TRUE(outcome.violations.empty()) << TextOf(outcome);
}

TEST(ScenarioRun, EqualSeedsGiveEqualRuns) {
  const Scenario scenario = Given(R"(
organizations: {org1: 4}
blocks: 10
events: [{at: 2s, crash: 2, for: 3s}, {at: 4s, hostile: 1, for: 3s}]
expect: {comeBack: 0s}
)");
  const Outcome once = scenario::Run(scenario, 7);
  EXPECT_FALSE(once.violations.empty());
  EXPECT_EQ(TextOf(once), TextOf(scenario::Run(scenario, 7)));
  EXPECT_NE(TextOf(once), TextOf(scenario::Run(scenario, 8)));
}

// Endorsements are part of the run, signatures included.
TEST(ScenarioRun, EqualSeedsEndorseEqually) {
  const Scenario scenario = Given(R"(
organizations: {org1: 3, org2: 1}
privateData: org1
blocks: 10
events: [{at: 2s, crash: 1, for: 3s}, {at: 4s, cut: peer1.org1, for: 3s}]
)");
  const Outcome once = scenario::Run(scenario, 7);
  EXPECT_TRUE(once.violations.empty()) << TextOf(once);
  EXPECT_EQ(TextOf(once), TextOf(scenario::Run(scenario, 7)));
}

// Each kind of event does what its name says, and everybody recovers from it.
TEST(ScenarioRun, EveryKindOfEventPasses) {
  for (const char* event :
       {"stop: peer1.org1, for: 2s", "restart: org1, every: 3s", "crash: leader.org1, for: 2s",
        "powerLoss: orderer0, for: 2s", "freeze: peer1.org1, for: 2s", "cut: org1, from: orderers, for: 2s",
        "link: {latency: 50ms}, for: 2s", "link: {between: [org1, orderers], loss: 10%}, for: 2s", "reset: all",
        "slowDisk: all, by: 20ms, for: 2s", "fullDisk: peer1.org1, for: 2s",
        "slowReader: peer1.org1, by: 10ms, for: 2s", "clock: all, by: -10m, for: 2s", "withhold: orderer0, for: 2s",
        "hostile: 25%, for: 2s", "configure: mychannel", "join: peer2.org1"}) {
    const Scenario scenario =
        Given(std::string("organizations: {org1: 3}\nblocks: 5\nevents: [{at: 1500ms, ") + event + "}]");
    const Outcome outcome = scenario::Run(scenario, 1);
    EXPECT_TRUE(outcome.violations.empty()) << event << "\n" << TextOf(outcome);
    EXPECT_FALSE(outcome.events.empty()) << event;
  }
}

TEST(ScenarioRun, WhoIsCutOffCatchesUpAndTheOthersDoNotWait) {
  const Outcome outcome = scenario::Run(Given(R"(
organizations: {org1: 3, org2: 3}
blocks: 20
events: [{at: 2500ms, cut: org2, for: 10s}]
)"),
                                        1);
  EXPECT_TRUE(outcome.violations.empty()) << TextOf(outcome);
  EXPECT_LT(Value(outcome, "block99"), base::Duration(1s).count());
  EXPECT_GT(Value(outcome, "comeBack"), 0);
}

TEST(ScenarioRun, TheShortestListOfEventsIsFound) {
  const Scenario scenario = Given(R"(
organizations: {org1: 3}
blocks: 10
events:
  - {at: 1s, reset: all}
  - {at: 2s, stop: orderers, for: 16s}
  - {at: 3s, slowDisk: peer0.org1, by: 2ms}
expect: {standStill: 3s}
)");
  const Outcome failed = scenario::Run(scenario, 1);
  ASSERT_EQ(failed.violations.size(), 1U);
  const std::vector<Event> shortest = Shrink(scenario, failed);
  ASSERT_EQ(shortest.size(), 1U);
  EXPECT_EQ(shortest.front().action, Action::kStop);
  EXPECT_LT(*shortest.front().lasts, 16s);
}

// Peers validate what is ordered, all of it is valid, and private data is with its organisation alone.
TEST(ScenarioRun, TransactionsAreValidatedAndPrivateDataIsHeld) {
  const Scenario scenario = Given("organizations: {org1: 2, org2: 1}\nprivateData: org1");
  Stage stage(scenario, 1);
  stage.StartAll();
  stage.world().scheduler().RunFor(30s);
  for (int i = 0; i < 10; ++i) {
    stage.Order("mychannel", 1000);
    stage.world().scheduler().RunFor(1s);
  }
  stage.world().scheduler().RunFor(10s);
  const std::uint64_t sets = stage.chains().at("mychannel").application->private_sets();
  EXPECT_GT(sets, 5U);
  for (const Stage::Machine& machine : stage.machines()) {
    if (!machine.peer) continue;
    SCOPED_TRACE(machine.name);
    node::Channel* peer = machine.peer->Find("mychannel");
    ASSERT_NE(peer, nullptr);
    const committer::CommitterStatus status = peer->committer()->status();
    EXPECT_EQ(status.height, stage.HeightOf("mychannel")) << status.reason;
    EXPECT_TRUE(status.codes.transactions.contains("VALID"));
    EXPECT_EQ(status.codes.transactions.size(), 1U);
    std::uint64_t held = 0;
    for (const auto& [collection, use] : peer->private_data()->collections()) held += use.held;
    EXPECT_EQ(held, machine.organization == "org1" ? sets : 0);
  }
}

TEST(ScenarioRun, AnInterruptedRunChecksNothing) {
  int looks = 0;
  const Outcome outcome = scenario::Run(Given("organizations: {org1: 2}\nexpect: {bytes: 0}"), 1,
                                        {.stop = [&looks] { return ++looks == 300; }});
  EXPECT_TRUE(outcome.interrupted);
  EXPECT_TRUE(outcome.violations.empty());
  EXPECT_EQ(Summarize({outcome}).runs, 0U);
}

}  // namespace
}  // namespace grapevine::scenario
