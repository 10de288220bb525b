// A status that is too long for its client arrives shortened.
#include "rpc/status_size.h"

#include <gmock/gmock.h>

#include "gateway/gateway.pb.h"
#include "rpc/rpc_fixture.h"
#include "rpc/status_mapping.h"
#include "services/gateway/error_details.h"
#include "wire/field_reader.h"

namespace grapevine::rpc {
namespace {

using base::Status;
using base::StatusCode;
using ::testing::EndsWith;
using ::testing::StartsWith;

std::string RepeatedText(const std::string& part, std::size_t times) {
  std::string text;
  for (std::size_t i = 0; i < times; ++i) text += part;
  return text;
}

// Returns the status of a gateway to which so many endorsers have answered with this text.
Status GatewayFailure(const std::string& text, std::size_t endorsers = 1) {
  std::vector<services::PeerFailure> failures;
  for (std::size_t i = 0; i < endorsers; ++i) {
    failures.push_back({fmt::format("peer{}:7051", i), "Org1MSP", {StatusCode::kUnknown, text, {}}});
  }
  return services::WithDetails(StatusCode::kAborted, text, failures);
}

// Protobuf's own parser also refuses a text that is not UTF-8.
std::vector<::gateway::ErrorDetail> ErrorDetailsIn(const std::string& details) {
  std::vector<::gateway::ErrorDetail> found;
  for (wire::FieldReader status(details); status.Next();) {
    if (!status.field().IsBytes(3)) continue;
    for (wire::FieldReader any(status.field().bytes); any.Next();) {
      if (!any.field().IsBytes(2)) continue;
      EXPECT_TRUE(found.emplace_back().ParseFromString(std::string(any.field().bytes)));
    }
  }
  return found;
}

TEST(StatusSize, AStatusThatFitsIsUnchanged) {
  const Status status = GatewayFailure(std::string(1000, 'x'), 2);
  EXPECT_EQ(Shorten(status, HeaderBytesOf(status)), status);
  EXPECT_NE(Shorten(status, HeaderBytesOf(status) - 1), status);
}

TEST(StatusSize, TextsKeepTheirBeginningInWholeCharacters) {
  for (const std::string character : {"x", "я", "€", "😀"}) {
    const Status status = GatewayFailure(RepeatedText(character, 9000), 2);
    for (std::size_t limit = 8000; limit < 8400; limit += 37) {
      const Status shortened = Shorten(status, limit);
      EXPECT_THAT(HeaderBytesOf(shortened), ::testing::AllOf(::testing::Le(limit), ::testing::Gt(limit * 9 / 10)));
      EXPECT_EQ(shortened.code, StatusCode::kAborted);
      EXPECT_THAT(shortened.message, StartsWith(RepeatedText(character, 200)));
      EXPECT_THAT(shortened.message,
                  EndsWith(fmt::format("{}... (shortened from {} bytes)", character, status.message.size())));
      EXPECT_EQ(shortened, GatewayFailure(shortened.message, 2));
    }
  }
}

TEST(StatusSize, LaterDetailsGiveWayBeforeTextsBecomeUseless) {
  const Status shortened = Shorten(GatewayFailure(std::string(5000, 'x'), 50), 8000);
  const auto details = ErrorDetailsIn(shortened.details);
  ASSERT_GT(details.size(), 10U);
  EXPECT_LT(details.size(), 50U);
  EXPECT_EQ(details.front().address(), "peer0:7051");
  EXPECT_THAT(details.back().message(), StartsWith(std::string(200, 'x')));
}

TEST(StatusSize, OtherDetailsAreKeptWhole) {
  Status status = TestFailure();
  status.message = std::string(9000, 'x');
  EXPECT_THAT(Shorten(status, 8000).details, EndsWith(status.details.substr(status.details.find('\x1a'))));
}

TEST(StatusSize, DamagedDetailsAndTinyLimitsStillGiveAStatusThatFits) {
  const Status whole = GatewayFailure(RepeatedText("я", 200), 2);
  for (std::size_t at = 0; at < whole.details.size(); ++at) {
    Status damaged = whole;
    damaged.details[at] = static_cast<char>(~damaged.details[at]);
    const std::size_t limit = 45 + 2 * at;
    EXPECT_LE(HeaderBytesOf(Shorten(damaged, limit)), limit) << at;
  }
  EXPECT_EQ(Shorten(whole, 0), (Status{StatusCode::kAborted, {}, {}}));
}

TEST(StatusSize, AHeaderValueNeitherBeginsNorEndsWithASpace) {
  EXPECT_EQ(EncodeStatusMessage(" a ü "), "%20a %C3%BC%20");
}

class LongStatusAgainst : public OracleTest {};
INSTANTIATE_TEST_SUITE_P(Grpc, LongStatusAgainst, ::testing::Values("cpp", "go"), OracleName);

// The C++ library announces a limit of 8 KiB, and Go's announces none.
TEST_P(LongStatusAgainst, ItsBeginningAndItsDetailsArrive) {
  Serve();
  const Status status = GatewayFailure(RepeatedText("я ", 100'000));
  const auto serving = server_->ServeUnary(
      "/test/Long", [&](std::unique_ptr<base::UnaryCall> call) { call->Respond({.status = status, .response = {}}); });
  const auto done = RunClient({"--scenario", "unary", "--method", "/test/Long"});
  EXPECT_EQ(done.at("code"), static_cast<int>(StatusCode::kAborted));
  const std::string message = done.at("message");
  EXPECT_THAT(message, StartsWith(RepeatedText("я ", go() ? 3000 : 400)));
  EXPECT_THAT(message, EndsWith("(shortened from 300000 bytes)"));
  const auto details = ErrorDetailsIn(base::FromHex(done.at("details").get<std::string>()).value());
  ASSERT_EQ(details.size(), 1U);
  EXPECT_EQ(details[0].msp_id(), "Org1MSP");
  EXPECT_EQ(details[0].message(), message);
}

}  // namespace
}  // namespace grapevine::rpc
