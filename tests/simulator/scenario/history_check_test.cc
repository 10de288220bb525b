// The checker accepts a correct history, and names what is wrong after each change to it.
#include "scenario/history_check.h"

#include <gtest/gtest.h>

#include <functional>

#include "crypto/hash.h"
#include "scenario/disturbances.h"
#include "scenario/ledger_model.h"
#include "scenario/reader.h"
#include "scenario/supply_gaps.h"

namespace grapevine::scenario {
namespace {

// Peer a is of organisation A, and so on. Block 1 moves public money, and block 2 private money, endorsed by b.
class HistoryCheckTest : public ::testing::Test {
 protected:
  using Method = ClientCall::Method;
  using Function = Operation::Function;

  HistoryCheckTest() {
    history_.organizations = {{"a", "A"}, {"b", "B"}, {"c", "C"}, {"orderer", ""}};
    for (const char* peer : {"a", "b", "c"}) history_.peers[peer] = {{peer}, "", 60s};
    history_.rejoin_time = 35s;
    history_.members = {"A", "B"};
    history_.endorsements = 2;
    history_.within = 1s;
    history_.blocks = {{}, {10s, {"a0"}}, {20s, {"p0"}}};
    history_.end = 200s;
    Add(Method::kEndorse, 9s, {Function::kTransfer, "a0", "a1", 5}, "a0=-5;a1=5;").versions["a0"] = std::nullopt;
    const std::string writes =
        DescribeWrites({{"p0", crypto::Sha256("-7").ToString()}, {"p1", crypto::Sha256("7").ToString()}});
    Add(Method::kEndorse, 19s, {Function::kTransfer, "p0", "p1", 7}, writes).executors = {"b"};
    history_.listeners["A"] = {"a", {{"a", 15s, 1, "a0"}, {"a", 25s, 2, "p0"}}};
  }

  ClientCall& Add(Method method, base::Duration time, const Operation& operation, const std::string& result = "") {
    return history_.calls.emplace_back(ClientCall{.method = method,
                                                  .organization = "A",
                                                  .peer = "a",
                                                  .transaction = operation.first,
                                                  .operation = operation,
                                                  .dialled = time,
                                                  .started = time,
                                                  .ended = time + 10ms,
                                                  .result = result,
                                                  .executors = {"a"}});
  }
  ClientCall& Read(base::Duration time, const std::string& result) {
    return Add(Method::kEvaluate, time, {Function::kBalance, "a0", "a1"}, result);
  }
  ClientCall& ListPrivate(const std::string& first, const std::string& second) {
    return Add(Method::kEvaluate, 40s, {Function::kList, "p"}, first + " and " + second);
  }
  static void Refuse(ClientCall& call, const std::string& text = "no") {
    call.status = {base::StatusCode::kAborted, text, ""};
  }
  void Break(const std::string& machine, bool is_lag = false) {
    history_.faults.push_back({machine, 20s, 100s, is_lag});
  }
  std::string Broken() const {
    std::string figures;
    for (const BrokenGuarantee& broken : CheckHistory(history_)) figures += std::string(broken.figure) + ";";
    return figures;
  }

