#include "base/utc_time.h"

#include <fmt/chrono.h>

namespace grapevine::base {
namespace {

std::int64_t SecondsSince1970(WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
}

}  // namespace

std::string FormatRfc3339(std::int64_t seconds) {
  constexpr std::int64_t kYear1 = -62'135'596'800;
  constexpr std::int64_t kYear10000 = 253'402'300'800;
  if (seconds < kYear1 || seconds >= kYear10000) return {};
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(seconds));
}

std::string FormatRfc3339(WallTime time) { return FormatRfc3339(SecondsSince1970(time)); }

std::string FormatRfc3339Milliseconds(WallTime time) {
  const auto fraction = (time - std::chrono::floor<std::chrono::seconds>(time)) / std::chrono::milliseconds(1);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(SecondsSince1970(time)), fraction);
}

std::string FormatUtcMinute(WallTime time) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(SecondsSince1970(time)));
}

}  // namespace grapevine::base
