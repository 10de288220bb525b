#include "client/transaction_time.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

namespace grapevine::tools {
namespace {

TEST(TransactionTimeTest, TimesDatesAndDistancesAreRead) {
  const auto micros = [](const char* text) -> std::optional<std::int64_t> {
    const auto time = ParseTransactionTime(text, std::chrono::sys_seconds(std::chrono::seconds(1'000'000)));
    return time ? std::optional<std::int64_t>(time->time_since_epoch().count()) : std::nullopt;
  };
  EXPECT_EQ(micros("1970-01-02"), 86'400'000'000);
  EXPECT_EQ(micros("1970-01-01T01:00:01.25+01:00"), 1'250'000);
  EXPECT_EQ(micros("1969-12-31T23:59:59.9999999999Z"), -1);
  EXPECT_EQ(micros("9999-12-31T23:59:59Z"), 253'402'300'799'000'000);
  EXPECT_EQ(micros("+1d"), 1'086'400'000'000);
  EXPECT_EQ(micros("-1.5h"), 994'600'000'000);
  for (const char* wrong : {"", "tomorrow", "+5", "2031-02-30", "2031-05-01T12:00:00", "0000-01-01", "+4000000000d"}) {
    EXPECT_EQ(micros(wrong), std::nullopt) << wrong;
  }
}

}  // namespace
}  // namespace grapevine::tools