  ClientHistory history_;
};

TEST_F(HistoryCheckTest, AcceptsAnyHeightThatIsNotOutdated) {
  Read(12s, " and ");
  Read(12s, "-5 and 5");
  ListPrivate("p0=-7;p1=7;", "p0=-7;p1=7;");
  EXPECT_EQ(Broken(), "");
}

TEST_F(HistoryCheckTest, FindsHalfATransaction) {
  history_.calls.front().result = "a1=5;";
  EXPECT_EQ(Broken(), "wrongTransactions;wrongAnswers;");
}

TEST_F(HistoryCheckTest, FindsAnswersOfTwoHeightsOrOfTheFuture) {
  Read(12s, " and 5");
  Read(5s, "-5 and 5");
  ListPrivate("p0=-7;p1=7;", "p0=-7;");
  EXPECT_EQ(Broken(), "wrongAnswers;wrongAnswers;wrongAnswers;");
}

TEST_F(HistoryCheckTest, FindsAStaleReadOnlyAtThePeerThatShowedMore) {
  Read(16s, " and ").peer = "b";
  EXPECT_EQ(Broken(), "");
  Read(16s, " and ");
  EXPECT_EQ(Broken(), "staleReads;");
  Add(Method::kHeight, 11s, {}).height = 2;
  Read(12s, " and ");
  EXPECT_EQ(Broken(), "staleReads;staleReads;");
}

TEST_F(HistoryCheckTest, FindsAConflictThatIsReportedAsValid) {
  ClientCall rival = history_.calls.front();
  rival.transaction = "rival";
  history_.calls.push_back(rival);
  history_.blocks[1].transactions.emplace_back("rival");
  ClientCall& status = Add(Method::kCommitStatus, 11s, {.first = "rival"});
  status.height = 2;
  EXPECT_EQ(Broken(), "");
  status.is_valid = true;
  EXPECT_EQ(Broken(), "wrongAnswers;");
}

TEST_F(HistoryCheckTest, ThePurgeOfAnAbsentKeyConflictsWithALaterReadInItsBlock) {
  history_.calls[1].versions["p1"] = std::nullopt;
  Add(Method::kEndorse, 19s, {Function::kPurge, "p1"}, "p1=;");
  history_.blocks[2].transactions = {"p1", "p0"};
  history_.listeners["A"].events[1].transaction = "p1";
  EXPECT_EQ(Broken(), "");
}

TEST_F(HistoryCheckTest, APrivateRangeMayFailOnlyIfItsEndorserIsFaultyAndNeverLacksARow) {
  ClientCall& list = ListPrivate("p0=-7;", "p0=-7;");
  Refuse(list);
  Break("c");
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Break("b");
  EXPECT_EQ(Broken(), "");
  list.status = {};
  EXPECT_EQ(Broken(), "wrongAnswers;");
}

TEST_F(HistoryCheckTest, NoFaultExcusesThePreviousValueOfAPrivateKey) {
  const std::string writes =
      DescribeWrites({{"p0", crypto::Sha256("-8").ToString()}, {"p1", crypto::Sha256("8").ToString()}});
  ClientCall& later = Add(Method::kEndorse, 29s, {Function::kTransfer, "p0", "p1", 1}, writes);
  later.executors = {"b"};
  later.transaction = "later";
  history_.blocks.push_back({30s, {"later"}});
  history_.listeners["A"].events.push_back({"a", 35s, 3, "later"});
  ListPrivate("p0=-7;p1=8;", "p0=-7;p1=8;");
  history_.faults.push_back({"b", 30s, 100s, false});
  EXPECT_EQ(Broken(), "wrongAnswers;");
}

TEST_F(HistoryCheckTest, FindsPrivateDataThatExpiresEarly) {
  history_.block_to_live = 1;
  history_.blocks.push_back({30s, {}});
  ListPrivate("", "");
  EXPECT_EQ(Broken(), "staleReads;");
  history_.blocks.push_back({31s, {}});
  EXPECT_EQ(Broken(), "");
}

TEST_F(HistoryCheckTest, FindsMissingRepeatedAndSwappedEvents) {
  const ClientEvent one = history_.listeners["A"].events[0];
  const ClientEvent two = history_.listeners["A"].events[1];
  for (const auto& events : std::vector<std::vector<ClientEvent>>{{one}, {two}, {two, one}, {one, two, two}}) {
    history_.listeners["A"].events = events;
    EXPECT_EQ(Broken(), "wrongEvents;");
  }
}

TEST_F(HistoryCheckTest, FindsCallsInTheWrongOrganization) {
  ListPrivate("p0=-7;p1=7;", "p0=-7;p1=7;").organization = "C";
  Read(30s, "-5 and 5").executors = {"b"};
  history_.calls[1].executors.emplace_back("c");
  EXPECT_EQ(Broken(), "leakedCalls;leakedCalls;leakedCalls;");
}

TEST_F(HistoryCheckTest, AReadNeedsOnlyItsOwnPeerWhichMayLag) {
  Refuse(Read(30s, ""));
  Read(30s, "-5 and 5").ended = 32s;
  for (const char* machine : {"b", "c", "orderer"}) Break(machine);
  Break("a", /*is_lag=*/true);
  EXPECT_EQ(Broken(), "unprovokedFailures;unprovokedFailures;");
  Break("a");
  EXPECT_EQ(Broken(), "");
  Refuse(Read(101s, ""));
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(HistoryCheckTest, AnEndorsementNeedsAMajority) {
  Refuse(Add(Method::kEndorse, 30s, {Function::kOpen, "n1"}));
  Break("b");
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Break("c");
  EXPECT_EQ(Broken(), "");
}

TEST_F(HistoryCheckTest, EndorsersMayDifferOnlyAboutAKeyThatHasJustChanged) {
  Refuse(Add(Method::kEndorse, 10s, {Function::kTransfer, "a1", "a2"}), "ProposalResponsePayloads do not match");
  EXPECT_EQ(Broken(), "");
  Refuse(Add(Method::kEndorse, 10s, {Function::kTransfer, "a2", "a3"}), "ProposalResponsePayloads do not match");
  Refuse(Add(Method::kEndorse, 30s, {Function::kTransfer, "a1", "a2"}), "ProposalResponsePayloads do not match");
  EXPECT_EQ(Broken(), "unprovokedFailures;unprovokedFailures;");
}

TEST_F(HistoryCheckTest, OnlyAMembersCommitStatusMayWaitForALostValue) {
  history_.lost_values = {15s};
  ClientCall& status = Add(Method::kCommitStatus, 20s, {.first = "p0"});
  status.height = 3;
  status.is_valid = true;
  status.ended = 76s;
  EXPECT_EQ(Broken(), "");
  status.peer = "c";
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

class StrictHistoryTest : public HistoryCheckTest {
 protected:
  using Effect = Disturbance::Effect;

  StrictHistoryTest() { history_.is_strict = true; }

  void Disturb(Effect effect, const std::string& machine, const std::string& other = "") {
    history_.disturbances.push_back({effect, {18s, 100s}, machine, other});
  }
  static void TimeOut(ClientCall& call) {
    call.timeout = 5s;
    call.ended = call.started + call.timeout;
    call.status = {base::StatusCode::kDeadlineExceeded, "", ""};
  }
};

TEST_F(StrictHistoryTest, AnEvaluationAtARunningPeerMustSucceed) {
  TimeOut(Read(30s, ""));
  for (const char* other : {"b", "c", "orderer"}) Disturb(Effect::kApart, "a", other);
  Disturb(Effect::kLate, "a");
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Disturb(Effect::kGone, "a");
  EXPECT_EQ(Broken(), "");
  Refuse(Read(111s, ""));
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(StrictHistoryTest, APrivateRangeMayBeRefusedOnlyFromTheThresholdUntilItsHolderIsBack) {
  Disturb(Effect::kApart, "b", "a");
  ClientCall& list = ListPrivate("p0=-7;", "p0=-7;");
  for (const base::Duration time : {79s, 81s, 141s}) {
    list.dialled = list.started = list.ended = time;
    list.status = {};
    EXPECT_EQ(Broken(), "wrongAnswers;");
    list.status.code = base::StatusCode::kUnavailable;
    EXPECT_EQ(Broken(), time == 81s ? "" : "unprovokedFailures;");
  }
}

TEST_F(StrictHistoryTest, OnlyASilentPeerMakesAnEndorsementTimeOut) {
  TimeOut(Add(Method::kEndorse, 30s, {Function::kOpen, "n1"}));
  Disturb(Effect::kGone, "c");
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Disturb(Effect::kSlow, "c");
  EXPECT_EQ(Broken(), "");
  Refuse(Add(Method::kEndorse, 30s, {Function::kOpen, "n2"}));
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(StrictHistoryTest, AMemberWithoutOrderersMustAcknowledge) {
  history_.acknowledgements = 1;
  Refuse(Add(Method::kEndorse, 30s, {Function::kTransfer, "p2", "p3"}));
  Disturb(Effect::kApart, "b", "orderer");
  Disturb(Effect::kGone, "c");
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Disturb(Effect::kGone, "b");
  EXPECT_EQ(Broken(), "");
}

TEST_F(StrictHistoryTest, AHostileMemberMayWithholdItsAcknowledgement) {
  history_.acknowledgements = 1;
  Disturb(Effect::kSlow, ClientHistory::kHostilePeers);
  Refuse(Add(Method::kEndorse, 30s, {Function::kTransfer, "p2", "p3"}), "Failed disseminating");
  EXPECT_EQ(Broken(), "");
  Refuse(history_.calls.back());
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(StrictHistoryTest, AnUpgradeInvalidatesEarlierEndorsements) {
  history_.upgrades = {1};
  EXPECT_EQ(Broken(), "wrongEvents;");
  history_.calls[1].definition = 1;
  EXPECT_EQ(Broken(), "");
}

TEST_F(StrictHistoryTest, AnEvaluationNeedsTheChaincodeOfAnyPeer) {
  Refuse(Read(30s, ""));
  for (const char* peer : {"a", "b"}) Disturb(Effect::kNoChaincode, peer);
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  history_.is_strict = false;
  EXPECT_EQ(Broken(), "");
  history_.is_strict = true;
  Disturb(Effect::kNoChaincode, "c");
  EXPECT_EQ(Broken(), "");
}

TEST_F(StrictHistoryTest, AnEndorsementNeedsTheChaincodeOfASibling) {
  Refuse(Add(Method::kEndorse, 30s, {Function::kOpen, "n1"}));
  Disturb(Effect::kNoChaincode, "a");
  EXPECT_EQ(Broken(), "");
  history_.organizations["c"] = "A";
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(StrictHistoryTest, OnlyASilentRaftOrdererDelaysASubmission) {
  for (const char* orderer : {"second", "third", "fourth"}) history_.organizations[orderer] = "";
  Add(Method::kSubmit, 30s, {Function::kOpen, "n1"}).ended = 34s;
  Disturb(Effect::kGone, "orderer");
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Disturb(Effect::kSlow, "orderer");
  EXPECT_EQ(Broken(), "");
  history_.orderer_quorum = 3;
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(StrictHistoryTest, AnUpgradeExcusesEndorsementsOnlyWhileItsBlockSpreads) {
  history_.upgrades = {2};
  Refuse(Add(Method::kEndorse, 24s, {Function::kOpen, "n1"}));
  EXPECT_EQ(Broken(), "");
  Refuse(Add(Method::kEndorse, 26s, {Function::kOpen, "n2"}));
  EXPECT_EQ(Broken(), "unprovokedFailures;");
}

TEST_F(StrictHistoryTest, FindsWrongReadiness) {
  history_.blocks.resize(50, {21s, {}});
  history_.probes["a"] = {{30s, true, 50}};
  history_.probes["b"] = {{30s, true, 10}};
  history_.probes["c"] = {{30s, false, 50}};
  EXPECT_EQ(Broken(), "wrongReadiness;wrongReadiness;");
}

TEST_F(StrictHistoryTest, OneDeadOrdererExcusesALateBlockOnlyUntilThePeerHasChanged) {
  history_.organizations["second"] = "";
  Disturb(Effect::kGone, "orderer");
  ClientCall& status = Add(Method::kCommitStatus, 27s, {.first = "p0"});
  TimeOut(status);
  EXPECT_EQ(Broken(), "");
  status.started = 36s;
  TimeOut(status);
  history_.probes["b"] = {{40s, false, 3}};
  EXPECT_EQ(Broken(), "unprovokedFailures;wrongReadiness;");
  history_.peers["a"].is_fabric = true;
  EXPECT_EQ(Broken(), "wrongReadiness;");
  Disturb(Effect::kGone, "second");
  EXPECT_EQ(Broken(), "");
}

TEST_F(StrictHistoryTest, AnotherPeersPrivateAnswerIsChecked) {
  Disturb(Effect::kNoChaincode, "a");
  ClientCall& list = ListPrivate("p0=-7;p1=7;", "p0=-7;p1=7;");
  list.executors = {"b"};
  EXPECT_EQ(Broken(), "");
  list.executors = {"c"};
  list.result = "p1=7; and p1=7;";
  EXPECT_EQ(Broken(), "wrongAnswers;");
  list.executors = {"b"};
  list.result = "p0=-7; and p0=-7;";
  EXPECT_EQ(Broken(), "wrongAnswers;");
}

TEST_F(StrictHistoryTest, OnlyARestartAfterARemovalDuringAWaitIsAKnownLimit) {
  history_.listeners.clear();
  Add(Method::kEndorse, 23s, {Function::kPurge, "p1"}, "p1=;");
  history_.blocks.insert(history_.blocks.end(), {{22s, {}}, {24s, {"p1"}}});
  history_.lost_values = {22s};
  history_.disturbances = {{Effect::kGone, {26s, 27s}, "a"}};
  Refuse(ListPrivate("", ""), "later blocks have removed private data of collection 'secrets'");
  EXPECT_EQ(Broken(), "knownLimits;");
  const std::function<void()> changes[] = {[&] { history_.lost_values.clear(); },
                                           [&] { history_.blocks.back().transactions.clear(); },
                                           [&] { history_.disturbances.front().machine = "c"; },
                                           [&] { history_.disturbances.front().period = {23s, 23s}; },
                                           [&] { Refuse(history_.calls.back()); },
                                           [&] { history_.calls.back().started = history_.calls.back().ended = 190s; }};
  const ClientHistory limited = history_;
  for (const auto& change : changes) {
    history_ = limited;
    change();
    EXPECT_EQ(Broken(), "unprovokedFailures;") << "change " << &change - changes;
  }
}

TEST_F(StrictHistoryTest, ARangeMayWaitOnlyAfterARestartAtTheStartOfAWait) {
  history_.listeners.clear();
  history_.blocks.push_back({22s, {}});
  history_.lost_values = {22s};
  history_.disturbances = {{Effect::kGone, {22300ms, 23s}, "a"}};
  ClientCall& list = ListPrivate("", "");
  list.started = 70s;
  TimeOut(list);
  const ClientHistory limited = history_;
  const auto expect = [&](const std::string& figures, const std::vector<std::function<void()>>& changes) {
    for (const auto& change : changes) {
      history_ = limited;
      change();
      EXPECT_EQ(Broken(), figures) << "change " << &change - changes.data();
    }
  };
  const auto disturb = [&](const std::vector<Disturbance>& all) { return [&, all] { history_.disturbances = all; }; };
  expect("knownLimits;", {[] {}, disturb({{Effect::kEmpty, {21s, 22300ms}, "a"}}),
                          disturb({{Effect::kGone, {21s, 28s}, "a"}, {Effect::kGone, {28300ms, 29s}, "a"}})});
  expect("unprovokedFailures;",
         {[&] { history_.lost_values.clear(); }, disturb({{Effect::kGone, {22300ms, 23s}, "c"}}),
          disturb({{Effect::kGone, {28s, 29s}, "a"}}), disturb({{Effect::kGone, {21s, 23s}, "a"}}),
          disturb({{Effect::kEmpty, {0s, 23s}, "a"}}),
          [&] { history_.calls.back().operation = {Function::kBalance, "p0", "p1"}; },
          [&] { history_.calls.back().ended = 70010ms; },
          [&] {
            history_.calls.back().started += 120s;
            history_.calls.back().ended += 120s;
          }});
  expect("knownLimits;wrongAnswers;", {[&] {
           history_.calls.back().status = {};
           history_.calls.back().result = "p0=-7; and p0=-7;";
         }});
}

TEST_F(StrictHistoryTest, OnlyAPrivateCallAtASlowPeerMayWaitForAnAdmission) {
  history_.blocks.push_back({30s, {}});
  history_.members.emplace_back("C");
  history_.admissions["C"] = 3;
  TimeOut(ListPrivate("", ""));
  EXPECT_EQ(Broken(), "unprovokedFailures;");
  Disturb(Effect::kLate, "a");
  EXPECT_EQ(Broken(), "knownLimits;");
  TimeOut(Read(40s, ""));
  EXPECT_EQ(Broken(), "knownLimits;unprovokedFailures;");
}

// Returns how much of a wait from 10 s to 70 s counts at peer1.org1.
base::Duration HealthyWaitWith(const std::string& organization, const std::string& event) {
  const std::string text = "strict: true\norganizations: {org1: {peers: 2, " + organization + "}}\n";
  const Scenario scenario = ReadScenario(text + "events: [{at: 10s, for: 50s, " + event + "}]", "").value();
  ClientHistory history = DescribeChannel(scenario, scenario.channels.front());
  history.disturbances = DisturbancesOf(scenario, scenario.events.front(), "mychannel");
  history.blocks = {{6s, {}}};
  return HealthyPartOf(history, "peer1.org1", {10s, 70s});
}

TEST(HealthyWaits, OnlyFaultsThatAPeerCannotGoAroundExplainThem) {
  EXPECT_EQ(HealthyWaitWith("supply: packaged", "freeze: peer0.org1"), 60s);
  EXPECT_EQ(HealthyWaitWith("supply: packaged", "freeze: orderer0"), 49s);
  EXPECT_EQ(HealthyWaitWith("supply: packaged", "freeze: [orderer0, orderer1]"), 39s);
  EXPECT_EQ(HealthyWaitWith("supply: packaged", "withhold: orderer0"), 0s);
  EXPECT_EQ(HealthyWaitWith("supply: packaged", "crash: [orderer0, orderer1, orderer2]"), 0s);
  EXPECT_EQ(HealthyWaitWith("supply: packaged", "freeze: peer1.org1"), 0s);
  EXPECT_EQ(HealthyWaitWith("supply: relays", "crash: peer0.org1"), 0s);
  EXPECT_EQ(HealthyWaitWith("supply: leader", "cut: peer0.org1, from: orderers"), 50s);
  EXPECT_EQ(HealthyWaitWith("supply: leader", "slowDisk: peer0.org1, by: 1s"), 0s);
  EXPECT_EQ(HealthyWaitWith("fabric: 1", "cut: peer0.org1, from: orderers"), 0s);
}

TEST(Disturbances, OnlyAHarmedContactBetweenPeersExplainsADeathInAStrictRun) {
  const auto count = [](const std::string& strict, const std::string& event) {
    const std::string text = "strict: " + strict + "\norganizations: {org1: 2}\nevents: [{at: 1s, " + event + "}]";
    const Scenario scenario = ReadScenario(text, "").value();
    return TroubledMachines(scenario, scenario.events.front()).size();
  };
  EXPECT_EQ(count("true", "link: {latency: 50ms}"), 0U);
  EXPECT_EQ(count("false", "link: {latency: 50ms}"), 5U);
  EXPECT_EQ(count("true", "link: {loss: 20%}"), 2U);
  EXPECT_EQ(count("true", "cut: peer0.org1, from: orderers"), 0U);
  EXPECT_EQ(count("true", "cut: peer0.org1"), 1U);
}

TEST(Disturbances, SmallFaultsExcuseNothing) {
  const auto count = [](const std::string& event) {
    const Scenario scenario = ReadScenario("organizations: {org1: 2}\nevents: [{at: 1s, " + event + "}]", "").value();
    return DisturbancesOf(scenario, scenario.events.front(), "mychannel").size();
  };
  EXPECT_EQ(count("clock: peer0.org1, by: 3s"), 0U);
  EXPECT_EQ(count("clock: peer0.org1, by: -1h"), 1U);
  EXPECT_EQ(count("link: {latency: 50ms}"), 0U);
  EXPECT_EQ(count("cut: peer0.org1, from: orderers"), 3U);
}

TEST_F(HistoryCheckTest, APeerThatLosesItsLedgerMustNotGoBackUnlessItCanLearnOfNoEnd) {
  history_.is_strict = true;
  history_.disturbances = {
      {.effect = Disturbance::Effect::kEmpty, .period = {30s, 31s}, .machine = "a", .empties_ledger = true}};
  Add(Method::kHeight, 32s, {}).height = 1;
  EXPECT_EQ(Broken(), "");
  Read(32s, " and ");
  EXPECT_EQ(Broken(), "staleReads;");
  history_.disturbances.push_back({.effect = Disturbance::Effect::kGone, .period = {29s, 40s}, .machine = "orderer"});
  EXPECT_EQ(Broken(), "");
}

}  // namespace
}  // namespace grapevine::scenario
