#include "base/utc_time.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace grapevine::base {
namespace {

TEST(UtcTime, DoesNotDependOnTheTimeZoneOfTheMachine) {
  setenv("TZ", "JST-9", 1);
  tzset();
  const WallTime time(std::chrono::milliseconds(1'769'850'000'025));
  EXPECT_EQ(FormatRfc3339(time), "2026-01-31T09:00:00Z");
  EXPECT_EQ(FormatRfc3339Milliseconds(time), "2026-01-31T09:00:00.025Z");
  EXPECT_EQ(FormatUtcMinute(time), "2026-01-31 09:00 UTC");
  unsetenv("TZ");
  tzset();
}

TEST(UtcTime, IsEmptyBeyondTheYear9999) {
  EXPECT_EQ(FormatRfc3339(253'402'300'799), "9999-12-31T23:59:59Z");
  EXPECT_EQ(FormatRfc3339(253'402'300'800), "");
  EXPECT_EQ(FormatRfc3339(INT64_MIN), "");
}

}  // namespace
}  // namespace grapevine::base
