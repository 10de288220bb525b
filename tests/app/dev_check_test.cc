// Tests the logic of `grapevine dev --check`. tests/dev/check runs it with real chaincodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "dev/check/conflict_risks.h"
#include "dev/check/other_clock.h"
#include "dev/check/replay.h"
#include "dev/check/summary.h"

namespace grapevine::app::check {
namespace {

using chaincode::Message;
using endorsement::Exchange;
using endorsement::Execution;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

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

Message Put(const std::string& key, const std::string& value) {
  protos::PutState put;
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
  Summary summary;
  EXPECT_EQ(summary.Lines(), "Check: no transaction was submitted\n");
  std::optional<Verdict> one;
  std::optional<Verdict> other;
  summary.Settle(one, {});
  EXPECT_EQ(summary.status(), 0);
  summary.Settle(other, {.kind = Verdict::Kind::kNotChecked, .detail = "too large"});
  EXPECT_EQ(summary.status(), kNotCheckedStatus);
  summary.Settle(one, {.kind = Verdict::Kind::kNotDeterministic, .detail = "cc Pay"});
  summary.Settle(one, {});
  summary.Explain("cc Pay", "the clock", Summary::Evidence::kReruns);
  summary.Explain("cc Pay", "a guess", Summary::Evidence::kValues);
  EXPECT_EQ(summary.status(), kNotDeterministicStatus);
  EXPECT_EQ(summary.Lines(),
            "Check: 0 deterministic, 1 not deterministic, 1 not checked\n"
            "  1 not checked: too large\n"
            "  1 not deterministic: cc Pay; likely cause: the clock\n");
}

TEST(CheckRisks, AKeyIsNamedOnceWhenManyTransactionsOfOneChainReadAndWriteIt) {
  const Execution update{.exchanges = {Answered(Get("total")), Answered(Get("settings")), Answered(Put("total", "1")),
                                       Answered(Put("total", "2")), Answered(Put("last", "1"))}};
  ConflictRisks risks;
  const auto add = [&](const std::string& channel) { return risks.Add(channel, "cc Add", EffectsOf(update)).size(); };
  for (int chain = 0; chain < 2; ++chain) {
    risks.Restart();
    for (std::size_t i = 1; i < kHotKeyTransactions; ++i) EXPECT_EQ(add("one") + add("two"), 0U);
  }
  EXPECT_EQ(risks.Lines(), "");
  EXPECT_EQ(add("one"), 1U);
  EXPECT_EQ(add("one"), 0U);
  EXPECT_EQ(risks.Lines(),
            "Transactions that may conflict in production:\n  6 read and wrote key 'total' of cc in channel one\n");
}

TEST(CheckRisks, ARichQueryIsNamedOnlyInATransactionThatWrites) {
  const Exchange query = Answered(MessageOf(Message::GET_QUERY_RESULT, protos::GetQueryResult()));
  const Execution reading{.exchanges = {query}};
  const Execution writing{.exchanges = {query, Answered(Put("a", "1"))}};
  ConflictRisks risks;
  EXPECT_THAT(risks.Add("one", "cc List", EffectsOf(reading)), IsEmpty());
  EXPECT_THAT(risks.Add("one", "cc Sweep", EffectsOf(writing)), SizeIs(1));
  EXPECT_THAT(risks.Add("one", "cc Sweep", EffectsOf(writing)), IsEmpty());
  EXPECT_THAT(risks.Lines(), HasSubstr("  2 with a rich query and writes: cc Sweep\n"));
}

}  // namespace
}  // namespace grapevine::app::check
