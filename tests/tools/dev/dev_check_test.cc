// Tests the logic of `grapevine dev --check`. tests/dev/check runs it with real chaincodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/base64.h"
#include "client/temporary_folder.h"
#include "dev/check/cause_search.h"
#include "dev/check/conflict_risks.h"
#include "dev/check/mistakes.h"
#include "dev/check/package_check.h"
#include "dev/check/private_leaks.h"
#include "dev/check/replay.h"
#include "dev/check/summary.h"
#include "dev/dev_files.h"
#include "dev/plan_file.h"
#include "wire/field_writer.h"

namespace grapevine::tools::check {
namespace {

using chaincode::Message;
using endorsement::Exchange;
using endorsement::Execution;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

Message MessageOf(Message::Type type, const google::protobuf::Message& payload) {
  Message message;
  message.set_type(type);
  message.set_channel_id("one");
  message.set_payload(payload.SerializeAsString());
  return message;
}

Message Get(const std::string& key) {
  protos::GetState get;
  get.set_key(key);
  return MessageOf(Message::GET_STATE, get);
}

Message GetBoth(const std::string& first, const std::string& second) {
  protos::GetStateMultiple get;
  get.add_keys(first);
  get.add_keys(second);
  return MessageOf(Message::GET_STATE_MULTIPLE, get);
}

std::string BothValues(const std::string& first, const std::string& second) {
  protos::GetStateMultipleResult result;
  result.add_values(first);
  result.add_values(second);
  return result.SerializeAsString();
}

Message Put(const std::string& key, const std::string& value, const std::string& collection = {}) {
  protos::PutState put;
  put.set_collection(collection);
  put.set_key(key);
  put.set_value(value);
  return MessageOf(Message::PUT_STATE, put);
}

Message Call(const std::string& target, const std::string& argument) {
  protos::ChaincodeSpec call;
  call.mutable_chaincode_id()->set_name(target);
  call.mutable_input()->add_args("Pay");
  call.mutable_input()->add_args(argument);
  return MessageOf(Message::INVOKE_CHAINCODE, call);
}

Message Completed(const std::string& payload = {}) {
  protos::Response response;
  response.set_status(200);
  response.set_payload(payload);
  return MessageOf(Message::COMPLETED, response);
}

Exchange Answered(Message request, std::string answer = {}, std::string chaincode = "cc") {
  return {.chaincode = std::move(chaincode), .request = std::move(request), .answer = std::move(answer)};
}

// The range is that from "a" to "m".
Exchange RangeWith(const std::vector<std::string>& keys, bool has_more = false) {
  protos::GetStateByRange range;
  range.set_start_key("a");
  range.set_end_key("m");
  protos::QueryResponse rows;
  rows.set_has_more(has_more);
  for (const std::string& key : keys)
    rows.add_results()->set_content(wire::FieldWriter().Bytes(2, key).Bytes(3, "old").Take());
  return Answered(MessageOf(Message::GET_STATE_BY_RANGE, range), rows.SerializeAsString());
}

std::string BriefOf(const std::optional<Finding>& finding) { return finding ? finding->brief : ""; }

base::Result<std::vector<Part>> PartsOf(std::vector<Exchange> exchanges, bool is_cut = false) {
  endorsement::Proposal proposal;
  proposal.chaincode = "cc";
  proposal.channel = "one";
  Execution execution{.exchanges = std::move(exchanges), .is_cut = is_cut};
  execution.outcome.response.set_status(200);
  return SplitIntoParts(proposal, execution);
}

std::string AnswerOf(Replay& replay, const Message& request) {
  const auto answer = replay.Answer(request);
  return !answer ? "no answer" : *answer ? **answer : "error: " + answer->error().message;
}

std::string LinesOf(const Replay& replay) { return DifferenceLines(replay.Compare({}), "first", "second"); }

TEST(CheckReplay, TheOrderAndTheRepetitionOfRequestsDoNotCount) {
  const Part part = PartsOf({Answered(Get("a"), "1"), Answered(GetBoth("b", "c"), BothValues("2", "3")),
                             Answered(Put("x", "4")), Answered(Put("y", "5"))})
                        ->front();
  Replay replay(part);
  EXPECT_EQ(AnswerOf(replay, GetBoth("c", "b")), BothValues("3", "2"));
  EXPECT_EQ(AnswerOf(replay, Get("a")), "1");
  EXPECT_EQ(AnswerOf(replay, Get("a")), "1");
  for (const Message& put : {Put("y", "draft"), Put("y", "5"), Put("x", "4")}) EXPECT_EQ(AnswerOf(replay, put), "");
  replay.End(Completed());
  EXPECT_THAT(replay.Compare({}).list, IsEmpty()) << LinesOf(replay);
}

TEST(CheckReplay, TheOrderInWhichPublicRangesAreFirstOpenedCounts) {
  const auto compare = [](const std::vector<std::string>& starts, const std::string& collection) {
    const auto from = [&](const std::string& start) {
      protos::GetStateByRange range;
      range.set_start_key(start);
      range.set_collection(collection);
      return MessageOf(Message::GET_STATE_BY_RANGE, range);
    };
    const Part part = PartsOf({Answered(from("a")), Answered(from("b")), Answered(from("c"))})->front();
    Replay replay(part);
    for (const std::string& start : starts) AnswerOf(replay, from(start));
    replay.End(Completed());
    return LinesOf(replay);
  };
  EXPECT_THAT(compare({"a", "c", "b"}, ""), HasSubstr("order of the range queries\n      first   range 'b'"));
  EXPECT_EQ(compare({"a", "b", "a", "c"}, ""), "");
  EXPECT_EQ(compare({"a", "c", "b"}, "deals"), "");
}

TEST(CheckReplay, ARefusalAndThePagesOfAQueryAreRepeated) {
  const Message next = MessageOf(Message::QUERY_STATE_NEXT, protos::QueryState());
  Exchange refused = Answered(Put("x", "4"));
  refused.answer = base::Fail(base::ErrorCode::kDenied, "no access");
  const Part part = PartsOf({refused, Answered(next, "page 2"), Answered(next, "page 3")})->front();
  Replay replay(part);
  EXPECT_EQ(AnswerOf(replay, Put("x", "4")), "error: no access");
  EXPECT_EQ(AnswerOf(replay, next), "page 2");
  EXPECT_EQ(AnswerOf(replay, next), "page 3");
}

TEST(CheckReplay, AReadThatACacheHadSavedEndsItAndIsNamed) {
  const Part part = PartsOf({Answered(Put("x", "4"))})->front();
  Replay replay(part);
  EXPECT_EQ(AnswerOf(replay, Get("settings")), "no answer");
  EXPECT_TRUE(replay.has_diverged());
  EXPECT_THAT(replay.Compare({}).list, SizeIs(1));
  EXPECT_THAT(LinesOf(replay), HasSubstr("second  'settings' in cc"));
}

TEST(CheckReplay, ACallWithOtherArgumentsShowsBoth) {
  const Part part = PartsOf({Answered(Call("bank", "monday"), Completed().SerializeAsString())})->front();
  Replay replay(part);
  EXPECT_EQ(AnswerOf(replay, Call("bank", "friday")), "no answer");
  EXPECT_THAT(LinesOf(replay), ::testing::AllOf(HasSubstr("monday"), HasSubstr("friday")));
}

TEST(CheckReplay, EachCallOfAChaincodeIsAPartWithItsOwnRequestsAndResponse) {
  Exchange elsewhere = Answered(Get("c"));
  elsewhere.request.set_channel_id("two");
  const auto call = [](const std::string& target, const std::string& result) {
    return Answered(Call(target, result), Completed(result).SerializeAsString());
  };
  const auto parts = PartsOf({call("bank", "1"), Answered(Get("a"), "", "bank"), call("bank:2.0", "2"),
                              Answered(Get("b"), "", "bank"), call("cc/two", "3"), elsewhere, call("qscc", "4")});
  ASSERT_TRUE(parts);
  std::string described;
  for (const Part& part : *parts) {
    described += fmt::format("{}@{} {} '{}'; ", part.chaincode, part.invocation.channel,
                             part.execution.exchanges.size(), part.execution.outcome.response.payload());
  }
  EXPECT_EQ(described, "cc@one 4 ''; bank@one 1 '1'; bank@one 1 '2'; cc@two 1 '3'; ");
}

TEST(CheckReplay, AFailureAndOtherPrivateDataAreNoPublicDifference) {
  const Part part = PartsOf({Answered(Put("a", "1")), Answered(Put("b", "2", "own"))})->front();
  const auto differs = [&](const std::vector<Message>& requests, const Message& end = Completed()) {
    Replay replay(part);
    for (const Message& request : requests) AnswerOf(replay, request);
    replay.End(end);
    return replay.DiffersInPublic();
  };
  protos::GetState secret;
  secret.set_collection("other");
  EXPECT_FALSE(differs({Put("a", "1")}));
  EXPECT_FALSE(differs({}, MessageOf(Message::ERROR, secret)));
  EXPECT_FALSE(differs({MessageOf(Message::GET_STATE, secret)}));
  EXPECT_TRUE(differs({Put("a", "2"), Put("b", "2", "own")}));
  EXPECT_TRUE(differs({Get("other")}));
}

TEST(CheckReplay, AnIncompleteRecordIsRefused) {
  EXPECT_FALSE(PartsOf({}, true));
  Exchange timed_out = Answered(Call("bank", "1"));
  timed_out.answer = base::Fail(base::ErrorCode::kTimeout, "timeout");
  EXPECT_FALSE(PartsOf({timed_out, Answered(Get("a"), "", "bank")}));
}

TEST(CheckReplay, PeersSawTheSameStateUnlessAnAnswerDiffers) {
  const Execution one{.exchanges = {Answered(Get("a"), "1"), Answered(Put("a", "2"))}};
  EXPECT_TRUE(SawSameState(one, {.exchanges = {Answered(Get("a"), "1"), Answered(Get("b"), "7")}}));
  EXPECT_FALSE(SawSameState(one, {.exchanges = {Answered(Get("a"), "2")}}));
}

TEST(CheckClock, EachFieldOfTheDateIsAnotherOneAtAnyTimeInAnyZone) {
  using namespace std::chrono;
  for (sys_seconds time = sys_days(2027y / 1 / 1); time < sys_days(2029y / 1 / 1); time += hours(7)) {
    for (const seconds own : {seconds(hours(-11)), seconds(0), seconds(minutes(330)), seconds(hours(14))}) {
      const seconds other = ZoneWithAnotherDate(time, own).offset;
      const sys_days first = floor<days>(time + own);
      const sys_days second = floor<days>(time + kDateShift + other);
      const year_month_day one(first);
      const year_month_day two(second);
      ASSERT_TRUE(floor<days>(time + other) != first && one.year() != two.year() && one.month() != two.month() &&
                  one.day() != two.day() && weekday(first) != weekday(second))
          << time.time_since_epoch().count() << " " << own.count();
    }
  }
}

TEST(CheckSummary, ATransactionIsCountedOnceWithItsWorstVerdict) {
  const DevPlan plan;
  const Findings none(plan.chaincodes);
  Summary summary;
  EXPECT_EQ(summary.Status(none, false, {}), 0);
  EXPECT_EQ(summary.Status(none, true, WarningKinds()), kStrictStatus);
  EXPECT_EQ(summary.Lines(), "Check: no transaction was submitted\n");
  std::optional<Verdict> one;
  std::optional<Verdict> other;
  summary.Settle(one, {});
  EXPECT_EQ(summary.Status(none, true, WarningKinds()), 0);
  summary.Settle(other, {.kind = Verdict::Kind::kNotChecked, .detail = "too large"});
  EXPECT_EQ(summary.Status(none, true, WarningKinds()), kNotCheckedStatus);
  summary.Settle(one, {.kind = Verdict::Kind::kNotDeterministic, .detail = "cc Pay"});
  summary.Settle(one, {});
  summary.Explain("cc Pay", "the clock");
  EXPECT_EQ(summary.Status(none, true, WarningKinds()), kNotDeterministicStatus);
  EXPECT_EQ(summary.Lines(),
            "Check: 0 deterministic, 1 not deterministic, 1 not checked\n"
            "  1 not checked: too large\n"
            "  1 not deterministic: cc Pay; likely cause: the clock\n");
}

base::Result<DevPlan> PlanAccepting(const std::string& list) {
  return ParsePlanFile("organizations: [{msp_id: A, peers: [p]}]\nchaincodes: [{name: cc, accept: " + list + "}]",
                       "plan");
}

TEST(CheckFindings, EveryKindOfWarningFailsARunOnlyOnRequest) {
  for (auto number = std::to_underlying(FindingKind::kReadAfterWrite);
       number < std::to_underlying(FindingKind::kNotDeterministic); ++number) {
    const auto kind = static_cast<FindingKind>(number);
    SCOPED_TRACE(NameOfFinding(kind));
    const std::vector<DevDefinition> chaincodes;
    Findings findings(chaincodes);
    Summary summary;
    std::optional<Verdict> verdict;
    summary.Settle(verdict, {});
    if (std::ranges::count(kBuildKinds, kind) > 0) {
      findings.SetPackageProblems("cc", {"a problem"}, kind);
    } else {
      findings.Add("cc", "Bid", {kind, "a problem", ""});
    }
    EXPECT_EQ(summary.Status(findings, false, {}), 0);
    EXPECT_NE(summary.Status(findings, false, {NameOfFinding(kind)}), 0);
    EXPECT_NE(summary.Status(findings, true, WarningKinds()), 0);
  }
}

TEST(CheckFindings, AKindHasTheStatusOfItsConsequence) {
  const std::vector<DevDefinition> chaincodes;
  Findings findings(chaincodes);
  Summary summary;
  std::optional<Verdict> verdict;
  summary.Settle(verdict, {});
  findings.Add("cc", "Bid", {FindingKind::kSharedField, "", ""});
  findings.Add("cc", "Bid", {FindingKind::kReturnedError, "", ""});
  for (const FindingKind kind : kBuildKinds) findings.SetPackageProblems("cc", {"a problem"}, kind);
  EXPECT_EQ(summary.Status(findings, true, {"shared-field"}), kNotDeterministicStatus);
  EXPECT_EQ(summary.Status(findings, true, {"returned-error"}), kStrictStatus);
  findings.SetPackageProblems("cc", {}, FindingKind::kJarName);
  EXPECT_EQ(summary.Status(findings, true, {"jar-name"}), 0);
  EXPECT_EQ(summary.Status(findings, true, {"outdated-lock"}), kRefusedStatus);
  findings.SetPackageProblems("cc", {"it runs a.js"}, FindingKind::kStaleOutput);
  EXPECT_THAT(findings.Lines(),
              ::testing::HasSubstr("Builds with warnings:\n  chaincode cc: it runs a.js [stale-output]"));
  EXPECT_EQ(summary.Status(findings, true, {"stale-output"}), kRefusedStatus);
}

TEST(CheckFindings, EachIsToldOnceForAFunctionAndCountsUnlessThePlanAcceptsIt) {
  const DevPlan plan = PlanAccepting(R"([package, "hot-key:Mint"])").value();
  Findings findings(plan.chaincodes);
  Summary summary;
  std::optional<Verdict> verdict;
  summary.Settle(verdict, {});
  findings.Add("cc", "Token:Mint", {FindingKind::kHotKey, "used a", "", 5});
  EXPECT_THAT(findings.SetPackageProblems("cc", {"no script"}), IsEmpty());
  EXPECT_EQ(summary.Status(findings, true, WarningKinds()), 0);

  EXPECT_TRUE(findings.Add("cc", "Bid", {FindingKind::kHotKey, "used a", "", 5}));
  EXPECT_FALSE(findings.Add("cc", "Bid", {FindingKind::kHotKey, "used b", "", 6}));
  findings.NoteEdit("cc");
  EXPECT_TRUE(findings.Add("cc", "Bid", {FindingKind::kHotKey, "used c", "", 5}));
  EXPECT_EQ(findings.Lines(),
            "Transactions that may conflict in production:\n  6 used b: cc Bid [hot-key]\nAccepted findings: 2\n");
  EXPECT_EQ(summary.Status(findings, true, WarningKinds()), kStrictStatus);

  EXPECT_THAT(findings.SetPackageProblems("other", {"no script"}), SizeIs(1));
  EXPECT_THAT(findings.SetPackageProblems("other", {"no script"}), IsEmpty());
  EXPECT_EQ(summary.Status(findings, false, {}), kRefusedStatus);
  findings.SetPackageProblems("other", {});
  EXPECT_EQ(summary.Status(findings, false, {}), 0);
}

TEST(CheckFindings, AnEntryThatCouldAcceptNothingIsRefusedWithItsLine) {
  for (const char* list : {"[hotkey]", "['hot-key:']", "[{hot-key: Mint}]", "['package:Mint']"}) {
    const auto plan = PlanAccepting(list);
    ASSERT_FALSE(plan) << list;
    EXPECT_THAT(plan.error().message, HasSubstr("plan:2"));
  }
}

TEST(CheckRisks, AKeyIsNamedWhenManyTransactionsOfOneChainReadAndWriteIt) {
  const Execution update{.exchanges = {Answered(Get("total")), Answered(Get("settings")), Answered(Put("total", "1")),
                                       Answered(Put("total", "2")), Answered(Put("last", "1"))}};
  ConflictRisks risks;
  const auto add = [&](const std::string& channel) { return risks.Add(channel, EffectsOf(update)); };
  for (int chain = 0; chain < 2; ++chain) {
    risks.Restart();
    for (std::size_t i = 1; i < kHotKeyTransactions; ++i) EXPECT_EQ(add("one").size() + add("two").size(), 0U);
  }
  EXPECT_EQ(add("one").at(0).brief, "read and wrote key 'total' of cc in channel one");
  EXPECT_EQ(add("one").at(0).transactions, 6U);
}

TEST(CheckRisks, ARichQueryIsNamedOnlyInATransactionThatWrites) {
  const Exchange query = Answered(MessageOf(Message::GET_QUERY_RESULT, protos::GetQueryResult()));
  ConflictRisks risks;
  EXPECT_THAT(risks.Add("one", EffectsOf({.exchanges = {query}})), IsEmpty());
  EXPECT_EQ(risks.Add("one", EffectsOf({.exchanges = {query, Answered(Put("a", "1"))}})).at(0).brief,
            "with a rich query and writes");
}

TEST(CheckRisks, ARangeIsNamedWhenItsKeysChangeBetweenTransactionsThatWrite) {
  ConflictRisks risks;
  const auto add = [&](const std::vector<std::string>& rows, const std::string& written) {
    return risks.Add("one", EffectsOf({.exchanges = {RangeWith(rows), Answered(Put(written, "1"))}})).size();
  };
  for (const char* written : {"b", "sum", "c"}) EXPECT_EQ(add({"b"}, written), 0U);
  EXPECT_EQ(add({"b"}, "sum"), 1U);  // The new key is not committed yet.
  EXPECT_EQ(add({"b", "c"}, "sum"), 1U);
  risks.Restart();
  EXPECT_EQ(add({}, "sum"), 0U);
}

TEST(CheckMistakes, AReadCountsOnlyIfItMissesAnEarlierWriteOfItsTransaction) {
  const auto find = [](const Exchange& first, const Exchange& second) {
    return BriefOf(FindReadAfterWrite(EffectsOf({.exchanges = {first, second}})));
  };
  const Exchange write = Answered(Put("c", "new"));
  EXPECT_EQ(find(write, Answered(Get("c"), "old")), "read 'c' of cc after changing it");
  EXPECT_EQ(find(Answered(Put("c", "")), RangeWith({"c"})), "read 'c' of cc after changing it");
  EXPECT_EQ(find(write, RangeWith({"b"})), "read range 'a' to 'm' of cc after changing 'c'");
  EXPECT_EQ(find(write, RangeWith({"b"}, true)), "");
  EXPECT_EQ(find(Answered(Put("m", "new")), RangeWith({})), "");
  EXPECT_EQ(find(Answered(Get("c"), "old"), write), "");
  EXPECT_EQ(find(write, Answered(Get("c"), "new")), "");
  EXPECT_EQ(find(write, Answered(Get("c"), "old", "bank")), "");
  EXPECT_EQ(find(Answered(Put("c", "new", "prices")), Answered(Get("c"), "old")), "");
}

TEST(CheckMistakes, APolicyIsDroppedUnlessItsKeyEndsWithAValue) {
  const auto guard = [](const std::string& key, const std::string& policy = "policy") {
    protos::PutStateMetadata put;
    put.set_key(key);
    put.mutable_metadata()->set_value(policy);
    return Answered(MessageOf(Message::PUT_STATE_METADATA, put));
  };
  const auto find = [](std::vector<Exchange> exchanges) {
    const auto exists = [](const LedgerAccess& access) { return access.key == "old"; };
    return BriefOf(FindDroppedPolicy(EffectsOf({.exchanges = std::move(exchanges)}), exists));
  };
  EXPECT_EQ(find({guard("new")}), "set the policy of 'new' of cc, which has no value");
  EXPECT_NE(find({guard("new"), Answered(Put("new", "1", "prices"))}), "");
  EXPECT_NE(find({guard("old"), Answered(Put("old", ""))}), "");
  EXPECT_EQ(find({guard("old")}), "");
  EXPECT_EQ(find({guard("new"), Answered(Put("new", "1"))}), "");
  EXPECT_EQ(find({guard("new"), guard("new", "")}), "");
}

TEST(CheckMistakes, AQueryThatThePeerHasCutIsNamed) {
  EXPECT_EQ(BriefOf(FindCutQuery({.reached_query_limit = 7})), "reached the limit of 7 rows in a query");
  EXPECT_EQ(BriefOf(FindCutQuery({})), "");
}

TEST(CheckLeaks, OnlyValuesThatAreWorthKeepingSecretCountAndTheyAreNotShown) {
  const auto find = [](const std::string& secret, const std::string& published) {
    endorsement::Proposal proposal;
    proposal.seconds = 1'798'345'621;
    const auto finding =
        FindPrivateLeak(proposal, {},
                        EffectsOf({.exchanges = {Answered(Get("catalogue"), R"(Blue bicycle 28, Nuts \u0026 bolts)"),
                                                 Answered(Put("deal-4711", secret, "deals")),
                                                 Answered(Put("log", "<" + published + ">"))}}));
    return finding ? finding->text : "";
  };
  for (const char* value :
       {"", "48000", "approved", "IN_TRANSIT", "100000000", "2027-01-15T08:00:00Z", "1798345621000", "Seller1MSP",
        "deal-4711", "Blue bicycle 28", "x509::CN=ann", R"({"status":"ok"})", R"({"id":"deal-4711"})"}) {
    EXPECT_EQ(find(value, value), "") << value;
  }
  for (const char* value : {"salt 48000 9f2c", R"({"price":48000})", R"({"docType":"case","of":"Ann","has":"flu"})",
                            "\xff\x01\x02 48000"}) {
    EXPECT_THAT(find(value, value), ::testing::AllOf(HasSubstr("'deal-4711' (collection deals) in a public value"),
                                                     ::testing::Not(HasSubstr("48000"))));
    EXPECT_EQ(find(value, "something else"), "");
  }
  EXPECT_NE(find(R"({"buyer":{"accounts":["DE89 3704 0044"]}})", "DE89 3704 0044"), "");
  for (const char* time : {"2027-01-15 08:00:00.25 +0000 UTC", "Fri, 15 Jan 2027 08:00:00 GMT", "1/15/2027, 8:00:00 AM",
                           "Fri Jan 15 2027 08:00:00 GMT+0000 (Coordinated Universal Time)"}) {
    EXPECT_EQ(find(time, time), "") << time;
  }
  EXPECT_NE(find("surgery at 08:00:00", "surgery at 08:00:00"), "");
  EXPECT_EQ(find(R"({"docType":"org.clinic.Patient","at":{"nanos":123456789}})", "org.clinic.Patient 123456789"), "");
  EXPECT_NE(find("Inn & Sons", R"(Inn \u0026 Sons)"), "");
  EXPECT_NE(find(R"({"to":"Inn & Sons\nDock 4"})", R"(Inn & Sons\nDock 4)"), "");
  EXPECT_EQ(find("Nuts & bolts", "Nuts & bolts"), "");
  for (const char* text : {"", "a", "ab"})
    EXPECT_NE(find("broken left arm", base::EncodePaddedBase64(text + std::string("broken left arm!"))), "") << text;
  EXPECT_NE(find("broken left arm", base::ToHex("broken left arm")), "");
  for (const char* text : {R"({"id":1,"Price": 7})", R"("{\"price\":\"7.0\"}")", "price=7"})
    EXPECT_THAT(find(R"({"grade":"B","price":7})", text), HasSubstr("of a key (collection deals)")) << text;
  for (const char* text : {R"({"price":70})", R"({"price":7.5})", R"({"list_price":7})", R"({"size":7})", "price7"})
    EXPECT_EQ(find(R"({"grade":"B","price":7})", text), "") << text;
  for (const char* field :
       {R"("id":5)", R"("ownerID":5)", R"("version":2)", R"("fee":0)", R"("bicycle":28)", R"("":5)"})
    EXPECT_EQ(find(std::string("{") + field + "}", field), "") << field;
}

// `respond` stands for the chaincode. It gets the conditions, and the numbers of the process and of the step in it.
std::string CauseOf(const std::function<std::string(const Conditions&, int process, std::size_t step)>& respond,
                    const std::vector<Use>& uses = {}) {
  const Part part = PartsOf({})->front();
  int processes = 0;
  const auto execute = [&](const Trial& trial) {
    TrialResult result;
    for (std::size_t i = 0; i < trial.steps.size(); ++i) {
      if (trial.steps[i].executes_part)
        result.replays.emplace_back(part).End(Completed(respond(trial.conditions, processes, i)));
    }
    ++processes;
    return result;
  };
  std::vector<TrialResult> results;
  for (std::variant<std::string, Trial> next = Trial();;
       next = SearchCause(results, {&part}, {.repetitions = 8, .confirmations = 3})) {
    if (const auto* cause = std::get_if<std::string>(&next)) return fmt::format("{} ({} processes)", *cause, processes);
    results.push_back(execute(std::get<Trial>(next)));
    results.back().uses = uses;
  }
}

TEST(CheckCause, TheConditionThatChangesTheResultIsNamed) {
  for (const auto& one : {std::pair(&Conditions::is_clock_stopped, "the clock"),
                          {&Conditions::has_other_zone, "the time zone"},
                          {&Conditions::has_other_peer, "the MSP id"},
                          {&Conditions::has_other_locale, "the locale"},
                          {&Conditions::has_other_host, "the host"},
                          {&Conditions::has_only_fabric_variables, "an environment"},
                          {&Conditions::has_empty_folder, "the temporary"}}) {
    EXPECT_THAT(CauseOf([&](const Conditions& under, int, std::size_t) { return under.*one.first ? "a" : "b"; }),
                StartsWith(one.second));
  }
  EXPECT_THAT(CauseOf([](const Conditions&, int, std::size_t step) { return std::to_string(step); }),
              StartsWith(std::string(kMemoryCause)));
  EXPECT_THAT(CauseOf([](const Conditions&, int process, std::size_t step) {
                return (process + static_cast<int>(step)) % 3 == 0 ? "a,b" : "b,a";
              }),
              StartsWith("the order of a map"));
}

TEST(CheckCause, NoConditionIsBlamedForACoincidenceOrForAChangeOutside) {
  const auto is_modest = ::testing::AnyOf(StartsWith("chance"), StartsWith("not known"));
  EXPECT_THAT(CauseOf([](const Conditions&, int, std::size_t step) { return step == 0 ? "a,b" : "b,a"; }), is_modest);
  for (int odd = 0; odd < 10; ++odd) {
    EXPECT_THAT(CauseOf([&](const Conditions&, int process, std::size_t) { return process == odd ? "a" : "b"; }),
                is_modest);
    EXPECT_THAT(CauseOf([&](const Conditions&, int process, std::size_t) { return process > odd ? "a" : "b"; }),
                is_modest);
  }
}

TEST(CheckCause, AUseThatWasSeenEndsTheSearchOnlyIfItFitsTheControls) {
  const Use clock{{FindingKind::kReadsClock, "", ""}, "clock at 7"};
  const Use service{{FindingKind::kOpensConnection, "", ""}, "service at 9"};
  const auto by_clock = [](const Conditions& under, int, std::size_t) { return under.is_clock_stopped ? "a" : "b"; };
  const auto by_zone = [](const Conditions& under, int, std::size_t) { return under.has_other_zone ? "a" : "b"; };
  const auto by_process = [](const Conditions&, int process, std::size_t) { return std::to_string(process); };
  EXPECT_EQ(CauseOf(by_clock, {service, clock}), "clock at 7 (3 processes)");
  EXPECT_EQ(CauseOf(by_process, {clock, service}), "service at 9 (3 processes)");
  EXPECT_THAT(CauseOf(by_process, {clock}), StartsWith("chance"));
  EXPECT_THAT(CauseOf(by_zone, {clock, service}), StartsWith("the time zone"));
}

class CheckPackage : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return FullPath(folder_->path()) + "/" + name; }
  void Write(const std::string& name, const std::string& text = {}) const { ASSERT_TRUE(PutFile(Path(name), text)); }
  std::vector<std::string> Problems(const std::string& language, bool is_service = false) const {
    return FindPackageProblems({"", Path("cc"), Path("out"), language, is_service}, Path("cc/grapevine-dev"));
  }

  const std::unique_ptr<TemporaryFolder> folder_ = TemporaryFolder::Make("test").value();
};

TEST_F(CheckPackage, AClockThatIsReadOnlyForALogIsNoUse) {
  // The clock is read in the second line, and its function is called in the third.
  const auto is_found = [&](const std::string& text) {
    Write("cc/code", text);
    return !FindUses("clock\t\ttime.Now\t" + Path("cc/code:2\t") + Path("cc/code:3\n"), 0, {"", Path("cc"), "", "go"},
                     Path("tmp"))
                .empty();
  };
  for (const char* text :
       {"\nconsole.log(new Date());", "this.logger.info(\n  Date.now(), id);",
        "\n\tstart := time.Now()\n\n\ttook := time.Since(start)\n\tdefer log.Print(took)\n}\nstart++",
        "\n\tdefer note(stub, time.Now(), &r)\n}\nfunc note(s S, t time.Time, r *R) {\n\tlog.Print(time.Since(t))\n}",
        "\n  const t = Date.now();\n  note(t);\n}\nfunction note(since) {\n  console.log(since);\n}",
        "\n  const t = Date.now();\n  this._took(t);\n }\n _took(t) {\n  console.log(t);\n }\n Put(t) {\n  put(t);",
        "\n  await this.took(id, Date.now());\n }\n private async took(id: string, t: number) {\n  console.log(t);",
        "\n  took(Date.now());\n}\nfunction took(t) { /* in ms */\n  console.log(t);\n}",
        "\n  took(Date.now());\n}\nconst took = (t) => {\n  console.log(t);\n};",
        "\n\tdefer s.took(time.Now())\n}\nfunc (s *Shop) took(t time.Time) {\n\tlog.Print(time.Since(t))\n}",
        "\n  return Date.now() - since;\nconsole.log(this.elapsed(t));"}) {
    EXPECT_FALSE(is_found(text)) << text;
  }
  for (const char* text :
       {"", "\nasset.log.push(new Date());", "\nthis.log(ctx, Date.now());", "\nconsole.log(1); put(Date.now());",
        "\nconst now = Date.now();\nconsole.log(now);\nif (now > end) return;",
        "\nlast = Date.now();\nconsole.log(last);", "\nnow, id := time.Now(), 1\nlog.Print(id)",
        "\nnow := time.Now()\nday := now.Day()\nlog.Print(now)\nput(day)", "\n\tdefer logTx(time.Now())",
        "\n\tlogTx(id, time.Now())\n}\nfunc logTx(id string, t time.Time) {\n\tlog.Print(id, t)\n\tput(t)\n}",
        "\n\tnote(put(time.Now()))\n}\nfunc note(e error) {\n\tlog.Print(e)\n}",
        "func again(t time.Time) {\n\tagain(time.Now())\n\tagain(t)\n}",
        "\n  this.took(Date.now());\n }\n took(t) {\n  console.log(t);\n  this.last = t;\n }",
        "\n  a.took(Date.now());\n }\n took(t) {\n  console.log(t);\n }\n took(t) {\n  put(t);\n }",
        "\n  this.list.push(Date.now());\n }\n push(t) {\n  console.log(t);\n }",
        "\nawait this.auditLog.log(ctx, Date.now());", "\nconsole.log(await put(Date.now()));",
        "\n  return Date.now();\nput(this.now());"}) {
    EXPECT_TRUE(is_found(text)) << text;
  }
}

TEST_F(CheckPackage, AUseCountsAtTheChaincodesOwnLineUnlessALibraryHasItsOwnPurpose) {
  for (const char* name : {"cc/rates.json", "rates.json", "tmp/note"}) Write(name);
  const auto find = [&](const std::string& line, const char* language, bool is_at_start = false,
                        bool is_service = false) {
    const std::string list = line + "\t" + Path("cc/lib/a:7\tfabric-shim/lib/handler.js\n");
    const auto uses = FindUses(list + list + "clock", is_at_start ? 2 * list.size() : 0,
                               {"", Path("cc"), "", language, is_service}, Path("tmp"));
    return uses.size() == 1 ? uses[0].finding.brief : std::to_string(uses.size());
  };
  EXPECT_EQ(find("random\t\tuuid/v4.js", "node"), "drew random numbers at lib/a:7");
  EXPECT_EQ(find("random\t\tuuid/v4.js", "node", true), "0");
  EXPECT_EQ(find("connection\t\tnet/http.Get", "go"), "opened a connection at lib/a:7");
  for (const char* frame : {"net/http.Get", "log.Print", "fabric-shim/lib/stub.js", "/format.js:3\twinston/index.js"})
    EXPECT_EQ(find(std::string("clock\t\t") + frame, "go"), "0") << frame;
  EXPECT_EQ(find("file\trates.json", "go"), "read rates.json at lib/a:7");
  EXPECT_EQ(find("file\t../rates.json", "node", true), "read ../rates.json at lib/a:7");
  EXPECT_EQ(find("file\t../rates.json", "node", true, true), "0");
  for (const std::string& file : {Path("cc/rates.json"), Path("tmp/note"), Path("absent")})
    EXPECT_EQ(find("file\t" + file, "node"), "0") << file;
}

TEST_F(CheckPackage, AnAcceptedLineHidesNoOtherLine) {
  std::string list;
  for (const char* line : {"7", "7", "70", "8"}) list += fmt::format("clock\t\t{}:{}\n", Path("cc/lib/a.js"), line);
  const auto uses = FindUses(list, 0, {"", Path("cc"), "", "node", false, {"reads-clock:lib/a.js:7"}}, Path("tmp"));
  ASSERT_THAT(uses, SizeIs(2));
  EXPECT_EQ(uses[0].finding.brief, "read the clock at lib/a.js:70");
  EXPECT_EQ(uses[0].muted_place, "");
  EXPECT_EQ(uses[1].muted_place, "lib/a.js:7");
}

TEST_F(CheckPackage, HintsGiveNoWarningAndNameOnlyTheFirstOwnLines) {
  Write("cc/order");
  std::string list = "hint\torder\tmaps.Keys\tslices.Sorted[...]\t/a.go:9\nhint\tzone\tlog.Print\t/a.go:9\nhint\n";
  for (const int line : {1, 1, 2, 3, 4, 5, 6, 7})
    list += fmt::format("hint\torder\t{}:{}\t/b.go:1\n", Path("cc/a.go"), line);
  const BuiltChaincode built{"", Path("cc"), "", "go"};
  EXPECT_THAT(FindUses(list, 0, built, Path("tmp")), IsEmpty());
  EXPECT_EQ(DescribeHints(FindHints(list, built), {"zone", "clock"}), "");
  EXPECT_EQ(DescribeHints(FindHints(list, built), {"order"}),
            ". Lines to check: a.go:1, a.go:2, a.go:3, a.go:4, a.go:5 and more");
}

TEST_F(CheckPackage, EachFileThatFabricRefusesIsNamed) {
  const std::string index = R"({"index":{"fields":["owner"]}})";
  Write("cc/META-INF/statedb/couchdb/indexes/good.json", index);
  Write("cc/META-INF/statedb/couchdb/indexes/.hidden");
  Write("cc/grapevine-dev/network.json");
  std::filesystem::create_symlink("nowhere", Path("cc/grapevine-dev/link"));
  EXPECT_THAT(Problems("go"), IsEmpty());
  Write("cc/META-INF/statedb/couchdb/index/owner.json", index);
  Write("cc/META-INF/statedb/couchdb/indexes/README.md");
  Write("cc/META-INF/statedb/couchdb/indexes/comma.json", index + ",");
  Write("cc/META-INF/statedb/couchdb/indexes/marked.json", "\xef\xbb\xbf" + index);
  std::filesystem::create_symlink("..", Path("cc/shared"));
  EXPECT_THAT(Problems("go"), ElementsAre(HasSubstr("index/owner.json"), HasSubstr("README"), HasSubstr("comma.json"),
                                          HasSubstr("byte-order mark"), HasSubstr("cc/shared")));
  EXPECT_THAT(Problems("go", true), SizeIs(3));
}

TEST_F(CheckPackage, GoNeedsItsCodeInItsModule) {
  for (const char* name : {"go.mod", "cc/main.go", "model/asset.go"}) Write(name);
  Write("out/sources", fmt::format("file {}\nfile {}\n", Path("cc/main.go"), Path("model/asset.go")));
  EXPECT_THAT(Problems("go"), IsEmpty());
  Write("cc/go.mod");
  Write("out/completed.mod");
  EXPECT_THAT(Problems("go"), ElementsAre(HasSubstr("go mod tidy"), HasSubstr("the code in ../model")));
}

TEST_F(CheckPackage, TheListOfDeploysPackageDecidesWhatIsLacking) {
  for (const char* name : {"cc/go.mod", "cc/go.work", "cc/main.go", "cc/.env", "common/a.go"}) Write(name);
  std::filesystem::create_symlink("nowhere", Path("cc/ignored"));
  Write("out/sources", fmt::format("file {}\n", Path("cc/go.work")));
  Write("out/packed", fmt::format("file {0}\nneeds {0}\nneeds {1}\nneeds {2}\n", Path("cc/main.go"), Path("cc/.env"),
                                  Path("common/a.go")));
  EXPECT_THAT(Problems("go"), ElementsAre(HasSubstr("it needs .env"), HasSubstr("the code in ../common")));
  Write("out/packed", "problem git is missing");
  EXPECT_THAT(Problems("go"), ElementsAre(HasSubstr("cc/ignored"), "git is missing"));
}

TEST_F(CheckPackage, NpmMustBeAbleToInstallTheLibraries) {
  Write("cc/package.json", R"({"scripts":{"start":"x"},"dependencies":{"a":"file:a.tgz","b":"file:../b","c":"1.0"}})");
  Write("cc/package-lock.json", R"({"packages":{"node_modules/a":{},"node_modules/b":{}}})");
  EXPECT_THAT(Problems("node"), ElementsAre(HasSubstr("file:../b"), HasSubstr("lacks the library c")));
  Write("cc/package.json", R"({"scripts":{"start":"x"},"devDependencies":{"b":"file:../b","d":"1.0"}})");
  EXPECT_THAT(Problems("node"), ElementsAre(HasSubstr("lacks the library d")));
  for (const char* odd : {"", "[]", R"({"scripts":7,"dependencies":{"a":null}})"}) {
    Write("cc/package.json", odd);
    EXPECT_THAT(Problems("node"), ElementsAre(HasSubstr("no start script")));
  }
}

TEST_F(CheckPackage, JavaMustBuildWithoutTheFoldersAroundIt) {
  Write("pom.xml", "<parent><artifactId>published</artifactId></parent><artifactId>top</artifactId>");
  Write("cc/pom.xml", "<parent><artifactId>published</artifactId></parent>");
  EXPECT_THAT(Problems("java"), IsEmpty());
  Write("cc/pom.xml", "<parent><artifactId>top</artifactId></parent>");
  EXPECT_THAT(Problems("java"), ElementsAre(HasSubstr("../pom.xml")));
  Write("cc/build.gradle", "dependencies { implementation project(':model') }");
  EXPECT_THAT(Problems("java"), ElementsAre(HasSubstr("Gradle")));
  Write("cc/settings.gradle");
  EXPECT_THAT(Problems("java"), IsEmpty());
}

}  // namespace
}  // namespace grapevine::tools::check
