#include "dev/check/other_clock.h"

#include <ctime>

#include "dev/check/clock_script.h"
#include "dev/dev_files.h"

namespace grapevine::app::check {

// The two zones are 25 hours apart and have no summer time, so they never have the same date.
TimeZone ZoneWithAnotherDate(base::WallTime time, std::chrono::seconds own) {
  const TimeZone east{.name = "Pacific/Kiritimati", .offset = std::chrono::hours(14)};
  const TimeZone west{.name = "Pacific/Pago_Pago", .offset = std::chrono::hours(-11)};
  const auto day = [time](std::chrono::seconds offset) { return std::chrono::floor<std::chrono::days>(time + offset); };
  return day(east.offset) != day(own) ? east : west;
}

std::vector<std::string> ClockArguments(Clock clock, base::WallTime time) {
  const std::string shift = std::to_string(clock.is_date_shifted ? kDateShift.count() : 0);
  if (!clock.is_zone_shifted) return {shift};
  const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  localtime_r(&seconds, &local);
  const TimeZone zone = ZoneWithAnotherDate(time, std::chrono::seconds(local.tm_gmtoff));
  return {shift, zone.name, std::to_string(zone.offset.count())};
}

base::Result<void> WriteClockScript(const DevLayout& layout) {
  constexpr std::filesystem::perms kMode{0755};
  for (const char* program : {"compile", "check"}) {
    const std::string path = layout.builder() + "/bin/" + program;
    if (auto put = PutFile(path, kClockScript, kMode); !put) return put;
    std::error_code ignored;  // a copy of the folder may have lost the mode
    std::filesystem::permissions(path, kMode, ignored);
  }
  return {};
}

}  // namespace grapevine::app::check
