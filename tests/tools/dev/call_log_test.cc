// The log of calls of a development network, with executions that the tests make up, on virtual time.
#include "dev/calls/call_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "crypto/hash.h"
#include "dev/calls/likely_cause.h"
#include "dev/calls/shown_text.h"
#include "simulation/scheduler.h"
#include "testnet/transactions.h"
#include "wire/field_writer.h"

namespace grapevine::tools {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;
using namespace std::string_literals;

class CallLogTest : public ::testing::Test {
 protected:
  using Request = chaincode::Message;
  using Ran = endorsement::Execution;
  using Fields = wire::FieldWriter;

  static std::string IdOf(const std::string& nonce) { return testnet::MakeTransactionId(nonce, "creator"); }

  // Returns a signed proposal for the function Sell of a chaincode.
  static base::Bytes ProposalOf(const std::string& nonce, const std::string& argument = "a",
                                const std::string& name = "shop") {
    const std::string chaincode = Fields().Bytes(2, name).Take();
    const std::string channel = Fields()
                                    .Integer(1, 3)
                                    .Bytes(4, "ch")
                                    .Bytes(5, IdOf(nonce))
                                    .Bytes(7, Fields().Bytes(2, chaincode).Take())
                                    .Take();
    const std::string signer = Fields().Bytes(1, "creator").Bytes(2, nonce).Take();
    const std::string input = Fields().Element(1, "Sell").Element(1, argument).Take();
    const std::string invocation = Fields().Bytes(1, Fields().Bytes(2, chaincode).Bytes(3, input).Take()).Take();
    const std::string transient = Fields().Bytes(1, "price").Bytes(2, "secret").Take();
    const std::string proposal = Fields()
                                     .Bytes(1, Fields().Bytes(1, channel).Bytes(2, signer).Take())
                                     .Bytes(2, Fields().Bytes(1, invocation).Bytes(2, transient).Take())
                                     .Take();
    return base::Bytes(Fields().Bytes(1, proposal).Bytes(2, "signature").Take());
  }

  static endorsement::Exchange Ask(Request::Type type, const std::string& key, const std::string& second = {},
                                   const std::string& answer = {}) {
    endorsement::Exchange exchange{.chaincode = "shop", .request = {}, .answer = answer};
    exchange.request.set_type(type);
    exchange.request.set_txid(IdOf("1"));
    exchange.request.set_payload(Fields().Bytes(1, key).Bytes(2, second).Take());
    return exchange;
  }

  static Ran Writing(const std::string& value, const std::string& read = "old") {
    return {.exchanges = {Ask(Request::GET_STATE, "k", "", read), Ask(Request::PUT_STATE, "k", value)},
            .payload = value + read};
  }

  void Execute(const std::string& peer, const std::string& nonce, Ran ran, const std::string& argument = "a") {
    log_.BeginAtPeer(peer, ProposalOf(nonce, argument))(std::make_shared<const Ran>(std::move(ran)));
  }

