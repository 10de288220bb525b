// What the log and the metrics say of proposals that are not endorsed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "endorsement/proposal_log.h"
#include "endorsement/recorded_network.h"
#include "support/paths.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

struct LoggedFamily {
  explicit LoggedFamily(const char* name) : family(grapevine::testing::TestData() / "endorsement" / name) {}

  const RecordedCase& Case(const std::string& name) const {
    return *std::ranges::find(family.cases, name, &RecordedCase::name);
  }
  std::vector<std::string> Take() {
    auto lines = network.world().log.With("peer.endorser:");
    network.world().log.lines.clear();
    return lines;
  }
  std::vector<std::string> LinesOf(const RecordedCase& recorded) {
    EXPECT_EQ(network.Replay(recorded), "") << recorded.name;
    return Take();
  }

  const RecordedFamily family;
  RecordedNetwork network{family};
};

TEST(Unendorsed, TheLogHasTheCreatorAndTheCauseThatTheClientIsNotTold) {
  LoggedFamily checks("checks");
  EXPECT_THAT(checks.LinesOf(checks.Case("good")), IsEmpty());
  const RecordedCase& stranger = checks.Case("own-ca");
  EXPECT_THAT(checks.LinesOf(stranger),
              ElementsAre(AllOf(StartsWith("WARN peer.endorser: refused proposal [" +
                                           stranger.about["tx_id"].get<std::string>() + "] for chaincode '"),
                                HasSubstr("CN="), HasSubstr("' of 'Org1MSP' (serial "),
                                HasSubstr("creator is malformed: "), HasSubstr("has no chain to"))));
  EXPECT_THAT(checks.LinesOf(checks.Case("bad-signature")), ElementsAre(HasSubstr("creator org [Org1MSP]: ")));
}

TEST(Unendorsed, EachRefusalOrFailureIsLogged) {
  LoggedFamily checks("checks");
  for (const RecordedCase& recorded : checks.family.cases) {
    const nlohmann::json& answer = recorded.newer.answer;
    const bool is_bad = answer.contains("grpc_code") || answer.value("status", 0) >= 400;
    const auto lines = checks.LinesOf(recorded);
    if (!recorded.older) {
      EXPECT_EQ(lines.size(), is_bad ? 1U : 0U) << recorded.name;
    }
  }
}

TEST(Unendorsed, AChaincodeThatNeverAnswersIsLoggedWhetherOrNotTheClientWaits) {
  LoggedFamily checks("checks");
  auto& scheduler = checks.network.world().scheduler;
  base::Handle call = checks.network.Sleep(checks.Case("good"), [](const base::UnaryResult&) {});
  scheduler.RunFor(std::chrono::minutes(1));
  EXPECT_THAT(checks.Take(), ElementsAre(AllOf(HasSubstr("failed to endorse"), HasSubstr("timeout expired"))));
  call = checks.network.Sleep(checks.Case("good"), [](const base::UnaryResult&) {});
  scheduler.RunFor(std::chrono::seconds(1));
  call.Reset();
  EXPECT_THAT(checks.Take(), ElementsAre(HasSubstr("given up after 1000 ms")));
}

TEST(Unendorsed, NamesOfAnyLengthMakeAShortLine) {
  std::string message =
      wire::FieldWriter().Bytes(4, std::string(1 << 20, 'c')).Bytes(5, std::string(1 << 20, 't')).Take();
  for (int level = 0; level < 3; ++level) message = wire::FieldWriter().Bytes(1, message).Take();
  const std::string text = DescribeProposal(message);
  EXPECT_THAT(text, AllOf(HasSubstr("[ttt"), HasSubstr("channel 'ccc"), HasSubstr("an unreadable identity")));
  EXPECT_LT(text.size(), 1000U);
}

TEST(Unendorsed, TheTextOfAChaincodesErrorIsLoggedOnlyAtDebug) {
  struct LevelLog final : base::LogSink {
    bool Enabled(base::LogLevel level, std::string_view) const override { return level >= lowest; }
    void Write(base::LogLevel, std::string_view, std::string_view line) override { last = line; }

    base::LogLevel lowest = base::LogLevel::kInfo;
    std::string last;
  } sink;
  const auto line_for = [&](std::string message) {
    // The fields lead from the chaincode's name to the signed proposal.
    for (const std::uint32_t field : {2, 2, 7, 1, 1, 1}) message = wire::FieldWriter().Bytes(field, message).Take();
    LogChaincodeError(base::Logger(&sink, "peer"), message, 500, "PRICE-4711");
    return sink.last;
  };
  EXPECT_THAT(line_for("basic"), ::testing::EndsWith("with status 500: a message of 10 bytes"));
  EXPECT_THAT(line_for("qscc"), ::testing::EndsWith(": PRICE-4711"));
  const base::Logger log(&sink, "peer");
  LogFailure(log, {}, "error in simulation: transaction returned with failure: PRICE-4711");
  EXPECT_THAT(sink.last, ::testing::EndsWith("returned with failure: a message of 10 bytes"));
  const std::string remote = "evaluate: chaincode response 500, PRICE: 4711";
  EXPECT_EQ(ErrorForLog(log, remote), "evaluate: chaincode response 500, a message of 11 bytes");
  EXPECT_EQ(ErrorForLog(log, "no route: 7051"), "no route: 7051");
  sink.lowest = base::LogLevel::kDebug;
  EXPECT_EQ(ErrorForLog(log, remote), remote);
  EXPECT_THAT(line_for("basic"), ::testing::EndsWith(": PRICE-4711"));
}

// Alarms of operators count on it.
TEST(Unendorsed, TheOrdinaryErrorsOfChaincodesAreNoEndorsementFailures) {
  LoggedFamily chaincode("public");
  std::map<bool, int> errors;  // by whether the status is below 500
  for (const RecordedCase& recorded : chaincode.family.cases) {
    const int status = recorded.newer.answer.value("status", 0);
    const auto lines = chaincode.LinesOf(recorded);
    if (status >= 400) errors[status < 500] += static_cast<int>(lines.size());
  }
  ASSERT_GT(errors[true], 0);
  ASSERT_GT(errors[false], 0);
  double counted = 0;
  for (const auto& [name, value] : chaincode.network.world().metrics.Snapshot()) {
    if (name.starts_with("endorser_endorsement_failures")) counted += static_cast<double>(value);
  }
  EXPECT_EQ(counted, errors[true]);
}

}  // namespace
}  // namespace grapevine::endorsement::testing