  // Returns what the terminal has got since the last call.
  std::string Told() {
    std::string told = terminal_.str();
    terminal_.str("");
    return told;
  }
  nlohmann::json Details(std::uint64_t number) const { return nlohmann::json::parse(log_.Describe(number)); }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  std::ostringstream terminal_;
  CallLog log_{executor_, terminal_, {.max_calls = 3, .max_bytes = 100'000}};
};

TEST_F(CallLogTest, ProposalsThatAClientSendsToEachPeerItselfAreCompared) {
  Execute("one", "1", Writing("count 1"));
  Execute("two", "1", Writing("count 2"));
  Execute("three", "1", Writing("count 3"));
  scheduler_.RunFor(1h);
  EXPECT_EQ(Told(), "proposal  " + IdOf("1").substr(0, 8) +
                        "  shop Sell  failed: the endorsements differ  [by an unreadable identity; arguments 'a'; "
                        "read 'k']\n    write of 'k' in shop\n      one  'count 1'\n      two  'count 2'\n"
                        "    likely cause: " +
                        std::string(DescribeCause(Cause::kCounter)) + " (a guess from the values; --check tests it)\n");
  EXPECT_EQ(Details(0)["differences"][0]["second"], "'count 2'");

  Execute("one", "2", Writing("2", "1"));
  Execute("two", "2", Writing("3", "2"));
  EXPECT_THAT(Told(), HasSubstr("likely cause: another transaction has changed what it reads"));
}

TEST_F(CallLogTest, AProposalGetsOneLineUnlessItReachesABlockSoon) {
  Execute("one", "1", {.exchanges = {Ask(Request::GET_STATE, "k")}});
  for (const char* nonce : {"2", "3"}) {
    for (const char* peer : {"one", "two"}) Execute(peer, nonce, Writing("new"));
  }
  EXPECT_THAT(log_.Committed(IdOf("3"), 7, 0, true), HasSubstr("arguments 'a'; read 'k']"));
  scheduler_.RunFor(1h);
  EXPECT_THAT(Told(), ::testing::MatchesRegex("[^\n]*Sell  answered  [^\n]*read 'k' .not there.]\n"
                                              "[^\n]*Sell  endorsed, and not in a block so far[^\n]*\n"));
  EXPECT_EQ(Details(2)["block"], 7);
  log_.SetHeight("ch", 7);
  EXPECT_EQ(Details(2)["state"], "undone");
}

TEST_F(CallLogTest, AnEndorsementThatDiffersAfterTheBlockLeavesTheCallValid) {
  Execute("one", "1", Writing("count 1"));
  auto ended = log_.BeginAtPeer("two", ProposalOf("1"));
  log_.Committed(IdOf("1"), 7, 0, false);
  ended(std::make_shared<const Ran>(Writing("count 2")));
  EXPECT_EQ(Details(0)["state"], "valid");
  EXPECT_FALSE(Details(0).contains("error"));
  EXPECT_EQ(Details(0)["differences"][0]["second"], "'count 2'");
  EXPECT_THAT(Told(), HasSubstr("committed, but the endorsements differ"));
}

TEST_F(CallLogTest, WithoutSuccessesOnlyFailuresAreToldAndEachOnce) {
  CallLog quiet(executor_, terminal_, {.shows_successes = false});
  for (const char* error : {"", "too low"}) {
    const base::Bytes proposal = ProposalOf("1"s + error);
    auto ended = quiet.BeginAtGateway(CallKind::kQuery, proposal);
    for (const char* peer : {"one", "two"}) {
      quiet.BeginAtPeer(peer, proposal)(std::make_shared<const Ran>(Ran{.error = error}));
    }
    ended({.code = *error == 0 ? base::StatusCode::kOk : base::StatusCode::kAborted, .message = {}, .details = {}});
  }
  scheduler_.RunFor(1h);
  EXPECT_THAT(Told(), ::testing::MatchesRegex("query  [^\n]*Sell  failed: too low  [^\n]*\n"));
}

TEST_F(CallLogTest, OutputBelongsToTheCallThatRunsOrHasJustEnded) {
  Execute("one", "1", {});
  auto ended = log_.BeginAtPeer("one", ProposalOf("2"));
  log_.AddOutput("one", "shop_1.0", "<b>\x1b");
  log_.AddOutput("two", "shop", "of another peer");
  log_.AddOutput("one", "shopping", "of another chaincode");
  ended(std::make_shared<const Ran>(Ran{.error = "stream terminated"}));
  log_.AddOutput("one", "shop", "panic: no luck");
  scheduler_.RunFor(1h);
  log_.AddOutput("one", "shop", "much later");
  EXPECT_FALSE(Details(0).contains("output"));
  EXPECT_EQ(Details(1)["output"], "<b>\\u001b\npanic: no luck\n");
  EXPECT_EQ(Details(1)["panic"], "panic: no luck");

  Execute("one", "3", {});
  for (int i = 0; i < 100; ++i) log_.AddOutput("one", "shop", std::string(1000, 'x'));
  EXPECT_LE(Details(2)["output"].get<std::string>().size(), 8000U);
}

TEST_F(CallLogTest, OutputBelongsToTheChaincodeWithTheLongestNameThatFitsTheLabel) {
  auto longer = log_.BeginAtPeer("one", ProposalOf("1", "a", "shop_private"));
  auto shorter = log_.BeginAtPeer("one", ProposalOf("2"));
  log_.AddOutput("one", "shop_private_1.0", "of the longer");
  log_.AddOutput("one", "shop_1.0", "of the shorter");
  EXPECT_EQ(Details(0)["output"], "of the longer\n");
  EXPECT_EQ(Details(1)["output"], "of the shorter\n");
}

TEST_F(CallLogTest, APurgeReachesAnOldCallThatACheckRetains) {
  Ran ran{.exchanges = {Ask(Request::GET_STATE, "k", "prices", "4711")}, .payload = "p"};
  ran.outcome.response.set_payload("4711");
  Execute("one", "1", std::move(ran), "secret 4711");
  const base::Handle check = log_.Retain(IdOf("1"));
  for (const char* nonce : {"2", "3", "4"}) Execute("one", nonce, {});
  EXPECT_THAT(log_.DescribeById(IdOf("1")), HasSubstr("secret 4711"));
  log_.Purged("ch", {PrivateKeyDigest("shop", "prices", crypto::Sha256("k").ToString())});
  EXPECT_THAT(log_.DescribeById(IdOf("1")), ::testing::Not(HasSubstr("secret 4711")));
}

TEST_F(CallLogTest, ThePageLearnsWhenACheckBeginsAndEnds) {
  Execute("one", "1", {});
  base::Handle check = log_.Retain(IdOf("1"));
  const auto during = nlohmann::json::parse(log_.List(""));
  EXPECT_TRUE(during["calls"].at(0).contains("checking"));
  check.Reset();
  EXPECT_FALSE(nlohmann::json::parse(log_.List(during["next"].get<std::string>()))["calls"].at(0).contains("checking"));
}

TEST_F(CallLogTest, AnIgnoredErrorAndAFailureAtOnePeerAreFindings) {
  std::vector<std::string> kinds;
  const auto found = [&](const LoggedCall&, const check::Finding& one) {
    kinds.emplace_back(check::NameOfFinding(one.kind));
  };
  const base::Handle observing = log_.Observe({.found = found});
  Ran ignoring = Writing("new");
  ignoring.exchanges.back().answer = base::Fail(base::ErrorCode::kDenied, "no writes after a paginated query");
  Execute("one", "1", ignoring);
  Execute("one", "2", {.error = "no luck"});
  Execute("two", "2", Writing("new"));
  EXPECT_THAT(kinds, ::testing::ElementsAre("ignored-error", "fails-at-one-peer"));
}

TEST_F(CallLogTest, ALateRequestIsAWarningOnlyIfTheTransactionHasSucceeded) {
  const Request late = Ask(Request::PUT_STATE, "b").request;
  Execute("one", "1", {.error = "timeout"});
  log_.AskedLate("one", late);
  auto ended = log_.BeginAtPeer("one", ProposalOf("1"));
  log_.AskedLate("one", Ask(Request::QUERY_STATE_CLOSE, "1").request);
  log_.AskedLate("one", late);
  EXPECT_THAT(Told(), ::testing::Not(HasSubstr("Warning")));
  ended(std::make_shared<const Ran>());
  EXPECT_THAT(Told(), HasSubstr("shop Sell: the chaincode used the ledger (PUT_STATE 'b') after"));

  Ran unanswered = Writing("new");
  unanswered.exchanges.back().answer.reset();
  Execute("one", "2", unanswered);
  EXPECT_THAT(Told(), HasSubstr("(PUT_STATE 'k') after"));
}

TEST_F(CallLogTest, TheDetailsHaveTheRowsOfQueriesAndNoTransientValue) {
  const auto row = [](const char* key) {
    return Fields().Bytes(1, Fields().Bytes(2, key).Bytes(3, "v").Take()).Take();
  };
  Execute("one", "1",
          {.exchanges = {Ask(Request::GET_STATE_BY_RANGE, "\0a\0"s, "\0a\0\U0010ffff"s,
                             Fields().Element(1, row("x")).Bytes(3, "query").Take()),
                         Ask(Request::QUERY_STATE_NEXT, "query", "", Fields().Element(1, row("y")).Take()),
                         Ask(Request::DEL_STATE, "x", "prices")}});
  EXPECT_EQ(Details(0)["reads"], nlohmann::json::parse(R"([
    {"place": "shop", "key": "keys that begin with '\\0a\\0'", "text": "2 rows"},
    {"place": "shop", "key": "x", "text": "v"}, {"place": "shop", "key": "y", "text": "v"}])"));
  EXPECT_EQ(Details(0)["writes"].dump(), R"([{"key":"x","place":"shop, collection prices","text":"deleted"}])");
  EXPECT_EQ(Details(0)["transient"][0], "price");
  EXPECT_THAT(log_.Describe(0), ::testing::Not(HasSubstr("secret")));
}

TEST_F(CallLogTest, TheDetailsHaveTheTextOfAPolicy) {
  const std::string rule = Fields().Bytes(2, Fields().Integer(1, 1).Element(2, "\x08\x00"s).Take()).Take();
  const std::string peer = Fields().Bytes(2, Fields().Bytes(1, "Org2MSP").Integer(2, 3).Take()).Take();
  const std::string entry = Fields().Bytes(2, Fields().Bytes(2, rule).Bytes(3, peer).Take()).Take();
  Ran ran{.exchanges = {Ask(Request::GET_STATE_METADATA, "k"), Ask(Request::PUT_STATE_METADATA, "k")}};
  ran.exchanges[1].request.set_payload(Fields().Bytes(1, "k").Bytes(4, entry).Take());
  Execute("one", "1", std::move(ran));
  EXPECT_EQ(Details(0)["reads"][0]["text"], "none");
  EXPECT_EQ(Details(0)["writes"][0]["text"], "OR('Org2MSP.peer')");
}

TEST_F(CallLogTest, APurgeRemovesTheValueAndTheTransientData) {
  const auto storing = [](const std::string& key) {
    Ran ran{.exchanges = {Ask(Request::PUT_STATE, key)}, .payload = key};
    ran.exchanges[0].request.set_payload(Fields().Bytes(1, key).Bytes(2, "4711").Bytes(3, "prices").Take());
    ran.outcome.response.set_payload("4711");
    return ran;
  };
  const std::set<std::size_t> keys = {PrivateKeyDigest("shop", "prices", crypto::Sha256("k").ToString())};
  Execute("one", "1", {.error = "4711 is too much"});  // It is no longer among the newest at the purge.
  Execute("one", "2", storing("k"), "4711");
  Execute("one", "3", {.exchanges = {Ask(Request::GET_STATE, "k", "prices", "4711")}, .payload = "p"});
  Execute("one", "4", storing("other"));
  log_.Purged("another channel", keys);
  for (std::uint64_t number = 0; number < 4; ++number) EXPECT_THAT(log_.Describe(number), HasSubstr("4711"));
  log_.Purged("ch", keys);
  for (std::uint64_t number = 0; number < 3; ++number) {
    auto details = Details(number);
    details.erase("id");
    EXPECT_THAT(details.dump(), ::testing::Not(HasSubstr("4711")));
    EXPECT_EQ(details["purged"], true);
    EXPECT_EQ(log_.FindProposal(number), nullptr);
  }
  EXPECT_THAT(log_.Describe(3), HasSubstr("4711"));
  EXPECT_NE(log_.FindProposal(3), nullptr);
}

TEST_F(CallLogTest, TheLogIsBoundedAndListsWhatHasChanged) {
  const std::string large(20'000, 'x');
  Execute("one", "1", {}, large);
  const std::string cursor = nlohmann::json::parse(log_.List(""))["next"];
  Execute("one", "2", {}, large);
  EXPECT_EQ(Details(0)["detailsDropped"], true);
  EXPECT_EQ(Details(0)["function"], "Sell");
  EXPECT_FALSE(Details(1).contains("detailsDropped"));
  EXPECT_EQ(nlohmann::json::parse(log_.List(cursor))["calls"].size(), 1U);
  Execute("one", "3", {});
  log_.BeginAtPeer("one", base::Bytes("\xff no proposal"s))(std::make_shared<const Ran>(Ran{.error = "malformed"}));
  const auto all = nlohmann::json::parse(log_.List("of another network"));
  EXPECT_EQ(all["reset"], true);
  EXPECT_EQ(all["first"], 1);
  EXPECT_EQ(all["calls"].size(), 3U);
  EXPECT_EQ(all["calls"][0]["error"], "malformed");
  EXPECT_EQ(log_.Describe(0), "null");
}

TEST_F(CallLogTest, ACallWithAWarningOutlastsTheNewestOnesEvenIfTheWarningComesLate) {
  Ran answering;
  answering.outcome.response.set_payload("sold");
  for (const char* nonce : {"1", "2"}) Execute("one", nonce, answering);
  base::Handle warned = log_.Retain(IdOf("1"));
  base::Handle sound = log_.Retain(IdOf("2"));
  for (const char* nonce : {"3", "4", "5"}) Execute("one", nonce, {});
  log_.Warn(IdOf("1"), "it differs");
  log_.Explain(IdOf("1"), {.list = {{"response", "'sold'", "'kept'"}}, .cause = "the clock"});
  warned.Reset();
  sound.Reset();
  EXPECT_EQ(log_.DescribeById(IdOf("1").substr(0, 8)), log_.Describe(0));
  EXPECT_EQ(Details(0)["response"], "sold");
  EXPECT_EQ(Details(0)["checkDifferences"][0]["second"], "'kept'");
  EXPECT_EQ(nlohmann::json::parse(log_.List(""))["calls"][3]["cause"], "the clock");
  EXPECT_EQ(log_.DescribeById(IdOf("2")), "null");
  EXPECT_EQ(log_.DescribeById(""), "null");
}

TEST(ShownText, AnyBytesAreOneShortLine) {
  EXPECT_EQ(ShownValue("<b>\x1b[2J\n\u202e\\", 100), "<b>\\u001b[2J\\n\\u202e\\");
  EXPECT_EQ(ShownKey("\0a\\\0"s, 100), "\\0a\\\\\\0");
  EXPECT_EQ(ShownValue("\xff\x01\x02\x03\x04", 4), "0xff01... (5 bytes)");
  EXPECT_EQ(ShownValue("a\u00e4\u00e4", 4), "a\u00e4... (5 bytes)");
  const std::string around(100'000, '.');
  const auto [first, second] = ShownDifference(around + "one" + around, around + "other" + around);
  EXPECT_THAT(first, ::testing::MatchesRegex("'[.]{50,60}one[.]{100,120}' .200003 bytes."));
  EXPECT_THAT(second, HasSubstr(".other."));
}

TEST(LikelyCause, FollowsFromTheWordsThatDiffer) {
  const auto guess = [](const char* first, const char* second) {
    return GuessCause(first, second, base::WallTime(1'800'000'000s));
  };
  EXPECT_EQ(guess(R"({"at":"2027-01-15T08:00:00.123Z"})", R"({"at":"2027-01-15T08:00:00.132Z"})"), Cause::kClock);
  EXPECT_EQ(guess("Fri Jan 15 2027 08:00:01 GMT", "Fri Jan 15 2027 08:00:02 GMT"), Cause::kClock);
  EXPECT_EQ(guess("asset1800000000123", "asset1800000000127"), Cause::kClock);
  EXPECT_EQ(guess("1800000000.12", "1800000000.57"), Cause::kClock);
  EXPECT_EQ(guess("0.8412937461", "0.1296644012"), Cause::kRandom);
  EXPECT_EQ(guess("id 6f1c22ab-91d0", "id 0be47712-c3aa"), Cause::kRandom);
  EXPECT_EQ(guess(R"(["ann","bob"])", R"(["bob","ann"])"), Cause::kOrder);
  EXPECT_EQ(guess("asset9", "asset10"), Cause::kCounter);
  EXPECT_EQ(guess("by Org1MSP", "by Org2MSP"), Cause::kPeer);
  EXPECT_EQ(guess("heads", "tails"), Cause::kUnknown);
  EXPECT_EQ(guess("", "a"), Cause::kUnknown);
}

}  // namespace
}  // namespace grapevine::tools
